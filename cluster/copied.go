package cluster

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"jeton/cluster/peer"
	"jeton/internal/system/logthrottle"
)

// Two nodes that run on copies of one data directory have the same id and key. Both could
// vote in one term, and each would get a part of what the leader sends. So each run of a
// node has a random text, its instance, and when two instances meet, one of them stops.

// copyGuard finds other instances of this node, and stops this one if it must give way.
type copyGuard struct {
	c        *Cluster
	instance string               // of this run
	began    time.Duration        // on the boot clock
	warned   logthrottle.Throttle // for the warning about another instance
}

// instanceAnswer is what a node says about its instance.
type instanceAnswer struct {
	Instance string `json:"instance"`
	Leader   bool   `json:"leader"`  // whether it has a leader
	Running  int64  `json:"running"` // for how long, in milliseconds
}

func (g *copyGuard) announcement() announcement { return announcement{g.c.Self(), g.instance} }

func (g *copyGuard) running() time.Duration { return g.c.cfg.Clock().Boot - g.began }

// answer answers otherInstance.
func (g *copyGuard) answer(_ context.Context, from string, body []byte) (any, error) {
	asks, err := peer.Decode[announcement](body)
	if err != nil {
		return nil, err
	}
	if from == g.c.cfg.Self.ID && asks.Instance != g.instance && g.warned.Due(logthrottle.Others) {
		g.c.log.Warn("another node was started on a copy of this node's data directory; one of the two is refused", "address", g.c.Self().TransportAddress, "other_address", asks.TransportAddress)
	}
	return instanceAnswer{g.instance, g.c.leaderID() != "", g.running().Milliseconds()}, nil
}

// otherInstance asks the node at the address for its instance. It returns false unless
// another instance than that of n answers there.
func (g *copyGuard) otherInstance(ctx context.Context, n announcement, address string) (other instanceAnswer, found bool) {
	body, err := json.Marshal(g.announcement())
	if err == nil {
		err = g.c.wire.callAt(ctx, address, n.ID, rpcInstance, body, &other)
	}
	return other, err == nil && other.Instance != n.Instance
}

// runsElsewhere returns the address of another running instance of the node, if the node
// announces a new address, or "". Raft's messages must not go to a copy of the node.
func (g *copyGuard) runsElsewhere(ctx context.Context, n announcement) string {
	if n.ID == g.c.cfg.Self.ID {
		if n.Instance == g.instance {
			return ""
		}
		return g.c.Self().TransportAddress
	}
	known := g.c.addresses(n.ID)
	if len(known) == 0 || known[0] == n.TransportAddress {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, askLimit/2) // the announcing node waits for askLimit
	defer cancel()
	if _, found := g.otherInstance(ctx, n, known[0]); !found {
		return ""
	}
	return known[0]
}

// stopIfCopy stops this node if check says so. Another member's word about an address
// is not enough: the node there must prove this node's id.
func (g *copyGuard) stopIfCopy(addresses ...string) {
	if err := g.check(addresses...); err != nil {
		g.c.cfg.Fatal(err)
	}
}

// check returns why this node must stop: another instance of it runs at one of the
// addresses. If neither has a leader yet, the one that started later stops.
func (g *copyGuard) check(addresses ...string) error {
	self := g.announcement()
	for _, address := range addresses {
		if address == self.TransportAddress {
			continue
		}
		ctx, cancel := context.WithTimeout(g.c.ctx, peer.ConnectTimeout)
		other, found := g.otherInstance(ctx, self, address)
		cancel()
		if found && (other.Leader || other.Running >= g.running().Milliseconds()) {
			return &peer.Refusal{Reason: fmt.Sprintf("this node at %s has the same data directory as the one that runs at %s, one is a copy of the other: this one is refused; delete its path.data, and let it join as a new node", self.TransportAddress, address)}
		}
	}
	return nil
}
