package protect

import (
	"context"
	"net/http"
	"slices"
	"strings"

	"jeton/auth"
	"jeton/model/account"
	"jeton/model/resource"
	"jeton/model/service"
	"jeton/store/tokens"
)

// ExplainService says which rule of a service admits a request, or why none does. The caller must be
// allowed to read the service or the account. About the other one, it learns only what a real call
// would reveal: for example, it does not learn whether that one exists.
func (s *Service) ExplainService(ctx context.Context, who auth.Identity, name string, q service.Question) (service.Explanation, error) {
	const readAccount = account.ActionGetServiceAccounts
	readService := resource.Services.Actions().Get
	action, about := readService, name
	if !who.MayOn(action, name) && q.Account != "" && who.MayOn(readAccount, q.Account) {
		action, about = readAccount, q.Account
	}
	if _, err := s.core.AuthorizeAccounts(ctx, who, action, about); err != nil {
		return service.Explanation{}, err
	}
	if namespace, local, _ := strings.Cut(q.Account, "/"); q.Account != "" && account.CheckServiceName(namespace, local) != nil && account.BuiltInNamed(q.Account) == nil {
		return service.Explanation{}, &auth.ArgumentError{Reason: "[account] must have the form NAMESPACE/SERVICE, such as shop/web"}
	}
	if q.People != nil && (q.Account != "" || q.Roles != nil) {
		return service.Explanation{}, &auth.ArgumentError{Reason: "[people] asks about a person: leave out [account] and [roles]"}
	}
	state, err := s.core.Fresh(ctx)
	if err != nil {
		return service.Explanation{}, err
	}
	who = who.ReloadedIn(state)
	sees := service.Sight{Rules: who.MayOn(readService, name), Roles: q.Account != "" && who.MayOn(readAccount, q.Account)}
	rules := service.Compile(service.Service{}) // a service that does not exist admits nobody
	if p := s.policies.named(state, name); p != nil {
		rules = p.At(s.core.Now())
	} else if sees.Rules {
		return service.Explanation{}, &auth.NotFoundError{Kind: resource.Services.Name, Name: name}
	}

	caller, note := service.Caller{Account: q.Account, Roles: q.Roles}, ""
	switch known, usable := s.core.Directory.Account(state, q.Account); {
	case q.People != nil:
		caller, sees.Roles = service.Caller{Person: true, Roles: q.People}, true
		note = "This assumes that those roles exist, and that a role mapping gives them to the person."
	case q.Account == "":
		note = "The path is not public, so the request needs the credential of a service account."
	case !sees.Roles:
		note = "You may not read [" + q.Account + "], so this assumes that it exists, is enabled, and has any roles that you gave."
		sees.Roles = q.Roles != nil
	case !usable:
		caller, note = service.Caller{}, "The account ["+q.Account+"] does not exist or is disabled."
	default:
		caller.Roles = s.core.Directory.Narrowed(state, known, q.Roles).ExistingRoles()
	}
	_, query, _ := strings.Cut(q.Path, "?")
	request := service.Request{Method: q.Method, Target: q.Path, Override: service.MethodOverride(nil, query)}
	e := rules.Explain(caller, request, sees)
	if note != "" && e.Outcome != service.OutcomePublic {
		e.Reasons = append(e.Reasons, note)
	}
	if e.Outcome == service.OutcomeAllowed && !caller.Person && who.MayOn(account.ActionGetServiceCredentials, q.Account) && account.BuiltInNamed(q.Account) == nil {
		if t := tokens.LastToExpire(state, q.Account, s.core.Now()); t != nil {
			e.Outcome = service.OutcomeRefused
			e.Reasons = slices.Insert(e.Reasons, 0, "All tokens of ["+q.Account+"] have expired. Renew the last one with: "+tokens.RenewedBy(t))
		}
	}
	if request.Preflight = q.Method == http.MethodOptions; e.Outcome != service.OutcomePublic && rules.IsPublic(request) {
		e.Reasons = append(e.Reasons, "A CORS preflight, which has the headers Origin and Access-Control-Request-Method, needs no credential.")
	}
	if rules.TokenHeader != "" && e.Outcome == service.OutcomeAllowed {
		e.Reasons = append(e.Reasons, "The credential must be in the header ["+rules.TokenHeader+"].")
	}
	if e.Observed && (e.Outcome == service.OutcomeRefused || e.Outcome == service.OutcomeUnknown) {
		e.Reasons = append(e.Reasons, "The service is only observed, so a refused request still reaches it, without an identity.")
	}
	return e, nil
}
