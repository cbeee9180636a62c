package cluster

import (
	"context"
	"crypto/x509"
	"errors"
	"sync"
	"sync/atomic"

	"jeton/client/sleep"
	"jeton/cluster/peer"
)

// ownRemoval finds out whether this node was removed from the cluster. A removal cannot be
// undone, so the word of one member is not enough, not even the leader's: any member can
// claim to lead.
type ownRemoval struct {
	c         *Cluster
	learned   sync.Once
	known     context.Context // ends when this node learns of its removal
	markKnown context.CancelFunc
	claimed   atomic.Bool // a voter says that this node was removed, and no majority confirms it
}

func newOwnRemoval(c *Cluster) *ownRemoval {
	known, markKnown := context.WithCancel(context.Background())
	return &ownRemoval{c: c, known: known, markKnown: markKnown}
}

// learn ends this node's membership.
func (o *ownRemoval) learn() {
	o.c.leases.retire()
	o.markKnown()
	o.learned.Do(o.c.cfg.Removed)
}

// check ends this node's membership once a majority of the other voters says that it was
// removed. A removed node has no leader. If it received the last entry that is meant for
// it, its own state tells it sooner.
func (o *ownRemoval) check() {
	doubtful := func() bool { return o.c.leaderID() == "" || o.c.gone(o.c.cfg.Self.ID) }
	if doubtful() {
		sleep.For(o.c.ctx, o.c.timing.Heartbeat) // an election is no reason to ask
	}
	if !doubtful() {
		o.claimed.Store(false)
		return
	}
	confirmed, said := o.ask(o.c.otherVoters())
	switch {
	case confirmed:
		o.learn()
	case said && o.claimed.CompareAndSwap(false, true):
		o.c.log.Warn("a member says that this node was removed from the cluster, and no majority of the other voters confirms it: look for this node with `jeton node list` at another node; if it is not there, stop it and delete its path.data")
	}
}

// ask asks the voters for their status, and counts those that answer that this
// node is no member (see unlessRemoved). said reports whether any answer suggests a
// removal. A certificate from an unknown CA does so too, because a rotation of the CA
// waits for every member.
func (o *ownRemoval) ask(voters []string) (confirmed, said bool) {
	var removed, unknownCA atomic.Int32
	var asking sync.WaitGroup
	for _, id := range voters {
		asking.Go(func() {
			_, err := o.c.statusOf(o.c.ctx, id)
			if _, unknown := errors.AsType[x509.UnknownAuthorityError](err); unknown {
				unknownCA.Add(1)
			}
			if errors.Is(err, peer.ErrNotMember) {
				removed.Add(1)
			}
		})
	}
	asking.Wait()
	return 2*int(removed.Load()) > len(voters), removed.Load()+unknownCA.Load() > 0
}
