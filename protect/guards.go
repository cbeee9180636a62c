package protect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"jeton/auth"
	"jeton/auth/replica"
	"jeton/fsm"
	"jeton/model/resource"
	"jeton/model/service"
	"jeton/model/token"
	jetonfleet "jeton/protect/fleet"
	"jeton/protect/lending"
	"jeton/protect/outage"
)

// actionGuard is the audit log's name for guarding a service. No privilege grants it: only the account
// with the service's name may.
const actionGuard = "cluster:admin/jeton/guard"

// Guards is how the node waits for its guards; see cluster.Guards.
type Guards interface {
	Recall(ctx context.Context) uint64
	Dismiss()
	Close(ctx context.Context) error
	Knows(session string) bool
	Status() lending.Status
}

// guardLender is a *lending.Lender[guardState]. If Service had a field of that type, Go would compile the generic
// methods again in every package that uses Service.
type guardLender interface {
	Guards
	outage.Lender
	Open(g lending.Guard, terms lending.Fact[guardState]) (session string, err error)
	Lend(session string, terms, yes lending.Fact[guardState], holds func(guardState) bool) lending.Loan
	Poll(ctx context.Context, chosen func(service string) bool) (late []lending.Guard)
	BudgetOf(session string) string
	ServicesOn(name string) []string
	Disown()
}

// Lender returns the guards that borrow from this node's lease. It is for the program that runs the node.
func (s *Local) Lender() Guards { return s.lender }

// KnowsGuard reports whether a guard has that session at this node.
func (s *Service) KnowsGuard(session string) bool { return s.lender.Knows(session) }

// DisownGuards ends the sessions of this node's guards, and makes them drop what they have learned here. It is for
// the program that runs the node, when the node's state is wrong.
func (s *Local) DisownGuards() { s.lender.Disown() }

// AuthenticateGuard is Authenticate for a guard of the service. If a JWT matches the trusts of several
// accounts, it chooses the service's, so another team's trust cannot lock the guard out.
func (s *Service) AuthenticateGuard(ctx context.Context, name, authorization string) (auth.Identity, error) {
	who, err := s.core.Service.AuthenticateFor(s.withOutage(ctx, name, 0), auth.GatewayRequirement{Conditions: []auth.GatewayCondition{{Kind: auth.RequireAccount, Values: []string{name}}}, Users: true}, authorization)
	if err != nil {
		return auth.Identity{}, err
	}
	return who, s.authorizeGuard(ctx, who, name)
}

// authorizeGuard audits only refusals, because each guard sends several requests a second.
func (s *Service) authorizeGuard(ctx context.Context, who auth.Identity, name string) error {
	if who.ServiceAccount && who.Username == name && len(who.Audiences) == 0 && who.Service == "" {
		return nil
	}
	err := &auth.PermissionError{Action: actionGuard, Caller: who, Outside: "a guard must log in as the service account [" + name + "], with a token that is not bound to a service"}
	s.core.Audit.Access(ctx, who, actionGuard, err)
	return err
}

// ReleasesSession reports whether a message is a guard's last, and names a session of the service that still has an
// outage row. A session's id is a secret, so RenewGuard needs no credential for such a message.
func (s *Service) ReleasesSession(name string, r lending.Request) bool {
	return r.End && len(outage.RowsOf(s.core.State.Current(), name, r.Forget)) > 0
}

// maxGuardName bounds the name that a guard states, in characters.
const maxGuardName = 100

// RenewGuard opens, renews or ends the session of a guard. Errors include *NotFoundError.
func (s *Service) RenewGuard(ctx context.Context, who auth.Identity, name string, r lending.Request) (lending.Response, error) {
	if r.End { // the session's secret is enough, because the guard's own credential may be revoked
		s.noteLeaving(name, r)
		s.fleet.NoteGuard(name, auth.SourceOf(ctx), r, who.Username == name, "")
		return s.outages.Renew(ctx, name, r), nil
	}
	if err := s.authorizeGuard(ctx, who, name); err != nil {
		return lending.Response{}, err
	}
	response, err := s.renewSession(ctx, who, name, r)
	if err == nil && !response.Ended {
		r.Session = cmp.Or(r.Session, response.Session)
		response.TLS = s.certify(ctx, who, name, r)
		s.fleet.NoteGuard(name, auth.SourceOf(ctx), r, true, s.tlsProblem(name, response.TLS))
	}
	if r.WantsTicket {
		response.Ticket = ticketFor(s.core.State.Current(), name, s.core.Now())
	}
	return response, err
}

func (s *Service) renewSession(ctx context.Context, who auth.Identity, name string, r lending.Request) (lending.Response, error) {
	if r.Session == "" {
		return s.openSession(ctx, who, name, r)
	}
	if s.core.Replica.InOutage(s.withOutage(ctx, name, 0)) {
		return lending.Response{}, &auth.NotReadyError{Reason: "this node has no lease; use another node"}
	}
	return s.outages.Renew(ctx, name, r), nil
}

func (s *Service) openSession(ctx context.Context, who auth.Identity, name string, r lending.Request) (lending.Response, error) {
	state, fresh, err := s.stateForSession(ctx, name, r.Floor)
	if err != nil {
		return lending.Response{}, err
	}
	p := s.policies.named(state, name)
	if p == nil {
		return lending.Response{}, &auth.NotFoundError{Kind: resource.Services.Name, Name: name}
	}
	guard, terms := lending.Guard{Service: name, Name: fmt.Sprintf("%.*s", maxGuardName, token.Redact(r.Name)), Address: auth.SourceOf(ctx)}, termsIn(state, p.record)
	guard.Budget, guard.Host = s.core.BudgetOf(state, name), jetonfleet.Host(r.Name)
	guard.Outdated = p.guardLevel() > max(r.Level, resource.Services.Level)
	described := terms.describe(p)
	if r.WantsTicket {
		for i, rule := range slices.Sorted(maps.Keys(p.Allow)) { // the order of Rules
			described.Rules[i].Name = rule
		}
	}
	if !fresh {
		return lending.Response{Terms: described}, nil
	}
	session, err := s.lender.Open(guard, terms)
	if err == nil && !r.NoClock && !r.Leaving && terms.outlasts && outage.Admits(state, guard) {
		guard.Instance = jetonfleet.GuardID(name, r.Instance, session)
		described.Outage, err = s.outages.Register(ctx, state, guard, session)
		described.Challenge = p.Challenge
	}
	if errors.Is(err, lending.ErrRefused) {
		err = &auth.NotReadyError{Reason: err.Error() + "; use another node"}
	}
	if err != nil {
		return lending.Response{}, err
	}
	s.core.Audit.Access(ctx, who, actionGuard, nil)
	return lending.Response{Session: session, Terms: described, Revocation: state.LastRevocation()}, nil
}

// describe leaves out whom the rules name. A guard learns that only about the callers that it has seen.
func (t guardTerms) describe(p *policy) *lending.Terms {
	terms := &lending.Terms{
		URL: p.URL, Upstream: p.Upstream, Issuer: t.issuer, ForwardKeys: p.ForwardKeys, Observed: p.observes(),
		TokenHeader: p.TokenHeader, Preflight: p.CORSPreflight, Public: segments(p.Public), Grace: t.grace.Milliseconds(),
	}
	for rule := range p.Rules() {
		terms.Rules = append(terms.Rules, lending.Rule{Methods: rule.Methods, Paths: segments(rule.Paths)})
	}
	return terms
}

func segments(patterns []string) (paths [][]string) {
	if patterns != nil {
		paths = [][]string{} // a rule whose paths are all unreadable must not become one without paths
	}
	for _, pattern := range patterns {
		if path, ok := service.ParsePath(pattern); ok {
			paths = append(paths, path)
		}
	}
	return paths
}

// yesFor returns what a guard learns about a request that CheckService lets pass.
func (s *Service) yesFor(session string, v *serviceVerdict, caller auth.Identity) *lending.Yes {
	if caller.Username == "" {
		return new(lending.Yes)
	}
	admitted := auth.AdmissionOf(v.state, caller)
	if v.temporary { // without a loan, the guard asks again for as long as the request is open
		return &lending.Yes{Basis: admitted.Encode()}
	}
	yes := s.lend(session, v.state, v.policy, admitted.Essence(), caller)
	yes.Basis = admitted.Encode()
	return &yes
}

// The limits of a Recheck. No guard sends that many requests in one message, or waits that long.
const (
	maxRechecked   = 3000
	maxPositions   = 100_000 // of rules, in the response
	recheckTimeout = 3 * time.Second
)

// Recheck says which of a guard's open requests may continue. Like CheckService, it refuses only by an
// up-to-date state. It counts no call and writes no audit event, because the requests are not new.
func (s *Service) Recheck(ctx context.Context, who auth.Identity, name string, r lending.Recheck) (lending.Rechecked, error) {
	if err := s.authorizeGuard(ctx, who, name); err != nil {
		return lending.Rechecked{}, err
	}
	if len(r.Requests) > maxRechecked {
		return lending.Rechecked{}, &auth.ArgumentError{Reason: fmt.Sprintf("a guard may ask about at most %d open requests in one message", maxRechecked)}
	}
	working, cancel := context.WithTimeout(ctx, recheckTimeout)
	defer cancel()
	callers, passes := make([]*auth.Admission, len(r.Requests)), make([]bool, len(r.Requests))
	temporary := make([]bool, len(r.Requests))
	for i, open := range r.Requests {
		if open.Basis != "" {
			callers[i] = new(auth.ParseAdmission(open.Basis))
		}
	}
	var judgedIn *fsm.State // nil unless passes is complete
	deciding := s.withOutage(ctx, name, r.Floor)
	err := s.core.Replica.Decide(deciding, func(state *fsm.State) (bool, error) {
		judgedIn = nil
		for i, open := range r.Requests {
			if working.Err() != nil {
				return false, &auth.NotReadyError{Reason: "checking these open requests takes too long; ask about fewer in one message"}
			}
			if open.Carry {
				passes[i] = s.mayCarry(state, name, callers[i])
				continue
			}
			passes[i], temporary[i] = s.mayContinue(state, requestOfOpen(name, open), callers[i])
		}
		judgedIn = state
		return !slices.Contains(passes, false), nil
	})
	// If only the read-index round failed, the admitted requests still count.
	undecided := err != nil && !errors.Is(err, auth.ErrMiss)
	if undecided && (judgedIn == nil || !slices.Contains(passes, true)) {
		return lending.Rechecked{}, err
	}
	// The outage time may have vouched for that state, which is not enough for a person.
	lenient := replica.HasOutage(deciding)
	confirmed := sync.OnceValue(func() *fsm.State { return s.confirmedState(ctx) })
	unconfirmed := func(i int) bool {
		if !lenient || !callers[i].IsOfPerson(judgedIn) {
			return false
		}
		if confirmed() == nil {
			return true
		}
		continues, _ := s.mayContinue(confirmed(), requestOfOpen(name, r.Requests[i]), callers[i])
		return !continues
	}
	result := lending.Rechecked{Requests: make([]*lending.Yes, len(r.Requests))}
	positions := 0
	for i, caller := range callers {
		switch {
		case !passes[i] && undecided, passes[i] && unconfirmed(i):
			result.Undecided = append(result.Undecided, i)
		case passes[i] && caller == nil:
			result.Requests[i] = new(lending.Yes)
		case passes[i] && temporary[i]:
			s.noteRecheck(judgedIn, name, caller.Access)
			result.Requests[i] = new(lending.Yes) // a loan would outlive the rule
		case passes[i]:
			s.noteRecheck(judgedIn, name, caller.Access)
			if working.Err() != nil || positions > maxPositions {
				r.Session = "" // the remaining requests continue without a loan
			}
			p := s.policies.named(judgedIn, name)
			yes := s.lend(r.Session, judgedIn, p, caller.Essence(), auth.Identity{})
			if r.Requests[i].Carry && yes.ID != 0 {
				who, _ := s.core.Directory.Identify(&caller.Basis, judgedIn)
				yes.Rules = p.Positions(service.Caller{Account: who.Username, Roles: who.ExistingRoles()})
				positions += len(yes.Rules)
			}
			result.Requests[i] = &yes
		}
	}
	return result, nil
}

func requestOfOpen(name string, open lending.OpenRequest) ServiceRequest {
	return ServiceRequest{Service: name, Request: service.Request{Method: open.Method, Target: open.Target, Override: open.Override, Preflight: open.Preflight}}
}

// mayContinue judges an open request. Its service has acted on the caller's name and roles, so the request
// ends when the caller loses one of them, even if the service is only observed. temporary is set if the request
// depends on a rule that expires.
func (s *Service) mayContinue(state *fsm.State, r ServiceRequest, admitted *auth.Admission) (passes, temporary bool) {
	v := s.verdictIn(state, r)
	open := v.public || v.observed()
	if admitted == nil {
		return open, false
	}
	who, err := s.core.Directory.Identify(&admitted.Basis, state)
	if err != nil {
		return false, false
	}
	v.judgeCaller(who, r, s.core.Now)
	return (open || v.refusal == nil) && len(auth.Intersection(admitted.Roles, v.caller.Roles)) == len(admitted.Roles), !open && v.temporary
}
