package sso

import (
	"context"
	"slices"
	"strings"
	"sync"

	"jeton/auth"
	"jeton/fsm"
	"jeton/model/account"
	"jeton/model/person"
)

// People lists people in the order of their names. If name is not empty, it returns those who have or had that
// name, in any case, or the one with that principal. Only then does it include people who were deleted.
func (s *Service) People(ctx context.Context, who auth.Identity, name string) ([]person.Profile, error) {
	if err := s.core.Authorize(ctx, who, account.ActionGetUser); err != nil {
		return nil, err
	}
	state, err := s.core.Fresh(ctx)
	if err != nil {
		return nil, err
	}
	people := []person.Profile{}
	_, id, isPrincipal := person.Parse(name)
	verifying := sync.OnceValue(func() map[string]bool { return verifyingIssuers(state) })
	for p := range state.People() {
		// A principal never selects by name: somebody could choose another person's principal as their name.
		if name == "" && !p.Deleted || isPrincipal && p.ID == id || !isPrincipal && person.HasName(p.Names(), name) {
			shown := s.core.Directory.LastProfile(state, p, name != "")
			shown.OnlyClaimed = isAddress(name) && !isPrincipal && !person.HasName(verifiedNames(p), name) && verifying()[p.Claims.Issuer]
			people = append(people, shown)
		}
	}
	slices.SortStableFunc(people, func(a, b person.Profile) int { return strings.Compare(a.Name, b.Name) })
	return people, nil
}

// Self describes the caller, who needs no privilege for it.
func (s *Service) Self(ctx context.Context, who auth.Identity) (person.WhoAmI, error) {
	if err := s.core.Authorize(ctx, who, account.ActionAuthenticate); err != nil {
		return person.WhoAmI{}, err
	}
	me := person.WhoAmI{Username: who.Username, Type: "user", Roles: append([]string{}, who.Roles...), MissingRoles: who.MissingRoles(), Expiration: who.Expires}
	switch {
	case who.Realm == auth.RealmPeople:
		me.Type, me.Person = "person", new(who.Profile())
	case who.ServiceAccount:
		me.Type, me.Token = "service_account", who.Token.Name
	}
	return me, nil
}

// SetPersonEnabled enables the person with that principal, or disables them and revokes their sessions.
func (s *Service) SetPersonEnabled(ctx context.Context, who auth.Identity, principal string, enabled bool) (found bool, err error) {
	perm, err := s.core.AuthorizeChange(ctx, who, account.ActionSetEnabled)
	if err != nil {
		return false, err
	}
	if who.Realm == auth.RealmPeople && person.Same(who.Username, principal) {
		return false, &auth.ArgumentError{Reason: "users may not update the enabled status of their own account"}
	}
	if principal, err = s.currentPrincipal(principal); err != nil {
		return false, err
	}
	c := &fsm.SetPersonEnabled{Principal: principal, Enabled: enabled}
	if enabled {
		c.At = s.core.Now().UnixMilli()
	}
	return auth.Deleted(perm.Propose(ctx, c))
}

// DeletePerson forgets the claims of the person with that principal, and revokes their sessions. They can sign
// in again, unless they are disabled before or afterwards.
func (s *Service) DeletePerson(ctx context.Context, who auth.Identity, principal string) (found bool, err error) {
	perm, err := s.core.AuthorizeChange(ctx, who, account.ActionDeleteUser)
	if err != nil {
		return false, err
	}
	if principal, err = s.currentPrincipal(principal); err != nil {
		return false, err
	}
	return auth.Deleted(perm.Propose(ctx, &fsm.DeletePerson{Principal: principal, At: s.core.Now().UnixMilli()}))
}

func verifiedNames(p *fsm.Person) []string {
	if p.Claims.NameUnverified {
		return p.VerifiedNames
	}
	return slices.Concat(p.VerifiedNames, []string{p.Claims.Name})
}

// verifyingIssuers returns the issuers that have verified somebody's address. Entra ID never does.
func verifyingIssuers(state *fsm.State) map[string]bool {
	issuers := map[string]bool{}
	for p := range state.People() {
		if slices.ContainsFunc(verifiedNames(p), isAddress) {
			issuers[p.Claims.Issuer] = true
		}
	}
	return issuers
}

// currentPrincipal puts the person's real name into a principal, so that a caller cannot choose what the
// audit log calls them.
func (s *Service) currentPrincipal(principal string) (string, error) {
	_, id, ok := person.Parse(principal)
	if !ok {
		return "", &auth.ArgumentError{Reason: "name the person in the form oidc:NAME#ID, as `jeton user list` shows it"}
	}
	if p, known := s.core.State.Current().Person(id); known {
		return p.Principal(), nil
	}
	return principal, nil
}
