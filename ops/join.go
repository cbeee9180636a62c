package ops

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"time"
	"unicode"
	"unicode/utf8"

	"jeton/auth"
	"jeton/cluster/clocks"
	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/model/account"
	"jeton/model/token"
)

// Bootstrap is the initial content of a cluster.
type Bootstrap struct {
	UUID     string
	Name     string
	CA       fsm.CA
	Password token.Secret // of the reserved user elastic
	Node     peer.Node
}

// BootstrapCluster proposes the first command of a new cluster. If the cluster exists, it
// changes nothing and returns false.
func (s *Local) BootstrapCluster(ctx context.Context, f Bootstrap) (created bool, err error) {
	hash, err := s.core.Hashing.Hash(f.Password)
	if err != nil {
		return false, err
	}
	code, _, err := s.asNode.Propose(ctx, &fsm.BootstrapCluster{
		Cluster: fsm.Cluster{UUID: f.UUID, Name: f.Name},
		CA:      f.CA,
		User:    fsm.User{Name: auth.ReservedUser, Password: fsm.Sensitive(hash.Text())},
		Member:  fsm.Member(f.Node),
	})
	if err != nil || code != fsm.OK {
		return false, err
	}
	return true, s.RaiseLevel(ctx, s.maxLevel, []string{f.Node.ID})
}

// JoinToken lets one new node join. Value is one line of text with a single-use secret.
type JoinToken struct {
	Value   string
	Expires time.Time
}

// Format implements fmt.Formatter for every verb; the secret is left out.
func (t JoinToken) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, "join token") }

// LogValue implements slog.LogValuer; the secret is left out.
func (t JoinToken) LogValue() slog.Value { return slog.StringValue("join token") }

// The default and the longest lifetime of a join token.
const (
	defaultJoinTTL = 24 * time.Hour
	maxJoinTTL     = clocks.MaxJoinTTL
)

// CreateJoinToken creates a token that lets one node join; ttl 0 means 24 h.
func (s *Service) CreateJoinToken(ctx context.Context, who auth.Identity, ttl time.Duration) (JoinToken, error) {
	perm, err := s.core.AuthorizeChange(ctx, who, account.ActionCreateJoinToken)
	if err != nil {
		return JoinToken{}, err
	}
	return s.createJoinToken(ctx, perm, auth.JoinTokenOf(who), ttl)
}

// CreateLocalJoinToken is CreateJoinToken for the program that runs this node in its own
// process, which needs no credentials.
func (s *Local) CreateLocalJoinToken(ctx context.Context) (JoinToken, error) {
	return s.createJoinToken(ctx, s.asNode, fsm.JoinToken{Creator: fsm.Creator{Principal: "_local", Realm: auth.RealmLocal}}, 0)
}

// createJoinToken completes and proposes a token that has its creator.
func (s *Service) createJoinToken(ctx context.Context, perm auth.Permission, t fsm.JoinToken, ttl time.Duration) (JoinToken, error) {
	if ttl == 0 {
		ttl = defaultJoinTTL
	}
	if ttl < time.Second || ttl > maxJoinTTL {
		return JoinToken{}, &NodeError{NodeInvalid, "the lifetime of a join token must be between 1s and 30d"}
	}
	now, secret := s.now(), token.NewSecret()
	t.ID, t.Hash, t.Expires = token.NewName(), fsm.Sensitive(token.HashFast(secret).Text()), now.Add(ttl).UnixMilli()
	code, _, err := perm.Propose(ctx, &fsm.CreateJoinToken{Token: t, Now: s.reached().UnixMilli()})
	if err != nil {
		return JoinToken{}, err
	}
	if code != fsm.OK {
		return JoinToken{}, peer.ErrOutcomeUnknown
	}
	text, err := s.peers.EncodeJoinToken(t.ID, secret)
	return JoinToken{Value: text, Expires: now.Add(ttl)}, err
}

// CheckJoinToken reports why AdmitNode would refuse the join token, and changes nothing. It
// runs where AdmitNode does.
func (s *Local) CheckJoinToken(ctx context.Context, tokenID string, secret token.Secret, m peer.Node) error {
	t, err := s.joinToken(s.state.Current(), tokenID, secret)
	switch {
	case err != nil:
	case t.UsedBy != "" && (t.UsedBy != m.ID || t.UsedKey != m.Key):
		err = tokenUsed()
	case t.Expires <= s.now().UnixMilli():
		err = tokenExpired()
	}
	s.auditRefusal(ctx, m, err)
	return err
}

func (s *Service) joinToken(state *fsm.State, tokenID string, secret token.Secret) (*fsm.JoinToken, error) {
	t, ok := state.JoinToken(tokenID)
	if !ok || !token.VerifyText(t.Hash.Reveal(), secret) {
		return nil, &NodeError{NodeDenied, "the join token is unknown or has expired; " + useNewToken}
	}
	if t.UsedBy == "" && !s.core.Directory.CreatorMayInvite(state, t) {
		return nil, &NodeError{NodeDenied, "the user who created the join token may no longer create one; " + useNewToken}
	}
	return t, nil
}

// AdmitNode admits a node and marks the join token as used. It runs on a leader that is
// ready, so its state has every token. inCluster reports whether Raft's configuration has
// an id.
func (s *Local) AdmitNode(ctx context.Context, tokenID string, secret token.Secret, m peer.Node, inCluster func(id string) bool) error {
	err := s.admit(ctx, tokenID, secret, m, inCluster)
	s.auditRefusal(ctx, m, err)
	return err
}

func (s *Local) admit(ctx context.Context, tokenID string, secret token.Secret, m peer.Node, inCluster func(id string) bool) error {
	state := s.state.Current()
	t, err := s.joinToken(state, tokenID, secret)
	if err != nil {
		return err
	}
	if err := checkMember(m); err != nil {
		return err
	}
	// A copied data directory has the same node id as the original. If both voted,
	// acknowledged changes could be lost.
	if inCluster(m.ID) && t.UsedBy != m.ID {
		return idTaken()
	}
	command := &fsm.AdmitMember{TokenID: tokenID, Now: s.now().UnixMilli(), Member: fsm.Member(m)}
	if holder, taken := state.MemberByName(m.Name); taken && holder.ID != m.ID && !inCluster(holder.ID) {
		command.Replaces = holder.ID
	}
	return s.proposeMember(ctx, command, m)
}

// auditRefusal records that a node had no valid join token.
func (s *Service) auditRefusal(ctx context.Context, m peer.Node, err error) {
	if refused, ok := errors.AsType[*NodeError](err); ok && refused.Kind == NodeDenied {
		s.core.AuditWrongJoinToken(ctx, m.Name)
	}
}

// AdmitSeededNode admits a node that has proven to a member that it knows the join
// secret. inCluster, and where it runs, are as for AdmitNode.
func (s *Local) AdmitSeededNode(ctx context.Context, m peer.Node, inCluster func(id string) bool) error {
	if err := s.CheckSeededNode(ctx, m); err != nil {
		return err
	}
	state := s.state.Current()
	command := &fsm.AdmitSeededMember{Member: fsm.Member(m), Now: s.tenureTime()}
	if holder, taken := state.MemberByName(m.Name); taken && holder.ID != m.ID && !inCluster(holder.ID) {
		command.Replaces = holder.ID
	}
	return s.proposeMember(ctx, command, m)
}

// CheckSeededNode reports why AdmitSeededNode would refuse the node, except for its name,
// and changes nothing.
func (s *Local) CheckSeededNode(ctx context.Context, m peer.Node) error {
	state := s.state.Current()
	if state.Cluster() == nil {
		return peer.ErrNoLeader // the cluster is still being bootstrapped
	}
	if state.Removed(m.ID) {
		return nodeRemoved()
	}
	if known, ok := state.Member(m.ID); ok && known.Key != "" && known.Key != m.Key {
		return idTaken()
	}
	if err := checkMember(m); err != nil {
		return err
	}
	return s.core.CheckLevel(ctx, &fsm.AdmitSeededMember{Member: fsm.Member(m)})
}

func (s *Local) proposeMember(ctx context.Context, c fsm.Command, m peer.Node) error {
	code, _, err := s.asNode.Propose(ctx, c)
	if err != nil {
		return err
	}
	switch code {
	case fsm.OK:
		return nil
	case fsm.NameTaken:
		return nameTaken(m.Name)
	case fsm.Exists:
		return idTaken()
	case fsm.TokenUsed:
		return tokenUsed()
	case fsm.NotFound:
		if _, update := c.(*fsm.UpdateMember); update {
			return &NodeError{NodeUnknown, "the cluster has no record of this node; start the node with an empty path.data to join it (by a join token, or by discovery.seed_hosts and the join secret)"}
		}
		fallthrough // the join token was dropped a moment ago
	case fsm.TokenExpired:
		return tokenExpired()
	case fsm.Removed:
		return nodeRemoved()
	default:
		return fmt.Errorf("unexpected outcome %q", code)
	}
}

const useNewToken = "create a new one with `jeton node join-token` and pass it to --join"

func nodeRemoved() error {
	return &NodeError{NodeDenied, "this node was removed from the cluster; start it with an empty path.data to join again"}
}

func tokenUsed() error {
	return &NodeError{NodeDenied, "another node has already used the join token, and each node needs its own; " + useNewToken}
}

func tokenExpired() error {
	return &NodeError{NodeDenied, "the join token has expired; " + useNewToken}
}

func idTaken() error {
	return &NodeError{NodeConflict, "the cluster already has a node with this id; start this one with an empty path.data, never with a copy of another node's"}
}

// nameTaken never suggests a removal, because the holder may be running. Package cluster reports an
// unreachable holder.
func nameTaken(name string) error {
	return &NodeError{NodeConflict, "another node of the cluster is named [" + name + "]; set a different node.name"}
}

// maxNodeName is in bytes.
const maxNodeName = 255

// checkMember validates the name and addresses that a node reports.
func checkMember(m peer.Node) error {
	invalid := func(what string, err error) error {
		return &NodeError{NodeInvalid, "the node's " + what + " is not valid: " + err.Error()}
	}
	if m.ID == "" || len(m.ID) > 64 {
		return invalid("id", errors.New("it must have 1 to 64 characters; start it with an empty path.data"))
	}
	if m.Name == "" || len(m.Name) > maxNodeName {
		return invalid("name", errors.New("it must have 1 to 255 bytes; set a different node.name"))
	}
	for _, r := range m.Name {
		if r == utf8.RuneError || !unicode.IsGraphic(r) || unicode.IsSpace(r) {
			return invalid("name", errors.New("it must have visible characters only; set a different node.name"))
		}
	}
	for _, address := range []string{m.TransportAddress, m.HTTPAddress} {
		if host, port, err := net.SplitHostPort(address); err != nil || host == "" || port == "" || len(address) > 300 {
			return invalid("address", errors.New("it must be host:port; correct transport.publish_host or http.publish_host"))
		}
	}
	return nil
}
