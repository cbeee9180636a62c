package ops

import (
	"cmp"
	"context"
	"slices"
	"time"

	"jeton/auth"
	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/internal/text/shell"
	"jeton/model/account"
)

// CAStage is the stage of a rotation of the cluster's CA.
type CAStage string

// The stages, in their order.
const (
	CAIdle     CAStage = "idle"     // there is one CA
	CAPrepared CAStage = "prepared" // as CATrusting, and held until it is continued
	CATrusting CAStage = "trusting" // every node learns to trust the next CA
	CARenewing CAStage = "renewing" // every node gets a certificate of the new CA
)

// CAStatus describes the cluster's CA.
type CAStatus struct {
	Certificates []byte // PEM of all CAs, for clients; the one that signs is the first
	CAs          []CA   // the same CAs in the same order
	Stage        CAStage
	Nodes        []NodeCA // sorted by name
}

// CA is a certificate authority whose certificates the nodes trust.
type CA struct {
	Role        string // "current", "next" or "former"
	Fingerprint string // hex SHA-256 of the DER
	Expires     time.Time
}

// NodeCertificates is what a node reports about its certificates.
type NodeCertificates struct {
	// Trusted are the fingerprints of the CAs that it trusts, also after a restart.
	Trusted []string `json:"trusted"`
	// Version is the CARotation.Version that Trusted comes from. An older list may
	// contain the next CA too, but the node may still replace it.
	Version uint64 `json:"version"`
	// Issuer is the fingerprint of the CA that its own certificate comes from.
	Issuer  string    `json:"issuer"`
	Expires time.Time `json:"expires"` // of its own certificate
}

// NodeCA is a member's part in a rotation.
type NodeCA struct {
	ID, Name string
	Answers  bool
	NodeCertificates
	// Waits is what the rotation waits for at this node and what to do about it; "" if
	// the node is ready.
	Waits string
}

// CAStatus describes the cluster's own CA and asks every member for its certificates.
func (s *Service) CAStatus(ctx context.Context, who auth.Identity) (CAStatus, error) {
	if err := s.core.Authorize(ctx, who, account.ActionGetCA); err != nil {
		return CAStatus{}, err
	}
	state := s.state.Current()
	if state.CA() == nil {
		return CAStatus{}, peer.ErrNoLeader
	}
	r := state.CARotation()
	status := CAStatus{Stage: stageOf(r), Nodes: s.nodesForCA(ctx, r)}
	status.add("current", state.CA().Certificate)
	if r.Next != nil {
		status.add("next", r.Next.Certificate)
	}
	if r.Previous != "" {
		status.add("former", r.Previous)
	}
	return status, nil
}

// CACertificates returns the PEM of CAStatus.Certificates. It takes no identity: a certificate is public, and a
// machine must follow a rotation even while its token is refused. It needs a recent round with the leader, because
// the machine would drop a next CA that a partitioned node does not know.
func (s *Service) CACertificates(ctx context.Context) (string, error) {
	if err := s.core.Service.Ready(ctx); err != nil {
		return "", err
	}
	return s.state.Current().TrustedCAs(), nil
}

func (c *CAStatus) add(role, certificate string) {
	c.Certificates = append(c.Certificates, certificate...)
	ca := CA{Role: role}
	if parsed, err := peer.ParseCertificate([]byte(certificate)); err == nil {
		ca.Fingerprint, ca.Expires = peer.Fingerprint(parsed.Raw), parsed.NotAfter
	}
	c.CAs = append(c.CAs, ca)
}

// CAStageOf is the stage of a state.
func CAStageOf(state *fsm.State) CAStage { return stageOf(state.CARotation()) }

func stageOf(r fsm.CARotation) CAStage {
	switch {
	case r.Previous != "":
		return CARenewing
	case r.Next == nil:
		return CAIdle
	case r.Held:
		return CAPrepared
	}
	return CATrusting
}

// nodesForCA asks every server of the configuration for its certificates.
func (s *Service) nodesForCA(ctx context.Context, r fsm.CARotation) []NodeCA {
	var nodes []NodeCA
	for _, a := range peer.AskAll[NodeCertificates](ctx, s.peers.Ask, auth.AskTimeout, topicCertificates, nil) {
		n := NodeCA{ID: a.ID, Name: a.Name, NodeCertificates: a.Value, Answers: a.Err == nil}
		if n.Waits = n.waits(r); !n.Answers && n.Waits != "" {
			n.Waits += " (" + a.Err.Error() + ")"
		}
		nodes = append(nodes, n)
	}
	slices.SortFunc(nodes, func(a, b NodeCA) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID)) })
	return nodes
}

func (n NodeCA) waits(r fsm.CARotation) string {
	switch {
	case !r.UnderWay():
		return ""
	case !n.Answers:
		return "does not answer: start it, or remove it with `" + shell.Command("jeton node remove", n.Name) + "`"
	case r.Next != nil && (n.Version < r.Version || !slices.Contains(n.Trusted, r.Fingerprint)):
		return "does not trust the next CA yet; if this does not change soon, its log has the reason"
	case r.Next == nil && (n.Version < r.Version || n.Issuer != r.Fingerprint):
		return "has no certificate from the new CA yet; if this does not change soon, its log has the reason"
	}
	return ""
}
