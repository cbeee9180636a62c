package httpapi

import "context"

const findRoots = "send the same request again: it is safe, and replaces the roots once more"

func (s *server) serviceRoot(ctx context.Context, r *request) (answer, error) {
	root, err := s.protect.ServiceRoot(ctx, r.who, guardedService(r))
	return ok(object{{"root", root}}), err
}

func (s *server) rotateServiceRoots(ctx context.Context, r *request) (answer, error) {
	return ok(acknowledged{true}), s.protect.RotateServiceRoots(ctx, r.who)
}

func (s *server) rotateServiceRoot(ctx context.Context, r *request) (answer, error) {
	return ok(acknowledged{true}), s.protect.RotateServiceRoot(ctx, r.who, guardedService(r))
}
