package httpapi

import (
	"context"

	"jeton/ops"
)

// facts responds with everything from which jeton status derives its findings.
func (s *server) facts(ctx context.Context, r *request) (answer, error) {
	g := ops.Gatherer{Auth: s.auth, Store: s.store, Protect: s.protect, Ops: s.ops, Who: r.who, TakeTurn: s.takeTurn}
	if err := g.ReadNodes(ctx); err != nil {
		return answer{}, err
	}
	g.ReadRest(ctx, func(err error) string {
		f, known := describe(r, err)
		if !known {
			s.log.ErrorContext(ctx, "internal error", "error", err)
		}
		return f.reason
	})
	body := object{{"members", membersOf(g.Nodes)}, {"facts", g.Facts}}
	if g.Files != nil {
		body = append(body, object{{"files", g.Files}}...)
	}
	return ok(body), nil
}
