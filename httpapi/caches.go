package httpapi

import (
	"context"

	"jeton/auth"
)

func (s *server) clearRoleCache(ctx context.Context, r *request) (answer, error) {
	return s.clearCache(ctx, r, auth.CacheRoles, r.segment("name"))
}

func (s *server) clearPrivilegeCache(ctx context.Context, r *request) (answer, error) {
	return s.clearCache(ctx, r, auth.CachePrivileges, r.segment("application"))
}

// clearRealmCache accepts `usernames`, but clears the realms' caches for all users.
func (s *server) clearRealmCache(ctx context.Context, r *request) (answer, error) {
	return s.clearCache(ctx, r, auth.CacheRealms, r.segment("realms"))
}

func (s *server) clearCache(ctx context.Context, r *request, cache auth.Cache, names string) (answer, error) {
	c, err := s.auth.ClearCache(ctx, r.who, cache, namesOrAll(names))
	return ok(clearedCacheOf(c)), err
}
