package httpapi

import (
	"context"
	"time"

	"jeton/httpapi/response"
	"jeton/ops"
)

func (s *server) caStatus(ctx context.Context, r *request) (answer, error) {
	status, err := s.ops.CAStatus(ctx, r.who)
	return ok(caBodyOf(status)), err
}

func (s *server) caCertificates(ctx context.Context, _ *request) (answer, error) {
	certificates, err := s.ops.CACertificates(ctx)
	return ok(object{{"certificate", certificates}}), err
}

// rotateCA takes an optional `prepare`, and responds as soon as the rotation has started.
func (s *server) rotateCA(ctx context.Context, r *request) (answer, error) {
	var prepare bool
	if err := r.decodeBody("ca_rotation_request", map[string]any{"prepare": &prepare}); err != nil {
		return answer{}, err
	}
	return ok(acknowledged{true}), s.ops.RotateCA(ctx, r.who, prepare)
}

func caBodyOf(status ops.CAStatus) response.CA {
	body := response.CA{Certificates: string(status.Certificates), Stage: string(status.Stage), CAs: []response.CACertificate{}, Nodes: []response.CANode{}}
	for _, ca := range status.CAs {
		body.CAs = append(body.CAs, response.CACertificate{Role: ca.Role, Fingerprint: ca.Fingerprint, Expires: utc(ca.Expires)})
	}
	for _, n := range status.Nodes {
		node := response.CANode{ID: n.ID, Name: n.Name, Answers: n.Answers, Trusted: []string{}, Issuer: n.Issuer, Expires: utc(n.Expires), Waits: n.Waits}
		node.Trusted = append(node.Trusted, n.Trusted...)
		body.Nodes = append(body.Nodes, node)
	}
	return body
}

// utc formats a time as RFC 3339; the zero time is "".
func utc(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(time.RFC3339)
}
