package httpapi

import (
	"context"
	"time"

	"jeton/httpapi/response"
)

func (s *server) confirmTime(ctx context.Context, r *request) (answer, error) {
	now, _ := time.Parse(time.RFC3339, r.params["now"]) // ConfirmTime refuses the zero time, after it has authorized the caller
	c, err := s.ops.ConfirmTime(ctx, r.who, now)
	return ok(response.TimeConfirmation(c)), err
}
