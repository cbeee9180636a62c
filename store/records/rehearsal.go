package records

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"jeton/auth"
	"jeton/auth/budget"
	"jeton/fsm"
	"jeton/model/account"
	"jeton/model/resource"
	"jeton/model/service"
	"jeton/store/users"
)

// Rehearsal says what would happen to changes, and makes none. It runs their real code against a
// private copy of the state, so each change is judged as if those before it had been made.
type Rehearsal struct {
	s        *Service
	who      auth.Identity
	state    *fsm.State
	cutOffs  CutOffs
	verdicts map[resource.Ref]Verdict // of the puts so far
	denied   error                    // of the change in progress
	bounded  budget.Change            // of the change in progress
}

// Verdict is what would happen to a change.
type Verdict struct {
	// Err refuses the change for its content, or because the caller may not even see the record.
	// Denied is a *PermissionError for a change that somebody else could make.
	Err, Denied  error
	Warnings     []string
	MissingRoles []string
	Tokens       []string // of an account that would be deleted
	// MissingAccounts are named by a service's rules, and do not exist.
	MissingAccounts []string
	// Completed has the settings with what the cluster would add, if it adds anything to their kind.
	Completed resource.Settings
	// Losses are the Warnings that say who would or may lose access to a service.
	Losses []string
	// CutsOffRecentCaller is set if one of those has called in the last 7 days.
	CutsOffRecentCaller bool
}

// Rehearse needs only the privilege to read, so that a caller who may change nothing can still
// compare the cluster with files. It fails if the cluster cannot make conditional changes yet.
func (s *Service) Rehearse(ctx context.Context, who auth.Identity) (*Rehearsal, error) {
	if _, err := s.core.AuthorizeList(ctx, who, account.ActionGetServiceAccounts); err != nil {
		return nil, err
	}
	if err := s.core.CheckTLS(featurePutAccount); err != nil {
		return nil, err
	}
	state, err := s.core.Fresh(ctx)
	if err != nil {
		return nil, err
	}
	who = who.ReloadedIn(state)
	return &Rehearsal{s: s, who: who, state: state, cutOffs: s.callers.BeginDryRun(who, state), verdicts: map[resource.Ref]Verdict{}}, nil
}

// judge begins a verdict. read is the action that shows the record.
func (r *Rehearsal) judge(read string, c auth.Claim) Verdict {
	denied := r.s.core.Directory.JudgeClaim(r.state, r.who, c)
	if r.who.May(read) || c.Accounts != nil && r.who.MayOn(read, c.Accounts[0]) {
		return Verdict{Denied: denied}
	}
	return Verdict{Err: cmp.Or(denied, r.s.core.Directory.JudgeClaim(r.state, r.who, auth.Claim{Action: read}))}
}

// PutRole rehearses Service.PutRole with an unparsed descriptor. Later changes do not see the role.
func (r *Rehearsal) PutRole(ctx context.Context, name string, body []byte) Verdict {
	v := r.judge(account.ActionGetRole, auth.Claim{Action: account.ActionPutRole})
	if v.Err = cmp.Or(v.Err, users.CheckRoleName(name), users.CheckNewRole(context.Background(), r.s.core, name, r.fresh)); v.Err == nil {
		v.Err = r.checkDescriptor(ctx, name, body) // only now, because parsing can be expensive
	}
	return v
}

func (r *Rehearsal) checkDescriptor(ctx context.Context, name string, body []byte) error {
	parsed, err := account.ParseDescriptor(account.NewWork(ctx), body)
	if err != nil {
		return err
	}
	descriptor, err := json.Marshal(parsed)
	return cmp.Or(err, r.s.core.CheckGrowth(r.state, &fsm.PutRole{Role: fsm.Role{Name: name, Descriptor: descriptor}}, budget.Change{}))
}

// authorize lets a change continue that the caller may see but not make, so that its content is
// judged too.
func (r *Rehearsal) authorize(_ context.Context, c *change, wants auth.Claim) (auth.Permission, error) {
	read := c.kind.Actions().Get
	if wants.Action == account.ActionDeleteServiceAccount {
		read = account.ActionGetServiceCredentials // the verdict names the account's tokens
	}
	v := r.judge(read, wants)
	r.denied, r.bounded = cmp.Or(v.Denied, wants.Widening(r.who)), budget.Change{}
	if v.Denied == nil {
		r.bounded = auth.BoundedChange(r.who, wants)
	}
	return auth.Permission{}, v.Err
}

func (r *Rehearsal) fresh(context.Context) (*fsm.State, error) { return r.state, nil }

func (r *Rehearsal) propose(ctx context.Context, _ auth.Permission, command fsm.Command) (code fsm.Code, again bool, err error) {
	if err := cmp.Or(auth.AddCondition(ctx, command), r.s.core.CheckLevel(ctx, command)); err != nil {
		return "", false, err
	}
	after, code := r.state.Try(command)
	if err := r.s.core.Directory.CheckBudget(r.state, after, r.bounded); err != nil {
		return "", false, err
	}
	if err := r.s.core.CheckGrowth(r.state, command, r.bounded); err != nil {
		return "", false, err
	}
	r.s.core.Directory.WarnAboutBudget(ctx, r.state, after, r.bounded)
	if r.state = after; code == fsm.PreconditionFailed {
		err = auth.ErrPreconditionFailed
	}
	return code, false, err
}

// Put rehearses Service.Put.
func (r *Rehearsal) Put(ctx context.Context, kind *resource.Kind, name resource.Name, settings resource.Settings) Verdict {
	c := &change{s: r.s, target: r, who: r.who, kind: kind, name: name, settings: settings}
	before := r.state
	_, err := c.put(ctx)
	v := Verdict{Err: err}
	if err == nil {
		v = r.verdictOn(ctx, c, before)
	}
	if v.Err == nil && kind.GrantsRoles() && r.mayGive(c) { // a delegate must not learn about the roles of others
		v.MissingRoles = r.missingRoles(storeOf(kind).roles(settings))
	}
	if s, isService := settings.(*service.Service); isService && v.Err == nil {
		v.MissingAccounts, v.MissingRoles = r.missingInRules(s.Allow)
	}
	r.verdicts[resource.Ref{Kind: kind, Name: name.String()}] = v
	return r.withoutConsequences(c, v)
}

func (r *Rehearsal) mayGive(c *change) bool {
	wants := c.claimFor(c.kind.Actions().Put)
	wants.Roles = storeOf(c.kind).roles(c.settings)
	return r.s.core.Directory.JudgeClaim(r.state, r.who, wants) == nil
}

func (r *Rehearsal) missingRoles(names []string) (missing []string) {
	for _, name := range names {
		if _, exists := r.s.core.Directory.RoleNamed(r.state, name); !exists {
			missing = append(missing, name)
		}
	}
	return missing
}

// missingInRules returns the names that are probably misspelt. It leaves out those that the caller may
// not look up.
func (r *Rehearsal) missingInRules(rules map[string]service.Rule) (accounts, roles []string) {
	for _, rule := range rules {
		for _, name := range rule.Accounts {
			if strings.Contains(name, "*") || !r.who.MayOn(account.ActionGetServiceAccounts, name) {
				continue
			}
			if _, exists := r.state.ServiceAccount(name); !exists && account.BuiltInNamed(name) == nil {
				accounts = append(accounts, name)
			}
		}
		if r.who.May(account.ActionGetRole) {
			roles = append(roles, r.missingRoles(slices.Concat(rule.Roles, rule.People))...)
		}
	}
	slices.Sort(accounts)
	slices.Sort(roles)
	return slices.Compact(accounts), slices.Compact(roles)
}

// withoutConsequences leaves out the objections to a record that only follow from those to a record
// that it needs.
func (r *Rehearsal) withoutConsequences(c *change, v Verdict) Verdict {
	if _, hidden := errors.AsType[*auth.PermissionError](v.Err); hidden {
		return v
	}
	for _, needed := range c.kind.Needs(c.name, c.settings) {
		_, noParent := errors.AsType[*auth.UnknownAccountError](v.Err)
		switch earlier, isParent := r.verdicts[needed], needed.Kind == c.kind.Parent; {
		case earlier.Err != nil && !isParent:
			return Verdict{Denied: r.denied}
		case earlier.Err != nil && noParent:
			v = Verdict{Warnings: c.warnings}
		case earlier.Denied != nil && isParent && r.who.MayOn(c.kind.Actions().Put, needed.Name):
			v.Denied = nil
		}
	}
	return v
}

// Delete rehearses Service.Delete. For an account it rehearses the deletion of its tokens, and then of
// the account with force.
func (r *Rehearsal) Delete(ctx context.Context, kind *resource.Kind, name resource.Name) Verdict {
	c := &change{s: r.s, target: r, who: r.who, kind: kind, name: name, force: kind == resource.Accounts}
	before := r.state
	found, err := c.delete(ctx)
	if err != nil {
		return Verdict{Err: err}
	}
	v := r.verdictOn(ctx, c, before)
	if v.Err != nil || !found || kind != resource.Accounts {
		return v
	}
	for t := range r.state.ServiceTokens(name.String()) {
		v.Tokens = append(v.Tokens, t.Name)
	}
	if v.Denied == nil && v.Tokens != nil {
		v.Denied = r.s.core.Directory.JudgeClaim(r.state, r.who, c.claimFor(account.TokenAction(name[0], account.ActionDeleteServiceToken)))
	}
	return v
}
