package httpapi

import (
	"context"

	"jeton/model/token"
)

// These routes take a token's value in a body, because URLs are logged.
const (
	inspectValuePath = "/_jeton/token/_inspect"
	revokeValuePath  = "/_jeton/token/_revoke"
)

func (s *server) inspectValue(ctx context.Context, r *request) (answer, error) {
	value, err := r.decodeValue()
	if err != nil {
		return answer{}, err
	}
	f, err := s.store.Tokens.InspectValue(ctx, r.who, value)
	return ok(f), err
}

func (s *server) revokeValue(ctx context.Context, r *request) (answer, error) {
	value, err := r.decodeValue()
	if err != nil {
		return answer{}, err
	}
	f, err := s.store.Tokens.RevokeValue(ctx, r.who, value)
	return ok(f), err
}

func (r *request) decodeValue() (token.Secret, error) {
	var value string
	// The parser's own errors could quote the value.
	if r.decodeBody("token_value_request", map[string]any{"value": &value}) != nil || value == "" {
		return token.Secret{}, illegalArgument("the body must be an object with the token in [value]")
	}
	return token.SecretFrom(value), nil
}
