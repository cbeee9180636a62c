package httpapi

import "context"

func (s *server) budgets(ctx context.Context, r *request) (answer, error) {
	report, err := s.auth.Budgets(ctx, r.who)
	return ok(report), err
}
