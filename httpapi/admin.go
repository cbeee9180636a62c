package httpapi

import (
	"context"
	"time"

	"jeton/httpapi/response"
	"jeton/ops"
)

func (s *server) members(ctx context.Context, r *request) (answer, error) {
	info, err := s.ops.Nodes(ctx, r.who)
	return ok(membersOf(info)), err
}

func membersOf(info ops.NodesInfo) response.Members {
	body := response.Members{ClusterName: info.ClusterName, Nodes: []response.Member{}, Consistency: info.Consistency, Level: info.Level, Warnings: info.Warnings}
	for _, n := range info.Nodes {
		body.Nodes = append(body.Nodes, memberOf(n))
	}
	return body
}

func memberOf(n ops.Node) response.Member {
	role := "nonvoter"
	switch {
	case n.Voter:
		role = "voter"
	case n.Replica:
		role = "replica"
	}
	body := response.Member{
		ID:               n.ID,
		Name:             n.Name,
		Role:             role,
		Leader:           n.Leader,
		Answers:          n.Answers,
		Version:          n.Version,
		TransportAddress: n.TransportAddress,
		HTTPAddress:      n.HTTPAddress,
		Index:            n.Index,
		LeaseMillis:      n.LeaseMillis,
		Level:            n.Level,
		State:            string(n.State),
		AuditEnabled:     n.AuditEnabled,
		Provider:         n.Provider,
	}
	if n.Lag >= 0 {
		body.Lag = &n.Lag
	}
	if n.LastContact >= 0 {
		body.LastContactMillis = new(n.LastContact.Milliseconds())
	}
	if n.CertificateExpires != 0 {
		body.CertificateExpires = new(timestamp(n.CertificateExpires))
	}
	return body
}

// createJoinToken takes an optional `ttl`, a time value.
func (s *server) createJoinToken(ctx context.Context, r *request) (answer, error) {
	ttl, err := r.decodeTTL()
	if err != nil {
		return answer{}, err
	}
	t, err := s.ops.CreateJoinToken(ctx, r.who, ttl)
	return ok(response.JoinToken{Value: t.Value, Expires: t.Expires.UTC().Truncate(time.Second)}), err
}

func (r *request) decodeTTL() (time.Duration, error) {
	var text string
	if err := r.decodeBody("join_token_request", map[string]any{"ttl": &text}); err != nil || text == "" {
		return 0, err
	}
	ttl, err := parseTime("ttl", text)
	if err == nil && ttl <= 0 {
		err = illegalArgument("[ttl] must be greater than zero, but was [%s]", text)
	}
	return ttl, err
}

func (s *server) removeNode(ctx context.Context, r *request) (answer, error) {
	return ok(acknowledged{true}), s.ops.RemoveNode(ctx, r.who, r.segment("name"))
}

func (s *server) promoteNode(ctx context.Context, r *request) (answer, error) {
	return ok(acknowledged{true}), s.ops.PromoteNode(ctx, r.who, r.segment("name"))
}

func (s *server) demoteNode(ctx context.Context, r *request) (answer, error) {
	return ok(acknowledged{true}), s.ops.DemoteNode(ctx, r.who, r.segment("name"))
}

func (s *server) leave(ctx context.Context, r *request) (answer, error) {
	return ok(acknowledged{true}), s.ops.Leave(ctx, r.who)
}

// transferLeadership takes an optional `node`, the name of a voter.
func (s *server) transferLeadership(ctx context.Context, r *request) (answer, error) {
	var node string
	if err := r.decodeBody("transfer_request", map[string]any{"node": &node}); err != nil {
		return answer{}, err
	}
	return ok(acknowledged{true}), s.ops.TransferLeadership(ctx, r.who, node)
}
