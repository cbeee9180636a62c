package auth

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"jeton/fsm"
	"jeton/internal/codes"
	"jeton/model/resource"
)

// A narrow credential has only some of its owner's roles, and a bound one is valid only for some
// services. The records name the roles that a credential may have, not those that it has: the two
// are intersected each time, so narrowing never grants anything.

// Narrowed returns the identity with only those of its roles that are listed. A nil list keeps all
// of them, and an empty one none.
func (d *Directory) Narrowed(state *fsm.State, who Identity, roles []string) Identity {
	if roles == nil {
		return who
	}
	who.Roles = Intersection(who.Roles, roles)
	if who.limit != nil {
		roles = Intersection(who.limit, roles)
	}
	who.limit = roles
	return d.WithRoles(state, who)
}

// Intersection returns the names that are also in others, and never nil.
func Intersection(names, others []string) []string {
	if !slices.IsSorted(others) {
		others = slices.Sorted(slices.Values(others))
	}
	both := make([]string, 0, min(len(names), len(others)))
	for _, name := range names {
		if _, ok := slices.BinarySearch(others, name); ok {
			both = append(both, name)
		}
	}
	return both
}

// CheckNotWider keeps a narrow credential from getting a wider one of its own account. Every
// operation that gives somebody a credential calls it, with the roles to which that is narrowed.
func (s *Core) CheckNotWider(ctx context.Context, who Identity, action, principal string, roles []string) error {
	err := widening(who, action, principal, roles)
	if err != nil {
		s.Audit.Access(ctx, who, action, err)
	}
	return err
}

// widening is CheckNotWider without the audit event.
func widening(who Identity, action, principal string, roles []string) error {
	if who.limit == nil || !who.ServiceAccount || who.Username != principal || resource.WithinLimit(roles, who.limit) {
		return nil
	}
	return &PermissionError{Action: action, Caller: who, Outside: fmt.Sprintf(
		"its credential is limited to the roles [%s], and can give its own account only credentials with some of those", strings.Join(who.limit, ","))}
}

// refuseBound refuses a bound token anywhere but at a gateway. A service that has received one could
// otherwise use it here, or accept another service's by asking whose it is.
func refuseBound(who Identity, err error) (Identity, error) {
	if err != nil || !who.confined() {
		return who, err
	}
	return Identity{}, &AuthenticationError{Kind: TokenExpired, Principal: who.Username, cause: CauseFor(codes.ReasonWrongAudience, who),
		Reason: "the access token is bound to a service, so Jeton's API does not accept it: request one without service, resource and audience"}
}

// Unique removes duplicates and keeps the order.
func Unique(names []string) []string {
	seen := make(map[string]bool, len(names))
	var list []string
	for _, name := range names {
		if !seen[name] {
			seen[name] = true
			list = append(list, name)
		}
	}
	return list
}
