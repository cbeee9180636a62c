package records

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"

	"jeton/auth"
	"jeton/auth/stored"
	"jeton/fsm"
	"jeton/internal/codes"
	"jeton/internal/text/spelling"
	"jeton/model/account"
	"jeton/model/resource"
)

// Put creates or replaces a record. Once it returns, no node decides by the previous one. IfMatch
// and IfAbsent make it conditional, and Rehearsal.Put is its dry run. Show the warnings to a person.
func (s *Service) Put(ctx context.Context, who auth.Identity, kind *resource.Kind, name resource.Name, settings resource.Settings) (created bool, warnings []string, err error) {
	c := &change{s: s, target: live{s}, who: who, kind: kind, name: name, settings: settings}
	if created, err = c.put(ctx); err != nil {
		return false, nil, err
	}
	if c.afterwards != nil {
		if err := c.afterwards(ctx); err != nil {
			return false, nil, err
		}
	}
	return created, c.warnings, nil
}

// PutBody is Put for the fields that a request has. An omitted field gets its default. The exception is enabled,
// which keeps its value unless the request is conditional: such a request states the whole record.
func (s *Service) PutBody(ctx context.Context, who auth.Identity, kind *resource.Kind, name resource.Name, given resource.Body) (created bool, warnings []string, err error) {
	_, hasEnabled := resource.Lookup(kind.Fields, "enabled")
	keeps := hasEnabled && given["enabled"] == nil && auth.ConditionOf(ctx) == ""
	for {
		body, condition := maps.Clone(given), auth.ConditionOf(ctx)
		if keeps { // if this node's state lags, the condition fails, and the state has caught up by the next attempt
			condition = fsm.IfAbsent
			if known, there := stored.Find(s.core.State.Current(), kind, name); there {
				body["enabled"], condition = resource.BodyOf(known.Settings)["enabled"], fsm.Condition(known.ETag)
			}
		}
		settings, err := kind.Decode(body)
		if err != nil {
			return false, nil, err
		}
		if created, warnings, err := s.Put(auth.WithCondition(ctx, condition), who, kind, name, settings); !keeps || !errors.Is(err, auth.ErrPreconditionFailed) {
			return created, warnings, err
		}
	}
}

// Delete removes a record. One that others depend on is removed only with force. IfMatch makes it
// conditional, and Rehearsal.Delete is its dry run.
func (s *Service) Delete(ctx context.Context, who auth.Identity, kind *resource.Kind, name resource.Name, force bool) (found bool, err error) {
	c := &change{s: s, target: live{s}, who: who, kind: kind, name: name, force: force}
	return c.delete(ctx)
}

// change is a put or a deletion of one record. A real change and its dry run are the same code with
// different targets.
type change struct {
	s      *Service
	target target
	who    auth.Identity
	// perm is set once the change is authorized. It stays zero in a dry run.
	perm auth.Permission

	kind     *resource.Kind
	name     resource.Name
	settings resource.Settings // nil for a deletion
	force    bool
	// reduction is set if a team only takes rights away.
	reduction bool

	// The kind's store sets these.
	warnings   []string
	completed  resource.Settings           // the settings with what the cluster adds, if it adds anything
	afterwards func(context.Context) error // completes a real put
}

// target is what a change is made to: the cluster, or the private state of a Rehearsal.
type target interface {
	authorize(ctx context.Context, c *change, wants auth.Claim) (auth.Permission, error)
	fresh(ctx context.Context) (*fsm.State, error)
	propose(ctx context.Context, perm auth.Permission, command fsm.Command) (code fsm.Code, again bool, err error)
}

// live is the cluster as a target.
type live struct{ s *Service }

func (l live) authorize(ctx context.Context, c *change, wants auth.Claim) (auth.Permission, error) {
	perm, err := l.s.core.AuthorizeClaim(ctx, c.who, wants)
	if err == nil {
		if err = wants.Widening(c.who); err != nil {
			l.s.core.Audit.Access(ctx, c.who, wants.Action, err)
		}
	}
	return perm, err
}

func (l live) fresh(ctx context.Context) (*fsm.State, error) { return l.s.core.Fresh(ctx) }

func (live) propose(ctx context.Context, perm auth.Permission, command fsm.Command) (fsm.Code, bool, error) {
	return perm.Propose(ctx, command)
}

// claimFor returns the claim to take an action on the record.
func (c *change) claimFor(action string) auth.Claim {
	if !c.kind.Owned() {
		return auth.Claim{Action: action}
	}
	return auth.Claim{Action: action, Accounts: []string{c.kind.Owner(c.name)}}
}

// put judges a team's change by the record that it replaces: a reduction is always allowed, and a field
// for administrators must stay. Such a change is conditional, because it could otherwise give back
// what a concurrent change has taken away.
func (c *change) put(ctx context.Context) (created bool, err error) {
	store, wants := storeOf(c.kind), c.claimFor(c.kind.Actions().Put)
	wants.Roles = store.roles(c.settings)
	if c.who.May(wants.Action) && c.who.RoleLimit() == nil || !c.kind.Owned() {
		return c.make(ctx, wants, store.put) // the record makes no difference for this caller
	}
	// An outsider must learn nothing about the record. But the caller may have become a delegate since
	// it was authenticated, and is then judged like any other.
	if !c.who.MayOn(wants.Action, wants.Accounts[0]) {
		if _, err := c.target.authorize(ctx, c, wants); err != nil {
			return false, err
		}
	}
	done, err := c.s.core.TakeTurn(ctx, wants.Accounts[0], c.settings)
	if err != nil {
		return false, err
	}
	defer done()
	for {
		state, err := c.target.fresh(ctx)
		if err != nil {
			return false, err
		}
		known, there := stored.Find(state, c.kind, c.name)
		judged, asSeen := wants, cmp.Or(fsm.Condition(known.ETag), fsm.IfAbsent)
		if there && stored.Reduces(c.kind, c.settings, known.Settings) {
			judged = wants.Reduced()
		} else if !c.kind.HasAdminOnly() {
			return c.make(ctx, wants, store.put)
		}
		judged.Reserved = strings.Join(c.kind.AdminOnly(c.settings, known.Settings), ", ")
		if !auth.MeetsCondition(asSeen, auth.ConditionOf(ctx)) {
			return false, auth.ErrPreconditionFailed
		}
		if created, err := c.make(auth.WithCondition(ctx, asSeen), judged, store.put); !errors.Is(err, auth.ErrPreconditionFailed) {
			return created, err
		}
	}
}

func (c *change) delete(ctx context.Context) (found bool, err error) {
	return c.make(ctx, c.claimFor(c.kind.Actions().Delete), storeOf(c.kind).delete)
}

// make authorizes the change, and then prepares and proposes its command. It reports whether the
// record was created or deleted. No store is called in any other way, so none can omit a step.
func (c *change) make(ctx context.Context, wants auth.Claim, prepare func(context.Context, *change) (fsm.Conditional, error)) (bool, error) {
	perm, err := c.target.authorize(ctx, c, wants)
	if err != nil {
		return false, err
	}
	store := storeOf(c.kind)
	if err := c.s.core.CheckTLS(store.feature(c)); err != nil {
		return false, err
	}
	c.perm, c.reduction = perm, wants.Reduces
	c.warnings = nil // of an earlier attempt
	command, err := prepare(ctx, c)
	if c.noteNearMisses(err); err != nil {
		return false, err
	}
	code, again, err := c.target.propose(ctx, perm, command)
	switch {
	case err != nil:
		return false, err
	case again && code != fsm.OK:
		return false, auth.ErrOutcomeUnknown // an earlier attempt may have made the change
	case code == fsm.OK || code == fsm.Replaced || code == fsm.Unchanged || code == fsm.NotFound && c.settings == nil:
		return code == fsm.OK, nil
	}
	if err := store.refusal(c, code); err != nil {
		return false, err
	}
	return false, fmt.Errorf("the change of %s [%s] had the unexpected outcome [%s]", c.kind.Name, c.name, code)
}

// noteNearMisses adds the near misses in the settings to the warnings, or to the reasons why the store
// has refused them: nobody can see that a refused value has a no-break space.
func (c *change) noteNearMisses(refusal error) {
	if c.settings == nil {
		return
	}
	invalid, isInvalid := errors.AsType[*auth.ValidationError](refusal)
	for _, miss := range c.kind.NearMisses(c.settings) {
		if !isInvalid {
			c.warnings = append(c.warnings, miss)
		} else if !strings.HasSuffix(miss, spelling.Spaces) { // Elasticsearch's own text names them, and must stay
			invalid.Reasons = append(invalid.Reasons, miss)
		}
	}
}

// checkForm returns a *ValidationError with the faults of the name and of the settings, or nil.
func (c *change) checkForm(nameFaults ...string) error {
	if c.settings != nil {
		nameFaults = append(nameFaults, c.settings.CheckForm(c.name.Last())...)
	}
	switch {
	case nameFaults == nil:
		return nil
	case c.kind.Owned() && strings.EqualFold(c.name[0], account.ReservedNamespace):
		return codes.ReservedNamespace.Wrap(&auth.ValidationError{Reasons: nameFaults})
	}
	return &auth.ValidationError{Reasons: nameFaults}
}
