package protect

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"time"

	"jeton/auth"
	"jeton/auth/audit"
	"jeton/fsm"
	"jeton/internal/codes"
	"jeton/internal/text/safetext"
	"jeton/internal/text/timevalue"
	"jeton/model/service"
	"jeton/model/token"
	"jeton/protect/lending"
)

// ServiceRequest is a request for a service, as a gateway describes it.
type ServiceRequest struct {
	Service string // NAMESPACE/NAME
	service.Request
	// Authorizations and Keys are the values of the headers Authorization and X-Api-Key. A key counts
	// only without an Authorization.
	Authorizations, Keys []string
	// Header has all headers that the gateway has sent. With a token_header, only that one counts.
	Header http.Header
	// TokenHeader is the service's token_header as the gateway knows it. AnyTokenHeader is set instead if
	// the gateway cannot state one, and is trusted to replace whichever header the response has.
	TokenHeader    string
	AnyTokenHeader bool
	// Address is the caller's, as the gateway claims it.
	Address string
	// Guard is set if a guard asks. If it is the session of a guard at this node, the guard may cache a yes.
	Guard string
	// GuardFloor is the index of the last revocation that the guard has learned of. A node whose state is older
	// answers only with a lease.
	GuardFloor uint64
	// GuardTicket proves that one of the service's guards asks, and that it wants the Decision.
	GuardTicket string
}

// Passage says how a request reaches its service.
type Passage struct {
	// Caller is zero for a public path, and for a request that only mode observe lets through.
	Caller auth.Identity
	// Authorization and Key are the request's headers if the service may get them, or else empty.
	// With a TokenHeader, Key is the value of that header, and the service gets the caller's others.
	Authorization, Key string
	// TokenHeader and Challenge are those of the service. A refusal also has the Challenge.
	TokenHeader, Challenge string
	// AnyPath is set if the path has not decided, so headers that change it may reach the service.
	AnyPath bool
	// Yes is set if a guard has asked.
	Yes *lending.Yes
	// Decision is set, also for a refusal, if the request has a valid GuardTicket.
	Decision *lending.Decision
}

// serviceVerdict is what one state says about a request, as mode enforce would decide.
type serviceVerdict struct {
	state  *fsm.State
	policy *policy       // nil: the service does not exist
	caller auth.Identity // zero if the credential is refused, or the path is public
	public bool
	// temporary is set if the request needs a rule that expires. A guard gets no loan for such a request.
	temporary bool
	rule      string // that admits the caller
	// refusal is an *AuthenticationError or a *PermissionError; nil if the request is public or admitted.
	refusal error
}

func (v *serviceVerdict) observed() bool { return v.policy.observes() }

// CheckService decides whether a request may reach a service. The caller's credential, its roles and
// the service's rules all come from one state. Errors: those of AuthenticateFor and AuthorizeGateway,
// and *TokenHeaderError.
func (s *Service) CheckService(ctx context.Context, sent ServiceRequest) (Passage, error) {
	return s.checkService(s.withOutage(ctx, sent.Service, sent.GuardFloor), sent)
}

func (s *Service) checkService(ctx context.Context, sent ServiceRequest) (Passage, error) {
	// This state may be outdated. It only chooses the header with the credential and among the trusts of a
	// JWT, and spares a public request the authentication.
	v := s.verdictIn(s.core.State.Current(), sent)
	s.describe(ctx, sent.Service, &v)
	if v.public || !sent.withholds(v.policy) {
		switch err := s.judgeRequest(ctx, sent, auth.Identity{}, auth.ErrInvalid, &v); {
		case err != nil:
			return Passage{}, err
		case !sent.withholds(v.policy):
			return Passage{}, &TokenHeaderError{sent.Service, v.policy.TokenHeader}
		case v.public:
			return s.passage(sent.readAs(v.policy), &v), nil
		}
	}
	known, r := v.policy, sent.readAs(v.policy)
	who, refused := s.authenticateCaller(ctx, r, known)
	if refused != nil && s.core.Replica.InOutage(ctx) {
		refused = refusalInOutage(refused, known.observes())
	}
	if _, isPassword := errors.AsType[*auth.PermissionError](refused); refused != nil && !isPassword && !auth.IsRefusal(refused) {
		return Passage{}, refused
	}
	if err := s.judgeRequest(ctx, r, who, refused, &v); err != nil {
		return Passage{}, err
	}
	if v.policy.tokenHeader() != known.tokenHeader() || !sent.withholds(v.policy) {
		return s.checkService(ctx, sent) // the service has just changed, so the credential may be elsewhere
	}
	s.countCall(r, &v)
	switch {
	case refused != nil || v.public:
	case auth.IsRefusal(v.refusal):
		v.refusal = s.core.Audit.RefusedFor(ctx, actionGateway, v.refusal)
	default:
		s.core.Audit.Access(ctx, v.caller, actionGateway, v.refusal)
	}
	if v.refusal != nil && !v.observed() {
		p := Passage{Caller: who, Decision: s.decisionFor(r, &v)}
		if v.policy != nil {
			p.Challenge = v.policy.Challenge
		}
		return p, v.refusal
	}
	return s.passage(r, &v), nil
}

// authenticateCaller is AuthenticateFor, except for the old keys of an observed service. Refusing a
// value takes a round with the leader, and many refusals are slowed down like guesses. But these are
// the service's ordinary requests, and they pass anyway.
func (s *Service) authenticateCaller(ctx context.Context, r ServiceRequest, known *policy) (auth.Identity, error) {
	credentials := r.credentials()
	if known.observes() && len(credentials) == 1 {
		observed := func(state *fsm.State) bool { return s.policies.named(state, r.Service).observes() }
		if refused := s.core.RefuseForeign(ctx, credentials[0], observed); refused != nil {
			return auth.Identity{}, refused
		}
	}
	return s.core.Service.AuthenticateFor(ctx, known.requirement(), credentials...)
}

// credentials returns the request's credential as values of the header Authorization.
func (r ServiceRequest) credentials() []string {
	if cmp.Or(r.Authorizations...) != "" {
		return r.Authorizations
	}
	var bearers []string
	for _, key := range r.Keys {
		if key != "" {
			bearers = append(bearers, "Bearer "+key)
		}
	}
	return bearers
}

// verdictIn begins a verdict with what does not depend on the caller.
func (s *Service) verdictIn(state *fsm.State, r ServiceRequest) serviceVerdict {
	p := s.policies.named(state, r.Service)
	return serviceVerdict{state: state, policy: p, public: p != nil && p.IsPublic(r.Request)}
}

// judgeRequest sets the verdict. Like Authorize, it refuses only by an up-to-date state. refused is
// the error of the authentication.
func (s *Service) judgeRequest(ctx context.Context, r ServiceRequest, who auth.Identity, refused error, v *serviceVerdict) error {
	err := s.core.Replica.Decide(ctx, func(state *fsm.State) (bool, error) {
		if state != v.state {
			*v = s.verdictIn(state, r)
		}
		if v.refusal = refused; v.public {
			v.refusal = nil
		} else if refused == nil {
			v.judgeCaller(who, r, s.core.Now)
		}
		// Every change of a service is a revocation, so a state under a lease has all acknowledged ones.
		// Only a caller's roles could be newer, and a refused credential has none.
		return v.refusal == nil || refused != nil || v.observed(), nil
	})
	if errors.Is(err, auth.ErrMiss) {
		return nil
	}
	return err
}

func (v *serviceVerdict) judgeCaller(who auth.Identity, r ServiceRequest, clock func() time.Time) {
	now, err := who.In(v.state)
	if err != nil {
		v.caller, v.refusal = auth.Identity{}, auth.NoLongerValid(who)
		return
	}
	now.Roles = now.ExistingRoles()
	v.caller = now
	unmet, why, admitted := "", codes.ReasonNoRule, false
	switch {
	case v.policy == nil:
		unmet, why = "a rule of the service "+r.Service+", which does not exist", codes.ReasonUnknownService
	case !now.ServiceAccount && !now.CallsAsPerson():
		unmet, why = auth.UnmetServiceAccount, codes.ReasonNotAnAccount
	case !v.policy.takesTokenOf(now):
		unmet, why = "a token that is not bound to another service", codes.ReasonWrongAudience
	default:
		if v.rule, admitted = v.policy.Admits(now.AsCaller(), r.Request); admitted {
			return
		}
		if unmet = "a rule of the service " + r.Service; !v.policy.HasTemporaryRules() {
			break
		}
		unexpired := v.policy.At(clock())
		if v.rule, v.temporary = unexpired.Admits(now.AsCaller(), r.Request); v.temporary {
			return
		}
		if name, found := unexpired.ExpiredRule(now.AsCaller(), r.Request); found {
			unmet, why = "the rule "+name+", which expired at "+timevalue.InstantText(v.policy.Allow[name].Expires), codes.ReasonRuleExpired
		}
	}
	v.refusal = &auth.PermissionError{Action: actionGateway, Caller: now, MissingRoles: now.MissingRoles(), Unmet: unmet, Code: why}
}

func (s *Service) passage(r ServiceRequest, v *serviceVerdict) (p Passage) {
	if v.refusal == nil {
		p.Caller = v.caller
	}
	if r.Guard != "" {
		p.Yes, p.Decision = s.yesFor(r.Guard, v, p.Caller), s.decisionFor(r, v)
	}
	p.TokenHeader, p.Challenge, p.AnyPath = v.policy.TokenHeader, v.policy.Challenge, v.holdsForAnyPath(r.Request, s.core.Now)
	if v.policy.ForwardKeys {
		p.Authorization, p.Key = s.forwardable(v.state, r.Authorizations), s.forwardable(v.state, r.Keys)
	}
	return p
}

// holdsForAnyPath reports whether a request that passes would also pass if its path were unknown.
func (v *serviceVerdict) holdsForAnyPath(r service.Request, clock func() time.Time) bool {
	switch r.Rerouted = true; {
	case v.public:
		return v.policy.IsPublic(r)
	case v.refusal != nil, r.Override == "" && v.policy.Allow[v.rule].Paths == nil:
		return true
	}
	rules := v.policy.Policy
	if v.temporary {
		rules = rules.At(clock())
	}
	_, admitted := rules.Admits(v.caller.AsCaller(), r)
	return admitted
}

// describe makes the audit events of a request name its service, and the rule that admits it.
func (s *Service) describe(ctx context.Context, name string, v *serviceVerdict) {
	if r := auth.RequestOf(ctx); s.core.Audit.Enabled() && r != nil && r.Gateway != nil {
		r.Gateway = auditedService{r.Gateway, name, v}
	}
}

type auditedService struct {
	gateway interface{ Audited() audit.Gateway }
	name    string
	verdict *serviceVerdict
}

// Audited implements Request.Gateway.
func (a auditedService) Audited() audit.Gateway {
	g := a.gateway.Audited()
	g.Service, g.Rule, g.Observed = a.name, a.verdict.rule, a.verdict.observed()
	if a.verdict.policy == nil && token.HasSecret(g.Service+g.Path) { // a token with slashes may span both
		g.Requirement, g.Service, g.Path = safetext.Redacted, safetext.Redacted, safetext.Redacted
	}
	return g
}
