package httpapi

import "context"

func (s *server) roleNames(ctx context.Context, r *request) (answer, error) {
	names, err := s.security.RoleNames(ctx, r.who)
	return ok(object{{"roles", names}}), err
}

func (s *server) roleHolders(ctx context.Context, r *request) (answer, error) {
	name := r.segment("name")
	holders, err := s.security.RoleHolders(ctx, r.who, []string{name})
	return ok(holders[name]), err
}
