package security

import (
	"context"

	"jeton/fsm"
	"jeton/internal/person"
	"jeton/internal/resource"
	"jeton/internal/servicelint"
	"jeton/security/account"
	"jeton/security/internal/calls"
	"jeton/security/internal/reduction"
	"jeton/security/service"
)

// verdictOn returns the verdict on a change that has just been rehearsed. It names the callers that have
// lost access since the state before it.
func (r *Rehearsal) verdictOn(ctx context.Context, c *change, before *fsm.State) Verdict {
	impact, err := r.impactOf(ctx, c, before)
	if err != nil {
		return Verdict{Err: err}
	}
	if c.kind == resource.Accounts && c.settings == nil {
		r.addRemainingRules(&impact, c.name.String())
	}
	return Verdict{
		Denied: r.denied, Completed: c.completed,
		Warnings: append(c.warnings, impact.Warnings...), Losses: impact.Losses, CutsOffRecentCaller: impact.Recent,
	}
}

func (r *Rehearsal) impactOf(ctx context.Context, c *change, before *fsm.State) (calls.Impact, error) {
	name := c.name.String()
	// A service can have tens of thousands of callers, so a request must not have them read again for each of its changes.
	ref := resource.Ref{Kind: c.kind, Name: name}
	if r.examined[ref] {
		return calls.Impact{Warnings: []string{"an earlier change in this plan concerns the same record, so its callers were not examined again"}}, nil
	}
	r.examined[ref] = c.kind == resource.Services
	switch c.kind {
	case resource.Services:
		if err := r.gatherCalls(ctx, name); err != nil {
			return calls.Impact{}, err
		}
		accounts := func(principal string) calls.Account { return r.accountIn(r.state, principal) }
		was, is := r.s.policiesIn(before)(name), r.s.policiesIn(r.state)(name)
		if losesOldKeys(was, is) {
			c.warnings = append(c.warnings, "the gateway will remove "+credentialHeaders(is)+"; if the service checks its callers' keys itself, it needs forward_keys (--forward-keys)")
		}
		c.warnings = append(c.warnings, tokenHeaderWarnings(was, is)...)
		impact := r.calls.ServiceChange(name, was, is, accounts)
		if was != nil && is != nil {
			impact.Losses = append(impact.Losses, servicelint.UnverifiedHosts(was.Service, is.Service)...) // c.warnings has them already
		}
		return impact, nil
	case resource.Accounts:
		was, is := r.accountIn(before, name), r.accountIn(r.state, name)
		if was.Gone || !is.Gone && reduction.Within(was.Roles, is.Roles) || !r.state.HasRecords(fsm.ServiceKind) {
			return calls.Impact{}, nil
		}
		if err := r.gatherCalls(ctx, name); err != nil {
			return calls.Impact{}, err
		}
		return r.calls.AccountChange(was, is, r.s.policiesIn(r.state)), nil
	}
	return calls.Impact{}, nil
}

// addRemainingRules names the rules that admit a deleted account, or would if it were enabled. It reads the actual
// account, because a plan can rehearse roles that the caller may not give, and must not reveal what those may call.
func (r *Rehearsal) addRemainingRules(impact *calls.Impact, principal string) {
	a, exists := r.actual.ServiceAccount(principal)
	if !exists || !r.who.MayOn(account.ActionGetServiceAccounts, principal) {
		return
	}
	who := service.Caller{Account: principal, Roles: r.s.directory.withRoles(r.actual, Identity{Roles: a.Roles}).existingRoles()}
	budgetOf := func(name string) string { return r.s.budgetOf(r.actual, name) }
	calls.Report{State: r.state, Now: r.s.now()}.AddRemainingRules(impact, who, r.s.policiesIn(r.state), budgetOf, r.searched)
}

// losesOldKeys reports whether a change stops keys from reaching a service. A new service that is observed
// is probably live, and has received them so far.
func losesOldKeys(was, is *service.Policy) bool {
	if is == nil || is.ForwardKeys {
		return false
	}
	if was == nil {
		return is.Mode == service.Observe
	}
	return was.ForwardKeys
}

// gatherCalls asks the nodes once for all changes of an administrator, and for a team once for each namespace.
func (r *Rehearsal) gatherCalls(ctx context.Context, name string) (err error) {
	scope := ""
	if !r.who.May(resource.Services.Actions().Get) {
		scope = r.s.callScope(name)
	}
	if r.calls = r.gathered[scope]; r.calls.State != nil {
		return nil
	}
	if r.calls, err = r.s.callReport(ctx, scope); err == nil {
		r.gathered[scope] = r.calls
	}
	return err
}

// accountIn includes roles that do not exist, because the same plan may create them.
func (r *Rehearsal) accountIn(state *fsm.State, principal string) calls.Account {
	if person.IsPrincipal(principal) {
		return calls.Account{Caller: service.Caller{Account: principal, Person: true}, Hidden: true}
	}
	if principal == "" || !r.who.MayOn(account.ActionGetServiceAccounts, principal) {
		return calls.Account{Caller: service.Caller{Account: principal}, Hidden: true}
	}
	id, enabled := r.s.directory.serviceAccount(state, principal, builtInAccount(principal), TokenRef{})
	return calls.Account{Caller: service.Caller{Account: principal, Roles: id.Roles}, Gone: !enabled}
}
