package httpapi

import (
	"context"

	"jeton/httpapi/response"
	"jeton/model/token"
)

const renewalPath = "/_jeton/renewal"

func (s *server) renewal(ctx context.Context, r *request) (answer, error) {
	status, err := s.store.Tokens.Renewal(ctx, r.who)
	return ok(response.Renewal(status)), err
}

func (s *server) renewToken(ctx context.Context, r *request) (answer, error) {
	var hash string
	if err := r.decodeBody("renew_service_token_request", map[string]any{"hash": &hash}); err != nil {
		return answer{}, err
	}
	status, err := s.store.Tokens.RenewOwnToken(ctx, r.who, hash)
	return ok(response.Renewal(status)), err
}

func (s *server) enroll(ctx context.Context, r *request) (answer, error) {
	var text, hash string
	if err := r.decodeBody("enrollment_request", map[string]any{"enrollment_string": &text, "hash": &hash}); err != nil {
		return answer{}, err
	}
	status, err := s.store.Tokens.Enroll(ctx, token.SecretFrom(text), hash)
	return ok(response.Renewal(status)), err
}

func (s *server) addresses(ctx context.Context, r *request) (answer, error) {
	uuid, addresses, err := s.store.Tokens.Addresses(ctx, r.who)
	return ok(response.Addresses{ClusterUUID: uuid, Addresses: addresses}), err
}
