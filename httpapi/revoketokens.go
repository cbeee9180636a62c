package httpapi

import "context"

func (s *server) revokeTokens(ctx context.Context, r *request) (answer, error) {
	var names []string
	// The parser's own errors could quote a misplaced secret.
	if r.decodeBody("revoke_tokens_request", map[string]any{"names": &names}) != nil {
		return answer{}, illegalArgument("the body must be an object with a list of tokens in [names]")
	}
	found, err := s.store.Tokens.DeleteServiceTokens(ctx, r.who, names)
	return ok(map[string][]bool{"found": found}), err
}
