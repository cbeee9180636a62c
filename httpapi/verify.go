package httpapi

import (
	"context"
	"errors"
	"time"

	"jeton/auth"
	"jeton/httpapi/response"
	"jeton/ops"
)

// verifyTimeout is longer than request.timeout, because a million tokens need about 15 s for each comparison, and
// a second comparison must confirm a difference.
const verifyTimeout = 2 * time.Minute

func (s *server) verifyNodes(ctx context.Context, r *request) (answer, error) {
	v, err := s.ops.VerifyNodes(ctx, r.who)
	if errors.Is(err, auth.ErrOutcomeUnknown) {
		err = context.DeadlineExceeded // a comparison's entry changes no record, so the caller can simply retry
	}
	body := response.Verification{Verified: v.Verified, TimedOut: !v.Verified && ctx.Err() != nil, Nodes: []response.VerifiedNode{}}
	for _, n := range v.Nodes {
		body.Nodes = append(body.Nodes, verifiedNodeOf(n))
	}
	return ok(body), err
}

func verifiedNodeOf(n ops.VerifiedNode) response.VerifiedNode {
	body := response.VerifiedNode{
		ID: n.ID, Name: n.Name, Files: "unchecked", State: "unchecked",
		Damage: n.Damage, Repaired: n.Cured, Differences: n.Differences, Reason: n.Absence,
	}
	switch {
	case n.Damage != "":
		body.Files = "damaged"
	case n.Cured != "":
		body.Files = "repaired"
	case n.FilesChecked:
		body.Files = "intact"
	}
	switch {
	case n.Differences != nil:
		body.State = "differs"
	case n.StateCompared:
		body.State = "agrees"
	}
	return body
}
