package protect

import (
	"context"
	"iter"
	"slices"
	"strings"
	"time"

	"jeton/auth"
	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/model/account"
	"jeton/model/resource"
	"jeton/model/service"
	"jeton/protect/calls"
)

// countCall counts a request as mode enforce would decide it. A local user or a session counts as an unknown
// caller, because no rule can admit one.
func (s *Service) countCall(r ServiceRequest, v *serviceVerdict) {
	if v.policy == nil || v.public {
		return
	}
	key := fsm.CallKey{Account: v.caller.Username, Rule: v.rule}
	if v.refusal != nil {
		key.Method, key.Path = calls.Method(r.Method), calls.FirstSegment(v.policy.BasePath(), r.Target)
		if segment := key.Path[strings.LastIndexByte(key.Path, '/')+1:]; r.Rerouted || (segment != "" && r.presents(segment)) {
			key.Path = ""
		}
		if r.Override != "" && r.Override != r.Method { // a rule for one of the methods would not admit the request
			key.Method = ""
		}
		c := auth.CauseOf(v.refusal)
		key.Reason, key.Fingerprint, key.Claimed = c.Reason, c.Fingerprint, c.Claimed
		switch key.Account, key.TokenName = c.CallerAt(r.Service); {
		case v.caller.CallsAsPerson() && key.Account != "":
		case !v.caller.ServiceAccount:
			key.Address = calls.Address(r.Address)
		case !v.policy.takesTokenOf(v.caller):
			key.Token = service.BoundToken
		case v.caller.RoleLimit() != nil:
			key.Token = service.NarrowToken
		}
	}
	s.calls.Count(v.policy.record, key, s.core.Now())
}

// presents reports whether the request has this credential. A service's old key can be a short word.
func (r ServiceRequest) presents(value string) bool {
	has := func(header string) bool { return header[strings.LastIndexByte(header, ' ')+1:] == value }
	return slices.ContainsFunc(r.Authorizations, has) || slices.ContainsFunc(r.Keys, has)
}

// NoteCalls replicates the calls that this node has counted. After an error, the next call does.
func (s *Local) NoteCalls(ctx context.Context) error {
	s.calls.SweepMeters(s.core.Now())
	s.flushGuardUses() // the node calls this once a minute, and when it stops
	return s.calls.Flush(ctx, s.core.Peers.Self().ID, "", s.asNode.Outcome)
}

// noteCallsNow answers topicNoteCalls. It has a separate context, so that it finishes even if the caller gives up.
func (s *Service) noteCallsNow(_ context.Context, name []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(context.Background(), auth.AskTimeout)
	defer cancel()
	return nil, s.calls.Flush(ctx, s.core.Peers.Self().ID, string(name), s.asNode.Outcome)
}

// GatherCalls makes every node replicate the calls that it has counted, and returns the nodes that did
// not. name selects one service or account, or namespaces such as "shop/ bank/"; "" selects all.
func (s *Local) GatherCalls(ctx context.Context, name string) (missing []string) {
	return s.gatherCalls(ctx, name)
}

func (s *Service) gatherCalls(ctx context.Context, name string) (missing []string) {
	// Without services there are no calls, and members may run a release that does not know the request.
	if !s.core.State.Current().HasRecords(fsm.ServiceKind) {
		return nil
	}
	return auth.Ask[peer.RawResponse](ctx, s.core.Peers, topicNoteCalls, []byte(name)).Missing()
}

// callReport returns counts that include what the nodes had pending about the name; see GatherCalls.
func (s *Service) callReport(ctx context.Context, name string) (calls.Report, error) {
	if err := s.core.CheckTLS(resource.Services.Plural()); err != nil {
		return calls.Report{}, err
	}
	if _, err := s.core.Fresh(ctx); err != nil { // the first service may be new
		return calls.Report{}, err
	}
	missing := s.gatherCalls(ctx, name)
	state, err := s.core.Fresh(ctx)
	return calls.Report{State: state, Now: s.core.Now(), Missing: missing, Scope: name}, err
}

// callScope selects the namespaces of these services or accounts, so that a team does not wait while the
// calls of others are flushed.
func (s *Service) callScope(names ...string) string {
	var namespaces []string
	for _, name := range names {
		namespaces = append(namespaces, name[:strings.IndexByte(name, '/')+1])
	}
	return strings.Join(slices.Compact(namespaces), " ")
}

func (s *Service) policiesIn(state *fsm.State) calls.Policies {
	return func(name string) *service.Policy {
		if p := s.policies.named(state, name); p != nil {
			return p.Policy
		}
		return nil
	}
}

// CallersSeq says who has called a service, NAMESPACE/NAME. It yields the list, so that its memory does not grow with
// the callers. Errors include *NotFoundError.
func (s *Service) CallersSeq(ctx context.Context, who auth.Identity, name string) (service.Callers, iter.Seq[service.Calls], error) {
	if _, err := s.core.AuthorizeAccounts(ctx, who, resource.Services.Actions().Get, name); err != nil {
		return service.Callers{}, nil, err
	}
	report, err := s.callReport(ctx, name)
	if err != nil {
		return service.Callers{}, nil, err
	}
	p := s.policies.named(report.State, name)
	if p == nil {
		return service.Callers{}, nil, &auth.NotFoundError{Kind: resource.Services.Name, Name: name}
	}
	all, list := report.Callers(p.record, p.Service)
	return all, list, nil
}

// AccountCalls says which services an account may call, and which it did call. The calls of a deleted
// account are kept. Errors include *NotFoundError.
func (s *Service) AccountCalls(ctx context.Context, who auth.Identity, principal string) (service.AccountCalls, error) {
	if _, err := s.core.AuthorizeAccounts(ctx, who, account.ActionGetServiceAccounts, principal); err != nil {
		return service.AccountCalls{}, err
	}
	report, err := s.callReport(ctx, principal)
	if err != nil {
		return service.AccountCalls{}, err
	}
	id, enabled := s.core.Directory.Account(report.State, principal)
	budgetOf := func(name string) string { return s.core.BudgetOf(report.State, name) }
	all := report.Account(service.Caller{Account: principal, Roles: id.ExistingRoles()}, enabled, s.policiesIn(report.State), budgetOf)
	if slices.ContainsFunc(all.MayCall, func(g service.Grant) bool { return report.HasOtherCallers(g.Service) }) {
		all.Complete = false
	}
	if _, exists := report.State.ServiceAccount(principal); !exists && !enabled && len(all.Calls) == 0 {
		return service.AccountCalls{}, &auth.NotFoundError{Kind: resource.Accounts.Name, Name: principal}
	}
	return all, nil
}

// CallSummary counts the last week's calls of each service that the caller may see.
func (s *Service) CallSummary(ctx context.Context, who auth.Identity) (service.Summary, error) {
	visible, err := s.core.AuthorizeList(ctx, who, resource.Services.Actions().Get)
	if err != nil {
		return service.Summary{}, err
	}
	var services []string // none stands for all
	if !visible.All {
		state, err := s.core.Fresh(ctx)
		if err != nil {
			return service.Summary{}, err
		}
		services = visibleServices(state, visible)
	}
	report, err := s.callReport(ctx, s.callScope(services...))
	if err != nil {
		return service.Summary{}, err
	}
	summary := report.Summary(visible.Has, s.policiesIn(report.State))
	s.addRates(ctx, summary)
	return summary, nil
}

// CallSummaryOf is CallSummary for one service, NAMESPACE/NAME.
func (s *Service) CallSummaryOf(ctx context.Context, who auth.Identity, name string) (service.Summary, error) {
	if _, err := s.core.AuthorizeAccounts(ctx, who, resource.Services.Actions().Get, name); err != nil {
		return service.Summary{}, err
	}
	namespace, local, _ := strings.Cut(name, "/")
	if account.CheckServiceName(namespace, local) != nil { // GatherCalls would read it as a list of namespaces
		return service.Summary{}, &auth.ArgumentError{Reason: "[service] must be the name of a service, such as shop/orders"}
	}
	report, err := s.callReport(ctx, name)
	if err != nil {
		return service.Summary{}, err
	}
	summary := report.SummaryOf(name, s.policiesIn(report.State))
	s.addRates(ctx, summary)
	return summary, nil
}

func visibleServices(state *fsm.State, v auth.Visible) (names []string) {
	for record := range state.Records(fsm.ServiceKind) {
		if v.Has(record.Name) {
			names = append(names, record.Name)
		}
	}
	return names
}

// PruneCalls drops the counts that were too old at a time that has passed.
func (s *Local) PruneCalls(ctx context.Context, reached time.Time) error {
	return calls.Prune(ctx, s.core.State.Current(), reached, s.asNode.Outcome)
}
