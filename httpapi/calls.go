package httpapi

import "context"

func (s *server) serviceCallers(ctx context.Context, r *request) (answer, error) {
	callers, err := s.security.Callers(ctx, r.who, r.segment("namespace")+"/"+r.segment("name"))
	return ok(callers), err
}

func (s *server) accountCalls(ctx context.Context, r *request) (answer, error) {
	calls, err := s.security.AccountCalls(ctx, r.who, r.segment("namespace")+"/"+r.segment("service"))
	return ok(calls), err
}

func (s *server) callSummary(ctx context.Context, r *request) (answer, error) {
	summary, err := s.security.CallSummary(ctx, r.who)
	return ok(summary), err
}
