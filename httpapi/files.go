package httpapi

import "context"

func (s *server) compareFiles(ctx context.Context, r *request) (answer, error) {
	comparison, err := s.auth.CompareFiles(ctx, r.who, r.params["account"], 0)
	return ok(comparison), err
}
