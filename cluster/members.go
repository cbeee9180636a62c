package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"slices"
	"sync"

	"github.com/hashicorp/raft"

	"jeton/client/sleep"
	"jeton/cluster/peer"
)

// Members returns the servers of the latest configuration that this node knows, by their
// ids.
func (c *Cluster) Members() []peer.Member {
	leader := c.leaderID()
	servers := c.configuration()
	members := make([]peer.Member, len(servers))
	for i, s := range servers {
		members[i] = peer.Member{Node: peer.Node{ID: string(s.ID)}, Voter: s.Suffrage == raft.Voter, Leader: string(s.ID) == leader}
	}
	return members
}

// suffrage returns that of the server, or -1 if it is not in the configuration.
func (c *Cluster) suffrage(id string) raft.ServerSuffrage {
	for _, s := range c.configuration() {
		if string(s.ID) == id {
			return s.Suffrage
		}
	}
	return -1
}

func (c *Cluster) inCluster(id string) bool { return c.suffrage(id) >= 0 }

// otherVoters returns the other voters of the latest configuration that this node knows.
// A new node without a log takes the nodes of its address book.
func (c *Cluster) otherVoters() []string {
	var ids []string
	for _, m := range c.Members() {
		if m.Voter {
			ids = append(ids, m.ID)
		}
	}
	if len(ids) == 0 {
		ids = c.book.IDs()
	}
	return slices.DeleteFunc(ids, func(id string) bool { return id == c.cfg.Self.ID })
}

// requireMember is the leader's check that a member is asking. A node that was retired
// gets a definite no. One that this leader does not know may be newer than its
// configuration, or the leader may have been replaced.
func (c *Cluster) requireMember(id string) error {
	if c.inCluster(id) {
		return nil
	}
	if c.cfg.Registry.Removed(id) {
		return peer.ErrNotMember
	}
	return peer.ErrNotLeader
}

// gone reports whether the id was retired and is out of the configuration. Until then,
// while its removal waits for leases, the node's vote may be needed.
func (c *Cluster) gone(id string) bool { return c.cfg.Registry.Removed(id) && !c.inCluster(id) }

// unlessRemoved refuses every question of a node that is gone. Its certificate is still
// accepted, so that it can learn of its removal.
func (c *Cluster) unlessRemoved(handlers map[string]peer.Handler) map[string]peer.Handler {
	guarded := map[string]peer.Handler{}
	for name, h := range handlers {
		guarded[name] = func(ctx context.Context, from string, body []byte) (any, error) {
			c.admission.unreachable.heard(from)
			c.admission.connected.Store(from, true)
			c.admission.unheard.Delete(from)
			if c.gone(from) {
				return nil, peer.ErrNotMember
			}
			return h(ctx, from, body)
		}
	}
	return guarded
}

// Remove removes a server from the cluster for good: its id is retired. Errors: *Refusal,
// ErrNoLeader, ErrOutcomeUnknown.
func (c *Cluster) Remove(ctx context.Context, id string) error {
	if id != c.cfg.Self.ID {
		return c.askToRemove(ctx, id)
	}
	// A removed node never hears from a leader again, so it stops retrying once it learns of its removal.
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(c.ownRemoval.known, cancel)()
	err := c.askToRemove(ctx, id)
	// The leader closes its connections with a removed node, perhaps before its answer
	// has arrived.
	for errors.Is(err, peer.ErrOutcomeUnknown) && ctx.Err() == nil && c.ctx.Err() == nil {
		if confirmed, _ := c.ownRemoval.ask(c.otherVoters()); confirmed {
			return nil
		}
		sleep.For(ctx, c.timing.Tick)
	}
	if c.ownRemoval.known.Err() != nil && errors.Is(err, peer.ErrOutcomeUnknown) {
		return nil
	}
	return err
}

func (c *Cluster) askToRemove(ctx context.Context, id string) error {
	return c.onLeader(ctx, func(ctx context.Context, leader string) error {
		return c.askLeader(ctx, leader, rpcRemove, id, c.membership.remove)
	})
}

// onLeader calls try until a leader has answered. Repeating it after an unknown outcome
// is safe, because the result is the same.
func (c *Cluster) onLeader(ctx context.Context, try func(ctx context.Context, leader string) error) error {
	ctx, cancel := c.whileOpen(ctx)
	defer cancel()
	unknown := false
	err := c.retry(ctx, func(leader string) error {
		ctx, cancel := c.whileLeader(ctx, leader, c.attempt(rpcRevoke))
		defer cancel()
		err := try(ctx, leader)
		unknown = unknown || mayBeDone(err)
		return err
	})
	if err != nil && unknown {
		return peer.ErrOutcomeUnknown
	}
	return err
}

// askLeader has the leader, which may be this node, do something with a server's id.
func (c *Cluster) askLeader(ctx context.Context, leader, rpc, id string, here func(context.Context, string) error) error {
	if leader == c.cfg.Self.ID {
		return here(ctx, id)
	}
	body, err := json.Marshal(id)
	if err != nil {
		return err
	}
	return c.wire.call(ctx, leader, rpc, body, &struct{}{})
}

// idHandler answers askLeader.
func (c *Cluster) idHandler(do func(context.Context, string) error) peer.Handler {
	return func(ctx context.Context, from string, body []byte) (any, error) {
		if err := c.requireMember(from); err != nil {
			return nil, err
		}
		id, err := peer.Decode[string](body)
		if err != nil {
			return nil, err
		}
		return struct{}{}, do(ctx, id)
	}
}

// answering returns how many of the nodes answer now.
func (c *Cluster) answering(ctx context.Context, ids []string) int {
	return len(askEach(slices.Values(ids), func(id string) (Status, bool) {
		if id == c.cfg.Self.ID {
			return Status{}, true
		}
		s, err := c.statusOf(ctx, id)
		return s, err == nil
	}))
}

// askEach calls ask for all nodes concurrently. It returns the responses for which ask has reported true, by id.
func askEach[T any](ids iter.Seq[string], ask func(id string) (T, bool)) map[string]T {
	var (
		mu        sync.Mutex
		asking    sync.WaitGroup
		responses = map[string]T{}
	)
	for id := range ids {
		asking.Go(func() {
			if response, ok := ask(id); ok {
				mu.Lock()
				defer mu.Unlock()
				responses[id] = response
			}
		})
	}
	asking.Wait()
	return responses
}

// appendError sorts Raft's errors for a change of the log. The three listed ones are
// returned before anything is appended, so nothing happened. After any other, such as
// lost leadership or a log that cannot be written, the entry may be in some log.
func appendError(err error) error {
	switch {
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrEnqueueTimeout), errors.Is(err, raft.ErrLeadershipTransferInProgress):
		return peer.ErrNotLeader
	default:
		return fmt.Errorf("%w: %v", peer.ErrOutcomeUnknown, err)
	}
}
