package cluster

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"jeton/cluster/peer"
)

// registry is a small Registry over the node's machine. A join token's secret is secretOf its
// name.
type registry struct {
	machine *machine
	ca      peer.CA
	cluster atomic.Pointer[Cluster] // nil until it is open
	signs   atomic.Int32            // certificates issued here

	autopilot    atomic.Pointer[Autopilot] // nil: the defaults
	inadmissible atomic.Pointer[error]     // what Admissible says to everybody
}

func secretOf(token string) string { return "the secret of " + token }

func (r *registry) Nodes() []peer.Node {
	return r.machine.nodes()
}

func (r *registry) Removed(id string) bool { return r.machine.retired(id) }
func (r *registry) RemovedNodes() []string { return r.machine.allRetired() }

func (r *registry) CheckToken(_ context.Context, req peer.JoinRequest) error {
	if req.Secret != secretOf(req.TokenID) {
		return &peer.Refusal{Reason: "unknown join token"}
	}
	return nil
}

func (r *registry) Admit(ctx context.Context, req peer.JoinRequest, _ func(string) bool) error {
	return r.commit(ctx, peer.AnyTerm, command{Op: opAdmit, Node: req.Node, Token: req.TokenID})
}

func (r *registry) Admissible(context.Context, peer.Node) error {
	if why := r.inadmissible.Load(); why != nil {
		return *why
	}
	return nil
}

func (r *registry) AdmitSeeded(ctx context.Context, n peer.Node, inCluster func(string) bool) error {
	for _, other := range r.Nodes() {
		if other.Name == n.Name && other.ID != n.ID && inCluster(other.ID) {
			return &peer.Refusal{Reason: "the name is taken"}
		}
	}
	return r.commit(ctx, peer.AnyTerm, command{Op: opAdmit, Node: n, Token: "seeded " + n.ID})
}

func (r *registry) Sign(csr []byte, id string) (peer.Certificate, error) {
	r.signs.Add(1)
	return r.ca.Sign(csr, id)
}

func (r *registry) Update(ctx context.Context, n peer.Node) error {
	if slices.Contains(r.Nodes(), n) {
		return nil
	}
	return r.commit(ctx, peer.AnyTerm, command{Op: opUpdate, Node: n})
}

func (r *registry) Retire(ctx context.Context, term uint64, id string) error {
	cluster := r.cluster.Load()
	if cluster == nil {
		return peer.ErrNoLeader
	}
	_, err := cluster.Revoke(ctx, term, command{ID: opRetire + " " + peer.NewID(), Op: opRetire, Node: peer.Node{ID: id}}.entry())
	return err
}

func (r *registry) Replica(id string) bool { return r.machine.replica(id) }

func (r *registry) SetVoting(ctx context.Context, term uint64, id string, vote bool) error {
	op := opDemote
	if vote {
		op = opPromote
	}
	return r.commit(ctx, term, command{Op: op, Node: peer.Node{ID: id}})
}

func (r *registry) Autopilot() Autopilot {
	if a := r.autopilot.Load(); a != nil {
		return *a
	}
	return autopilotDefaults
}

// autopilotDefaults are the default settings.
var autopilotDefaults = Autopilot{
	ReplaceSlowLeader:   true,
	DeadServerThreshold: 24 * time.Hour, LastContactThreshold: 10 * time.Second, MaxTrailingLogs: 1000, MinQuorum: 3, ServerStabilization: 10 * time.Second,
}

func (r *registry) Freshness() Freshness { return r.machine.freshness() }

func (r *registry) Level() int { return r.machine.level() }

func (r *registry) Raise(ctx context.Context, level int, _ []string) error {
	return r.commit(ctx, peer.AnyTerm, command{Op: opRaise, Level: level})
}

func (r *registry) Settle(ctx context.Context, version uint64) error {
	return r.commit(ctx, peer.AnyTerm, command{Op: opSettle, Fresh: Freshness{Version: version}})
}

func (r *registry) commit(ctx context.Context, term uint64, c command) error {
	cluster := r.cluster.Load()
	if cluster == nil {
		return peer.ErrNoLeader
	}
	c.ID = c.Op + " " + peer.NewID()
	if err := cluster.Commit(ctx, term, c.entry()); err != nil {
		return err
	}
	if refusal := r.machine.outcome(c.ID); refusal != "" {
		return &peer.Refusal{Reason: refusal}
	}
	return nil
}
