package node

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"slices"
	"time"

	"jeton/cluster/formation"
	"jeton/cluster/peer"
	"jeton/internal/integrity"
	"jeton/internal/system/localfile"
	"jeton/internal/system/machine"
)

const (
	joinRetryMin = 200 * time.Millisecond
	joinRetryMax = 5 * time.Second
	// joinPatience is how long a new node retries if the leader cannot connect to it: its
	// DNS name may not be published yet.
	joinPatience = 15 * time.Second
)

// joinIdentity returns this node as a join request describes it, its private key and its
// certificate request.
func (n *Node) joinIdentity() (self peer.Node, key, csr []byte, err error) {
	if csr, err = n.certs.request(); err != nil {
		return self, nil, nil, err
	}
	if key, err = os.ReadFile(n.id.path(keyFile)); err != nil {
		return self, nil, nil, err
	}
	self = n.adapter.self
	self.Key, err = peer.RequestedKey(csr)
	return self, key, csr, err
}

// join sends join requests until the cluster answers. The token stays on disk until
// then, so that a node that was killed resumes by itself.
func (n *Node) join(ctx context.Context, peers net.Listener) error {
	// If there is a log, the cluster has answered already. It must not be asked again:
	// it may need this node's vote to have a leader.
	if _, err := os.Stat(n.id.path(raftLog)); err == nil {
		return n.finishJoin(peers)
	}
	t, err := n.joinToken()
	if err != nil {
		return err
	}
	self, key, csr, err := n.joinIdentity()
	if err != nil {
		return err
	}
	stop, err := peer.AnswerCallBacks(peers, key, n.log)
	if err != nil {
		return err
	}
	joined, err := n.requestJoin(ctx, t, self, csr)
	if err := errors.Join(err, stop()); err != nil {
		return err
	}
	return n.saveJoined(joined, peers)
}

func (n *Node) requestJoin(ctx context.Context, t peer.JoinToken, self peer.Node, csr []byte) (peer.Joined, error) {
	began, wait := time.Now(), joinRetryMin
	for {
		joined, err := peer.RequestJoinWith(ctx, n.dns.DialContext, t, self, n.state.Level(), csr)
		if err == nil {
			return joined, nil
		}
		var refusal *peer.Refusal
		var notYet *peer.NotYet
		if errors.As(err, &refusal) || errors.As(err, &notYet) && time.Since(began) > joinPatience {
			return joined, fmt.Errorf("the cluster refused this node: %w", err)
		}
		n.log.Warn("cannot join the cluster yet; trying again", "in", wait.String(), "error", err)
		if wait == joinRetryMin && errors.Is(err, machine.ECONNREFUSED) && onlyForThisMachine(t) {
			n.log.Warn("the join token works only on the cluster's own machine; to join from a different machine, " +
				"start the cluster's nodes with an address such as -E network.host=_site_, and create another token")
		}
		select {
		case <-time.After(wait):
			wait = min(2*wait, joinRetryMax)
		case <-ctx.Done():
			return joined, fmt.Errorf("this node has not joined yet: %w", err)
		}
	}
}

// joinToken returns the given token, else the one that an earlier start saved.
func (n *Node) joinToken() (peer.JoinToken, error) {
	text := n.opts.JoinToken
	if text == "" {
		kept, err := os.ReadFile(n.id.path(joinFile))
		if err != nil {
			return peer.JoinToken{}, fmt.Errorf("this node has begun to join a cluster, and its join token cannot be read (%w): start it with --join TOKEN", err)
		}
		text = string(kept)
	}
	t, err := peer.ParseJoinToken(text)
	if err != nil {
		return peer.JoinToken{}, err
	}
	if err := localfile.Write(n.id.path(joinFile), []byte(text)); err != nil {
		return t, err
	}
	return t, n.id.setPhase(phaseJoining)
}

// saveJoined saves the cluster's answer. The log must exist before the node becomes a
// member: a member without a log is treated as one that has lost it.
func (n *Node) saveJoined(joined peer.Joined, peers net.Listener) error {
	if err := n.id.checkOwnDirectory(); err != nil {
		return err
	}
	if err := n.certs.keep(joined.Certificate); err != nil {
		return err
	}
	dir := n.id.path(raftDir)
	if err := localfile.MkdirPrivate(dir); err != nil {
		return err
	}
	if err := peer.KeepJoined(dir, joined); err != nil {
		return err
	}
	return n.becomeMember(peers)
}

// finishJoin resumes a start that was killed after the cluster's answer was saved and
// before the node became a member.
func (n *Node) finishJoin(peers net.Listener) error {
	if err := n.certs.load(); err != nil {
		return err
	}
	return n.becomeMember(peers)
}

func (n *Node) becomeMember(peers net.Listener) error {
	if err := n.open(peers, false); err != nil {
		return err
	}
	if err := n.id.setPhase(phaseMember); err != nil {
		return err
	}
	n.log.Info("this node has joined " + n.clusterOnDisk())
	if n.opts.Password != "" {
		n.log.Info("ELASTIC_PASSWORD has no effect: the user elastic already has a password in this cluster")
	}
	return errors.Join(n.id.drop(joinFile), n.id.drop(ballotFile))
}

// joinSecret derives the key from the join secret; nil without a secret. A member without
// one works, but does not admit nodes by secret.
func (n *Node) joinSecret() (*peer.JoinSecret, error) {
	s := n.opts.Settings
	if !s.HasJoinSecret() {
		return nil, nil
	}
	text, err := s.ReadJoinSecret()
	if err != nil && n.id.Phase == phaseMember {
		n.log.Error("cannot use the join secret; this node runs, but does not admit new nodes by the secret", "error", err)
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return peer.NewJoinSecret(text.Reveal(), s.ClusterName)
}

// form finds the cluster through discovery.seed_hosts, or bootstraps it with the others.
func (n *Node) form(ctx context.Context, peers net.Listener) error {
	if _, err := os.Stat(n.id.path(raftLog)); err == nil {
		return n.finishJoin(peers)
	}
	ballot, err := n.readBallot()
	if err != nil {
		return err
	}
	// The id must be on disk before other nodes see it: votes are cast under it.
	if err := n.id.setPhase(n.id.Phase); err != nil {
		return err
	}
	self, key, csr, err := n.joinIdentity()
	if err != nil {
		return err
	}
	joined, err := formation.Run(ctx, formation.Config{
		Self:     self,
		List:     n.opts.Settings.InitialMasterNodes,
		Hosts:    n.opts.Settings.SeedHosts,
		Secret:   n.secret,
		Key:      key,
		CSR:      csr,
		Level:    n.state.Level(),
		Listener: peers,
		Dial:     n.dns.DialContext,
		Lookup:   n.dns.LookupHost,
		Ballot:   ballot,
		Keep:     n.keepBallot,
		Joining:  n.id.Phase == phaseJoining,
		Met:      func() error { return n.id.setPhase(phaseJoining) },
		Waiting:  func(why string) { n.adapter.waiting.Store(&why) },
		Logger:   n.log,

		WrongSecret:  n.core.AuditWrongSecret,
		MayBootstrap: n.mayBootstrap,
	})
	switch {
	case err != nil:
		return fmt.Errorf("this node has no cluster: %w", err)
	case joined == nil:
		n.log.Info("a majority of cluster.initial_master_nodes has chosen this node to create the cluster")
		return n.bootstrap(ctx, peers)
	default:
		return n.saveJoined(*joined, peers)
	}
}

func (n *Node) hasBallot() bool {
	_, err := os.Stat(n.id.path(ballotFile))
	return err == nil
}

func (n *Node) readBallot() (ballot formation.Ballot, err error) {
	ballot, err = integrity.ReadJSON[formation.Ballot](n.id.path(ballotFile))
	if errors.Is(err, fs.ErrNotExist) {
		return ballot, nil
	}
	if err != nil {
		return ballot, fmt.Errorf("%s cannot be read (%w): restore it, or start with an empty path.data", n.id.path(ballotFile), err)
	}
	return ballot, nil
}

func (n *Node) keepBallot(b formation.Ballot) error {
	return integrity.WriteJSON(n.id.path(ballotFile), b)
}

// LocalOnlyAddresses are the addresses in a join token that no other machine can connect to.
func LocalOnlyAddresses(joinToken string) []string {
	t, _ := peer.ParseJoinToken(joinToken)
	return slices.DeleteFunc(t.Addresses, func(a string) bool { return !localOnly(a) })
}

func onlyForThisMachine(t peer.JoinToken) bool {
	return !slices.ContainsFunc(t.Addresses, func(a string) bool { return !localOnly(a) })
}

// localOnly reports whether no other machine can connect to the host:port.
func localOnly(address string) bool {
	host, _, _ := net.SplitHostPort(address)
	a, err := netip.ParseAddr(host)
	if err != nil {
		return host == "localhost"
	}
	return a.IsLoopback() || a.IsUnspecified() || a.IsLinkLocalUnicast()
}
