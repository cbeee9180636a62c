package httpapi

import (
	"context"

	"jeton/auth"
	"jeton/model/resource"
	"jeton/model/service"
	"jeton/model/token"
)

// explainPath takes the JWT in a body, because URLs are logged.
const explainPath = "/_jeton/trust/_explain"

func (s *server) explainJWT(ctx context.Context, r *request) (answer, error) {
	var jwt, account string
	fields := map[string]any{"jwt": &jwt, "account": &account}
	if err := newParser("explain_request", r.body).document(func(key string) any { return fields[key] }); err != nil {
		return answer{}, err
	}
	if jwt = tokenText(jwt); jwt == "" {
		return answer{}, illegalArgument("the field [jwt] is missing")
	}
	if err := r.takeTurn(ctx); err != nil { // it reads all trusts
		return answer{}, err
	}
	explanation, err := s.store.Trusts.ExplainJWT(ctx, r.who, auth.Assertion{JWT: token.SecretFrom(jwt), Account: account})
	return ok(explanation), err
}

func (s *server) explainService(ctx context.Context, r *request) (answer, error) {
	var q service.Question
	fields := map[string]any{"account": &q.Account, "roles": &texts{into: &q.Roles}, "people": &texts{into: &q.People}, "method": &q.Method, "path": &q.Path}
	if err := newParser("explain_service_request", r.body).document(func(key string) any { return fields[key] }); err != nil {
		return answer{}, err
	}
	explanation, err := s.protect.ExplainService(ctx, r.who, recordHandlers{resource.Services}.name(r).String(), q)
	return ok(explanation), err
}
