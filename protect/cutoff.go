package protect

import (
	"context"

	"jeton/auth"
	"jeton/fsm"
	"jeton/model/account"
	"jeton/model/person"
	"jeton/model/resource"
	"jeton/model/service"
	"jeton/protect/calls"
	"jeton/store/records"
)

// cutOffs implements records.CutOffs.
type cutOffs struct {
	s        *Service
	who      auth.Identity
	actual   *fsm.State // without the rehearsed changes
	searched calls.Searched
	rules    calls.RuleIndex
	calls    calls.Report            // for the change in progress
	gathered map[string]calls.Report // by their scopes; see gatherCalls
	examined map[resource.Ref]bool   // records whose callers a change has been compared with
}

// BeginDryRun implements records.Callers.
func (s *Local) BeginDryRun(who auth.Identity, actual *fsm.State) records.CutOffs {
	return &cutOffs{s: s.Service, who: who, actual: actual, searched: calls.Searched{}, gathered: map[string]calls.Report{}, examined: map[resource.Ref]bool{}}
}

// Of implements records.CutOffs.
func (r *cutOffs) Of(ctx context.Context, c records.Rehearsed) (records.Impact, error) {
	impact, err := r.impactOf(ctx, c)
	if err == nil && c.Kind == resource.Accounts && c.Deleted {
		r.addRemainingRules(&impact, c.After, c.Name)
	}
	return records.Impact(impact), err
}

func (r *cutOffs) impactOf(ctx context.Context, c records.Rehearsed) (calls.Impact, error) {
	name, before, after := c.Name, c.Before, c.After
	// A service can have tens of thousands of callers, so a request must not have them read again for each of its changes.
	ref := resource.Ref{Kind: c.Kind, Name: name}
	if r.examined[ref] {
		return calls.Impact{Warnings: []string{"an earlier change in this plan concerns the same record, so its callers were not examined again"}}, nil
	}
	r.examined[ref] = c.Kind == resource.Services
	switch c.Kind {
	case resource.Services:
		if err := r.gatherCalls(ctx, name); err != nil {
			return calls.Impact{}, err
		}
		accounts := func(principal string) calls.Account { return r.accountIn(after, principal) }
		was, is := r.s.policiesIn(before)(name), r.s.policiesIn(after)(name)
		var headers []string
		if losesOldKeys(was, is) {
			headers = append(headers, "the gateway will remove "+credentialHeaders(is)+"; if the service checks its callers' keys itself, it needs forward_keys (--forward-keys)")
		}
		headers = append(headers, tokenHeaderWarnings(was, is)...)
		impact := r.calls.ServiceChange(name, was, is, accounts)
		impact.Warnings = append(headers, impact.Warnings...)
		if was != nil && is != nil {
			impact.Losses = append(impact.Losses, service.UnverifiedHosts(was.Service, is.Service)...) // the verdict has them already
		}
		return impact, nil
	case resource.Accounts:
		was, is := r.accountIn(before, name), r.accountIn(after, name)
		if was.Gone || !is.Gone && resource.Within(was.Roles, is.Roles) || !after.HasRecords(fsm.ServiceKind) {
			return calls.Impact{}, nil
		}
		if err := r.gatherCalls(ctx, name); err != nil {
			return calls.Impact{}, err
		}
		return r.calls.AccountChange(was, is, r.rules.Candidates(after, was.Caller), r.s.policiesIn(after)), nil
	}
	return calls.Impact{}, nil
}

// addRemainingRules names the rules that admit a deleted account, or would if it were enabled. It reads the actual
// account, because a plan can rehearse roles that the caller may not give, and must not reveal what those may call.
func (r *cutOffs) addRemainingRules(impact *calls.Impact, after *fsm.State, principal string) {
	a, exists := r.actual.ServiceAccount(principal)
	if !exists || !r.who.MayOn(account.ActionGetServiceAccounts, principal) {
		return
	}
	who := service.Caller{Account: principal, Roles: r.s.core.Directory.WithRoles(r.actual, auth.Identity{Roles: a.Roles}).ExistingRoles()}
	budgetOf := func(name string) string { return r.s.core.BudgetOf(r.actual, name) }
	calls.Report{State: after, Now: r.s.core.Now()}.AddRemainingRules(impact, who, r.rules.Candidates(after, who), r.s.policiesIn(after), budgetOf, r.searched)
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
func (r *cutOffs) gatherCalls(ctx context.Context, name string) (err error) {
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
func (r *cutOffs) accountIn(state *fsm.State, principal string) calls.Account {
	if person.IsPrincipal(principal) {
		return calls.Account{Caller: service.Caller{Account: principal, Person: true}, Hidden: true}
	}
	if principal == "" || !r.who.MayOn(account.ActionGetServiceAccounts, principal) {
		return calls.Account{Caller: service.Caller{Account: principal}, Hidden: true}
	}
	id, enabled := r.s.core.Directory.Account(state, principal)
	return calls.Account{Caller: service.Caller{Account: principal, Roles: id.Roles}, Gone: !enabled}
}
