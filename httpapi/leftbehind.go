package httpapi

import "context"

// leftBehind takes the name from a parameter, because that of a service account has a slash.
func (s *server) leftBehind(ctx context.Context, r *request) (answer, error) {
	left, err := s.store.Tokens.LeftBehind(ctx, r.who, r.params["name"])
	return ok(left), err
}
