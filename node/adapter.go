package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"jeton/auth"
	"jeton/cluster"
	"jeton/cluster/clocks"
	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/internal/capacity"
	"jeton/model/clustersettings"
	"jeton/model/token"
	"jeton/ops"
	"jeton/protect"
)

// adapter connects auth and ops with cluster: each sees the other through its own
// interfaces, and all use the types of cluster/peer. Until the cluster is open, calls return
// auth.ErrNoLeader.
type adapter struct {
	self        peer.Node
	state       *fsm.Machine
	core        *auth.Core // set before the cluster is opened, as are protect and ops
	protect     *protect.Local
	ops         *ops.Local
	certs       *certificates
	clock       *clocks.Clock
	diskSpace   func() capacity.DiskReading
	cluster     atomic.Pointer[cluster.Cluster]
	names       sync.Map                            // id → peer.Node, the latest that the state knew
	leaving     atomic.Bool                         // this node asked to be removed
	waiting     atomic.Pointer[string]              // what the node waits for while it has no cluster
	others      atomic.Pointer[[]string]            // members of other clusters at discovery.seed_hosts, as text
	holders     atomic.Pointer[[]prometheus.Metric] // the second holders, as of the last upkeep
	expiring    atomic.Pointer[expiringTokens]      // as of the last upkeep
	unrenewed   atomic.Pointer[[]fsm.TokenKey]      // as of the last upkeep
	unprotected atomic.Pointer[unprotectedServices] // likewise
	opened      chan struct{}                       // closed once the cluster is open
	closing     <-chan struct{}                     // closed when the node stops
}

var (
	_ auth.Log         = (*adapter)(nil)
	_ ops.Peers        = (*adapter)(nil)
	_ cluster.Machine  = (*fsm.Machine)(nil)
	_ cluster.Registry = registry{}
)

// Commit implements auth.Log.
func (a *adapter) Commit(ctx context.Context, term uint64, entry []byte) error {
	return a.whenOpen(ctx, func(c *cluster.Cluster) error { return c.Commit(ctx, term, entry) })
}

// Revoke implements auth.Log.
func (a *adapter) Revoke(ctx context.Context, term uint64, entry []byte) (confirmation peer.Confirmation, err error) {
	err = a.whenOpen(ctx, func(c *cluster.Cluster) (err error) {
		confirmation, err = c.Revoke(ctx, term, entry)
		return err
	})
	return confirmation, err
}

var _ auth.BatchLog = (*adapter)(nil)

// RevokeAll implements auth.BatchLog.
func (a *adapter) RevokeAll(ctx context.Context, entries [][]byte) (confirmation peer.Confirmation, err error) {
	err = a.whenOpen(ctx, func(c *cluster.Cluster) (err error) {
		confirmation, err = c.RevokeAll(ctx, entries)
		return err
	})
	return confirmation, err
}

// ReadIndex implements auth.Log.
func (a *adapter) ReadIndex(ctx context.Context) (index uint64, err error) {
	err = a.whenOpen(ctx, func(c *cluster.Cluster) (err error) {
		index, err = c.ReadIndex(ctx)
		return err
	})
	return index, err
}

// Permit implements auth.Log.
func (a *adapter) Permit() peer.ReadPermit {
	if c := a.cluster.Load(); c != nil && a.clock.WhyBehind() == "" {
		return c.Permit()
	}
	return peer.ReadPermit{}
}

// Remove implements ops.Peers.
func (a *adapter) Remove(ctx context.Context, id string) error {
	return a.do(func(c *cluster.Cluster) error { return c.Remove(ctx, id) })
}

// Leave implements ops.Peers.
func (a *adapter) Leave(ctx context.Context) error {
	a.leaving.Store(true) // before this node can learn of its removal
	err := a.Remove(ctx, a.self.ID)
	if err != nil && !errors.Is(err, auth.ErrOutcomeUnknown) {
		a.leaving.Store(false)
	}
	return err
}

// SetVoting implements ops.Peers.
func (a *adapter) SetVoting(ctx context.Context, id string, vote bool) error {
	return a.do(func(c *cluster.Cluster) error { return c.SetVoting(ctx, id, vote) })
}

// Overview implements ops.Peers.
func (a *adapter) Overview() (peer.Overview, bool) {
	c := a.cluster.Load()
	if c == nil {
		return peer.Overview{}, false
	}
	o, ok := c.Overview()
	if others := a.others.Load(); others != nil {
		o.OtherClusters = *others
	}
	return o, ok
}

// TransferLeadership implements ops.Peers.
func (a *adapter) TransferLeadership(ctx context.Context, id string) error {
	return a.do(func(c *cluster.Cluster) error { return c.TransferLeadership(ctx, id) })
}

// whenOpen waits until the cluster is open, and then calls f. A node that has just
// started opens it within a moment. If the node waits for other nodes to form a
// cluster, or if its clock is far behind, whenOpen returns an error at once.
func (a *adapter) whenOpen(ctx context.Context, f func(*cluster.Cluster) error) error {
	if a.cluster.Load() == nil && a.waiting.Load() == nil {
		select {
		case <-a.opened:
		case <-a.closing:
		case <-ctx.Done():
		}
	}
	if why := a.clock.WhyBehind(); why != "" {
		return &auth.NotReadyError{Reason: why + "; nothing was changed; use another node"}
	}
	return a.do(f)
}

func (a *adapter) do(f func(*cluster.Cluster) error) error {
	c := a.cluster.Load()
	if c == nil {
		if why := a.waiting.Load(); why != nil {
			return &auth.NotReadyError{Reason: *why}
		}
		return auth.ErrNoLeader
	}
	if stalled := c.DiskStalled(); stalled > 0 {
		reason := fmt.Sprintf("the disk of this node has completed no write for %s; nothing was changed; use another node", stalled.Round(time.Second))
		if disk := a.diskSpace(); disk.Warning(a.self.Name).Exists() {
			reason += "; " + disk.Name() + " is probably full: see docs/operate/disk.md#a-full-disk"
		}
		return &auth.NotReadyError{Reason: reason}
	}
	return f(c)
}

// withdraw makes a node answer nothing from its state, and give the reason.
func (a *adapter) withdraw(reason string) {
	a.waiting.Store(&reason)
	a.cluster.Store(nil)
}

// Self implements ops.Peers.
func (a *adapter) Self() peer.Member {
	for _, m := range a.Members() {
		if m.ID == a.self.ID {
			return m
		}
	}
	return peer.Member{Node: a.own()}
}

// own is this node with its current addresses.
func (a *adapter) own() peer.Node {
	if c := a.cluster.Load(); c != nil {
		return c.Self()
	}
	return a.self
}

// Members implements ops.Peers: Raft's servers, with the names and
// addresses that the state knows.
func (a *adapter) Members() []peer.Member {
	c := a.cluster.Load()
	if c == nil {
		return nil
	}
	members := c.Members()
	for i := range members {
		members[i].Node = a.node(members[i].ID)
	}
	return members
}

func (a *adapter) node(id string) peer.Node {
	if id == a.self.ID {
		return a.own()
	}
	if m, ok := a.state.Current().Member(id); ok {
		return peer.Node(*m)
	}
	// A removal is under way: the state no longer has the name.
	if n, ok := a.names.Load(id); ok {
		return n.(peer.Node)
	}
	return peer.Node{ID: id, Name: id}
}

// Ask implements ops.Peers.
func (a *adapter) Ask(ctx context.Context, topic string, body []byte) []peer.Answer {
	c := a.cluster.Load()
	if c == nil {
		return nil
	}
	answers := c.Ask(ctx, topic, body)
	for i := range answers {
		answers[i].Node = a.node(answers[i].ID)
	}
	return answers
}

// EncodeJoinToken implements ops.Peers.
func (a *adapter) EncodeJoinToken(id string, secret token.Secret) (string, error) {
	// The CA is never nil here: the token's own entry was applied before.
	state := a.state.Current()
	t := peer.JoinToken{ID: id, Secret: secret.Reveal()}
	var err error
	if t.CA, err = peer.FingerprintPEM([]byte(state.CA().Certificate)); err != nil {
		return "", err
	}
	if next := state.CARotation().Next; next != nil {
		if t.NextCA, err = peer.FingerprintPEM([]byte(next.Certificate)); err != nil {
			return "", err
		}
	}
	for m := range state.Members() {
		if m.Key != "" {
			t.Keys = append(t.Keys, m.Key)
		}
	}
	t.Addresses = []string{a.own().TransportAddress}
	for _, m := range a.Members() {
		if m.TransportAddress != "" && !slices.Contains(t.Addresses, m.TransportAddress) {
			t.Addresses = append(t.Addresses, m.TransportAddress)
		}
	}
	return t.Encode(), nil
}

// withCaller adds the node that called over the cluster port, for the audit log.
func withCaller(ctx context.Context) context.Context {
	caller, ok := peer.CallerOf(ctx)
	if !ok {
		return ctx
	}
	return auth.WithRequest(ctx, &auth.Request{Member: caller.ID, Address: caller.Address})
}

// proposing records an entry that another member forwarded to this one in the audit log.
func (a *adapter) proposing(ctx context.Context, entry []byte) (end func(error)) {
	return a.core.AuditProposal(withCaller(ctx), entry)
}

// registry is the adapter as the cluster sees it.
type registry struct{ *adapter }

// Nodes implements cluster.Registry.
func (r registry) Nodes() []peer.Node {
	var nodes []peer.Node
	for m := range r.state.Current().Members() {
		nodes = append(nodes, peer.Node(*m))
		r.names.Store(m.ID, peer.Node(*m))
	}
	return nodes
}

// Removed implements cluster.Registry.
func (r registry) Removed(id string) bool { return r.state.Current().Removed(id) }

// RemovedNodes implements cluster.Registry.
func (r registry) RemovedNodes() []string { return r.state.Current().RemovedMembers() }

// CheckToken implements cluster.Registry.
func (r registry) CheckToken(ctx context.Context, req peer.JoinRequest) error {
	return r.ops.CheckJoinToken(withCaller(ctx), req.TokenID, token.SecretFrom(req.Secret), req.Node)
}

// Admit implements cluster.Registry.
func (r registry) Admit(ctx context.Context, req peer.JoinRequest, inCluster func(string) bool) error {
	return r.ops.AdmitNode(withCaller(ctx), req.TokenID, token.SecretFrom(req.Secret), req.Node, inCluster)
}

// AdmitSeeded implements cluster.Registry.
func (r registry) AdmitSeeded(ctx context.Context, n peer.Node, inCluster func(string) bool) error {
	return seededError(r.ops.AdmitSeededNode(withCaller(ctx), n, inCluster))
}

// Admissible implements cluster.Registry.
func (r registry) Admissible(ctx context.Context, n peer.Node) error {
	return seededError(r.ops.CheckSeededNode(ctx, n))
}

func seededError(err error) error {
	if errors.Is(err, auth.ErrUpgradeFirst) {
		return &peer.NotYet{Reason: err.Error()}
	}
	return err
}

// Update implements cluster.Registry.
func (r registry) Update(ctx context.Context, n peer.Node) error {
	return r.ops.UpdateNode(withCaller(ctx), n)
}

// Retire implements cluster.Registry.
func (r registry) Retire(ctx context.Context, term uint64, id string) error {
	return r.ops.RetireNode(withCaller(ctx), term, id)
}

// Replica implements cluster.Registry.
func (r registry) Replica(id string) bool { return r.state.Current().Replica(id) }

// SetVoting implements cluster.Registry.
func (r registry) SetVoting(ctx context.Context, term uint64, id string, vote bool) error {
	err := r.ops.RecordVoting(withCaller(ctx), term, id, vote)
	if errors.Is(err, auth.ErrUpgradeFirst) {
		return &peer.Refusal{Reason: err.Error()} // a retry would not help
	}
	return err
}

// Autopilot implements cluster.Registry.
func (r registry) Autopilot() cluster.Autopilot {
	a := clustersettings.AutopilotOf(r.state.Current())
	return cluster.Autopilot{
		CleanupDeadServers:   a.CleanupDeadServers,
		DeadServerThreshold:  a.DeadServerThreshold,
		MinQuorum:            uint(a.MinQuorum),
		LastContactThreshold: a.LastContactThreshold,
		MaxTrailingLogs:      a.MaxTrailingLogs,
		ServerStabilization:  a.ServerStabilization,
		ReplaceSlowLeader:    a.ReplaceSlowLeader,
	}
}

// Freshness implements cluster.Registry.
func (r registry) Freshness() cluster.Freshness {
	s := clustersettings.AuthOf(r.state.Current())
	f := cluster.Freshness{Previous: s.Outstanding, Version: s.Version}
	if s.Consistency != clustersettings.Quorum {
		f.Lease = s.Lease
	}
	if s.Consistency == clustersettings.Available {
		f.Stale = s.MaxAge
	}
	return f
}

// Level implements cluster.Registry.
func (r registry) Level() int { return r.state.Current().Level() }

// Raise implements cluster.Registry.
func (r registry) Raise(ctx context.Context, level int, members []string) error {
	return r.ops.RaiseLevel(ctx, level, members)
}

// Settle implements cluster.Registry.
func (r registry) Settle(ctx context.Context, version uint64) error {
	return r.ops.SettleSettings(ctx, version)
}

// Sign implements cluster.Registry.
func (r registry) Sign(csr []byte, id string) (peer.Certificate, error) {
	state := r.state.Current()
	ca := state.CA()
	if ca == nil {
		return peer.Certificate{}, errors.New("this node does not know the cluster's CA yet")
	}
	key, err := peer.RequestedKey(csr)
	if err != nil {
		return peer.Certificate{}, err
	}
	if m, ok := state.Member(id); ok && m.Key != "" && m.Key != key {
		return peer.Certificate{}, errors.New("the request has a different key than the one with which the node joined")
	}
	issued, err := peer.CA{Certificate: []byte(ca.Certificate), Key: []byte(ca.Key.Reveal())}.SignAt(csr, id, r.certs.now())
	issued.CA, issued.Version = trustedBy(state), state.CARotation().Version
	return issued, err
}
