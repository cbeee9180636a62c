package httpapi

import (
	"context"
	"time"
)

// leftBehind takes the name from a parameter, because that of a service account has a slash.
func (s *server) leftBehind(ctx context.Context, r *request) (answer, error) {
	left, err := s.security.LeftBehind(ctx, r.who, r.params["name"])
	return ok(left), err
}

// credentialsCreatedBy is allCredentials with ?created_by=.
func (s *server) credentialsCreatedBy(ctx context.Context, r *request, name string, unusedFor time.Duration) (answer, error) {
	if r.flag("imported") {
		return answer{}, illegalArgument("give either [created_by] or [imported]")
	}
	list, err := s.security.TokensCreatedBy(ctx, r.who, name, unusedFor)
	return long(object{{"count", list.Count}, {"credentials", credentialsOf(list.Tokens)}, {"incomplete", list.Incomplete}}), err
}
