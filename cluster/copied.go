package cluster

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"sync/atomic"
	"time"

	"jeton/client/sleep"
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
	turn     chan struct{}        // held by the one call of yieldTo that may change yielding
	yielding atomic.Bool          // this instance intends to stop, or stops
}

func newCopyGuard(c *Cluster) *copyGuard {
	now := c.cfg.Clock()
	// Instances sort by their start, for yieldTo. A wrong clock changes only which of two stops.
	instance := fmt.Sprintf("%020d-%s", now.Wall, rand.Text())
	return &copyGuard{c: c, instance: instance, began: now.Boot, turn: make(chan struct{}, 1)}
}

// instanceAnswer is what a node says about its instance.
type instanceAnswer struct {
	Instance string `json:"instance"`
	Leader   bool   `json:"leader"`  // whether it has a leader
	Running  int64  `json:"running"` // for how long, in milliseconds
	Yielding bool   `json:"yielding,omitempty"`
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
	return instanceAnswer{g.instance, g.c.leaderID() != "", g.running().Milliseconds(), g.yielding.Load()}, nil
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
// addresses, and stays.
func (g *copyGuard) check(addresses ...string) error {
	if address, found := g.findRival(addresses); found && g.yieldTo(address) {
		return g.refusal(address)
	}
	return nil
}

// checkAtStart is check for a node that does not answer yet, so that no instance can have yielded to it.
func (g *copyGuard) checkAtStart(addresses ...string) error {
	if address, found := g.findRival(addresses); found {
		return g.refusal(address)
	}
	return nil
}

// findRival returns the address of another instance that has a leader, or that started earlier. Each of two
// instances can find the other, but if both ask, at least one does.
func (g *copyGuard) findRival(addresses []string) (address string, found bool) {
	self := g.announcement()
	for _, address := range addresses {
		if address == self.TransportAddress {
			continue
		}
		running := g.running() // before the request, or else each could seem older by the latency
		ctx, cancel := context.WithTimeout(g.c.ctx, peer.ConnectTimeout)
		other, found := g.otherInstance(ctx, self, address)
		cancel()
		if found && !other.Yielding && (other.Leader || other.Running >= running.Milliseconds()) {
			return address, true
		}
	}
	return "", false
}

// yieldTo reports whether this instance may stop in favor of the instance at the address. As in Dekker's
// algorithm, it sets its own flag before it reads the other's, so both can never stop. If both flags are
// set, the earlier instance withdraws, and the later instance waits for that.
func (g *copyGuard) yieldTo(address string) bool {
	g.turn <- struct{}{}
	defer func() { <-g.turn }()
	if g.yielding.Swap(true) {
		return true // an earlier call has decided
	}
	ctx, cancel := context.WithTimeout(g.c.ctx, peer.ConnectTimeout)
	defer cancel()
	for {
		other, found := g.otherInstance(ctx, g.announcement(), address)
		if found && !other.Yielding {
			return true
		}
		if !found || g.instance < other.Instance || !sleep.For(ctx, g.c.timing.Tick) {
			g.yielding.Store(false)
			return false
		}
	}
}

func (g *copyGuard) refusal(address string) error {
	return &peer.Refusal{Reason: fmt.Sprintf("this node at %s has the same data directory as the one that runs at %s, one is a copy of the other: this one is refused; delete its path.data, and let it join as a new node", g.c.Self().TransportAddress, address)}
}
