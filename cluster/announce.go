package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"jeton/cluster/peer"
	"jeton/internal/system/logthrottle"
)

// announcer keeps this node's addresses known: it announces them to the other nodes until
// the registry holds them, and records what the others announce.
type announcer struct {
	c          *Cluster
	self       atomic.Pointer[peer.Node] // Config.Self with its present addresses
	unrecorded logthrottle.Throttle      // for the warning that the leader does not record them
	uncalled   atomic.Bool               // it was logged that the leader cannot call this node
}

// Self is this node with its present addresses.
func (c *Cluster) Self() peer.Node { return *c.announcer.self.Load() }

// announcement is what a node tells the others about itself.
type announcement struct {
	peer.Node
	Instance string `json:"instance"` // of this run
}

// announcedAnswer is the answer to an announcement.
type announcedAnswer struct {
	// RunsAt is the address of another instance of the node, which runs there; "": the
	// announcement was accepted.
	RunsAt     string `json:"runs_at,omitempty"`
	Uncallable bool   `json:"uncallable,omitempty"` // the leader hears the member, and cannot call it
}

// keepAddresses records what the registry knows, and announces this node's name and
// addresses until the registry holds them. A node without a leader announces them too,
// because it may have moved.
func (a *announcer) keepAddresses() {
	index := a.c.index() // before the nodes, which are then no older
	nodes := a.c.cfg.Registry.Nodes()
	if err := a.c.book.Sync(nodes, index, a.c.gone); err != nil {
		a.c.log.Warn("the address book could not be written", "error", err)
	}
	self := a.c.Self()
	listed, current := false, false
	for _, n := range nodes {
		listed = listed || n.ID == self.ID
		current = current || n == self
	}
	if current && a.c.leaderID() != "" {
		a.uncalled.Store(false)
		return
	}
	a.announce()
	// A bootstrapping node is listed by its first command.
	if listed && a.c.leaderID() == a.c.cfg.Self.ID {
		// The update forgets the address where another instance of this node may run.
		if err := a.c.copyGuard.check(a.c.addresses(self.ID)...); err != nil {
			a.c.cfg.Fatal(err)
			return
		}
		a.checkAnswer(a.update(a.c.ctx, a.c.Self()))
	}
}

// noticeMove checks whether this node's addresses have changed. If so, keepAddresses
// announces the new ones.
func (a *announcer) noticeMove() {
	if a.c.cfg.Moved == nil {
		return
	}
	a.c.sleepAbout(2 * a.c.timing.Heartbeat)
	before := a.c.Self()
	if self := a.c.cfg.Moved(before); self != before {
		a.c.log.Warn("the address of this node has changed; announcing it to the other nodes", "before", before.TransportAddress, "address", self.TransportAddress, "http", self.HTTPAddress)
		a.self.Store(&self)
	}
}

// announce sends this node's name and addresses to every node in the address book.
func (a *announcer) announce() {
	body, err := json.Marshal(a.c.copyGuard.announcement())
	if err != nil {
		return
	}
	var asking sync.WaitGroup
	for _, id := range a.c.book.IDs() {
		if id == a.c.cfg.Self.ID {
			continue
		}
		asking.Go(func() {
			ctx, cancel := context.WithTimeout(a.c.ctx, askLimit)
			defer cancel()
			var answer announcedAnswer
			err := a.c.wire.call(ctx, id, rpcAnnounce, body, &answer)
			if answer.RunsAt != "" {
				a.c.copyGuard.stopIfCopy(answer.RunsAt)
			}
			if answer.Uncallable {
				a.warnUncallable()
			}
			if id == a.c.leaderID() { // else any member could end all others
				a.checkAnswer(err)
			}
		})
	}
	asking.Wait()
}

// checkAnswer takes the leader's answer to an announcement. A node whose name belongs
// to another one must stop; any other error is retried.
func (a *announcer) checkAnswer(err error) {
	var refusal *peer.Refusal
	if errors.As(err, &refusal) {
		a.c.cfg.Fatal(refusal)
	}
	var notYet *peer.NotYet
	if errors.As(err, &notYet) && a.unrecorded.Due(logthrottle.Others) {
		a.c.log.Warn("the new address of this node was not recorded", "reason", err)
	}
}

// warnUncallable logs once that the leader cannot call this node.
func (a *announcer) warnUncallable() {
	if a.uncalled.CompareAndSwap(false, true) {
		a.c.log.Warn("the leader hears this node and cannot call it: check that other nodes can connect to this address, which transport.publish_host and transport.port set",
			"address", a.c.Self().TransportAddress)
	}
}

// answer records a member's name and addresses, which it sends itself or through
// another member. A wrong address does no harm, because the node there must prove the id.
func (a *announcer) answer(ctx context.Context, from string, body []byte) (any, error) {
	announced, err := peer.Decode[announcement](body)
	if err != nil {
		return nil, err
	}
	if at := a.c.copyGuard.runsElsewhere(ctx, announced); at != "" {
		return announcedAnswer{RunsAt: at}, nil
	}
	n := announced.Node
	r, leads := a.c.leading()
	if leads && from == n.ID {
		a.c.reachability.noteAnnounced(from)
	}
	if leads && a.movedOutOfReach(ctx, n) {
		return nil, peer.Unreachable("the leader", n)
	}
	if err := a.c.book.Learn(n); err != nil {
		a.c.log.Warn("the address book could not be written", "error", err)
	}
	if leads {
		o := a.c.ownOverview(r)
		return announcedAnswer{Uncallable: o != nil && o.Members[n.ID].Uncallable}, a.update(ctx, n)
	}
	// The member may not have the present address of the leader.
	if leader := a.c.leaderID(); from == n.ID && leader != "" && leader != a.c.cfg.Self.ID {
		ctx, cancel := context.WithTimeout(ctx, askLimit)
		defer cancel()
		var answer announcedAnswer
		err := a.c.wire.call(ctx, leader, rpcAnnounce, body, &answer)
		return answer, err
	}
	return announcedAnswer{}, nil
}

// movedOutOfReach reports whether the member announces a new address at which this leader
// cannot connect to it. The recorded address may still work.
func (a *announcer) movedOutOfReach(ctx context.Context, n peer.Node) bool {
	ctx, cancel := context.WithTimeout(ctx, askLimit/2) // the member waits for the answer
	defer cancel()
	moved := slices.ContainsFunc(a.c.cfg.Registry.Nodes(), func(known peer.Node) bool {
		return known.ID == n.ID && known.TransportAddress != n.TransportAddress
	})
	if !moved {
		return false
	}
	id, err := a.c.port.MemberAt(ctx, n.TransportAddress)
	return err != nil || id != n.ID
}

func (a *announcer) update(ctx context.Context, n peer.Node) error {
	if !a.c.inCluster(n.ID) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, askLimit)
	defer cancel()
	err := a.c.cfg.Registry.Update(ctx, n)
	// A member that is being removed has no record. It learns of its removal only
	// afterwards, because its vote may be needed until then.
	if a.c.cfg.Registry.Removed(n.ID) {
		return nil
	}
	return err
}
