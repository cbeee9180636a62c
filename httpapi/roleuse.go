package httpapi

import "context"

func (s *server) roleNames(ctx context.Context, r *request) (answer, error) {
	names, err := s.store.Users.RoleNames(ctx, r.who)
	return ok(object{{"roles", names}}), err
}

func (s *server) roleHolders(ctx context.Context, r *request) (answer, error) {
	name := r.segment("name")
	holders, err := s.store.Users.RoleHolders(ctx, r.who, []string{name})
	return ok(holders[name]), err
}
