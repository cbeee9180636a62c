package overload

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// node is a Gate whose rounds take as long as a test says.
type node struct {
	*Gate
	round atomic.Int64
	stop  context.CancelFunc
	work  sync.WaitGroup
}

func withNode(t *testing.T, test func(*node)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(context.Background())
		n := &node{Gate: New(), stop: stop}
		n.work.Go(func() { n.Run(ctx, func() { time.Sleep(time.Duration(n.round.Load())) }) })
		synctest.Wait()
		test(n)
		stop()
		n.work.Wait()
	})
}

// slowDown returns at the beginning of the first slow round.
func (n *node) slowDown(round time.Duration) {
	n.round.Store(int64(round))
	n.Wait(context.Background(), Other, Party{})
	synctest.Wait()
}

// offer parks that many shares of a class, and counts the work that is admitted.
func (n *node) offer(ctx context.Context, class Class, party Party, shares int) (admitted *atomic.Int64) {
	admitted = new(atomic.Int64)
	for range shares * class.share() {
		n.work.Go(func() {
			if n.Wait(ctx, class, party) {
				admitted.Add(1)
			}
		})
	}
	synctest.Wait()
	return admitted
}

func TestANodeIsLateDuringAPauseAndForTwoSecondsAfterIt(t *testing.T) {
	withNode(t, func(n *node) {
		time.Sleep(time.Minute)
		if late := n.Lateness(); late != (Lateness{}) {
			t.Errorf("an idle node has %+v", late)
		}
		n.slowDown(4 * time.Second)
		n.round.Store(0)
		time.Sleep(3 * time.Second)
		if late := n.Lateness(); late.Recent != 3*time.Second || late.Stalled != 3*time.Second {
			t.Errorf("before the round has ended, the node has %+v", late)
		}
		time.Sleep(2 * time.Second)
		if late, want := n.Lateness(), (Lateness{Recent: 4 * time.Second, Lasted: 5 * time.Second, RecentStall: 4 * time.Second, Stalled: 4 * time.Second}); late != want {
			t.Errorf("after the pause, the node has %+v, want %+v", late, want)
		}
		time.Sleep(time.Second)
		if late := n.Lateness(); n.IsLate() || late != (Lateness{Stalled: 4 * time.Second}) {
			t.Errorf("two seconds after the pause, the node has %+v", late)
		}
	})
}

func TestAPauseShedsNothingThatFitsIntoARound(t *testing.T) {
	withNode(t, func(n *node) {
		n.slowDown(time.Minute)
		for class := range NumClasses {
			n.offer(context.Background(), class, Party{}, 1)
		}
		time.Sleep(time.Hour)
		if shed := n.Shed(); shed != [NumClasses]uint64{} {
			t.Errorf("the node has shed %v", shed)
		}
	})
}

func TestABurstOfChecksIsNotShed(t *testing.T) {
	withNode(t, func(n *node) {
		n.slowDown(40 * time.Millisecond)
		n.offer(context.Background(), Check, Party{}, 10)
		time.Sleep(time.Second)
		if shed := n.Shed()[Check]; shed != 0 {
			t.Errorf("the node has shed %d checks", shed)
		}
	})
}

func TestAFloodShedsOnlyItsOwnTeamAndClass(t *testing.T) {
	withNode(t, func(n *node) {
		n.slowDown(20 * time.Millisecond)
		const shares = 40
		flood := n.offer(context.Background(), Check, Party{Team: "greedy"}, shares)
		neighbour := n.offer(context.Background(), Check, Party{Team: "shop"}, 1)
		stranger := n.offer(context.Background(), Check, Party{Source: "192.0.2.1"}, 1)
		n.offer(context.Background(), Urgent, Party{Team: "greedy"}, 1)
		time.Sleep(time.Second)

		share := int64(Check.share())
		if neighbour.Load() != share || stranger.Load() != share || flood.Load() < share {
			t.Errorf("with a share of %d, the flood got %d, its neighbour %d and a stranger %d", share, flood.Load(), neighbour.Load(), stranger.Load())
		}
		if shed := n.Shed(); shed[Check] == 0 || shed != [NumClasses]uint64{Check: uint64(shares*share - flood.Load())} {
			t.Errorf("the node has shed %v", shed)
		}
		if late := n.Lateness(); late.Recent == 0 || late.Stalled != 0 {
			t.Errorf("a flood of checks must make the node late without excusing guards: %+v", late)
		}
	})
}

func TestOnlyALastingFloodLosesItsConnectionsUnread(t *testing.T) {
	withNode(t, func(n *node) {
		flood := Party{Source: "192.0.2.1"}
		n.slowDown(100 * time.Millisecond)
		n.offer(context.Background(), Handshake, flood, 100)
		time.Sleep(time.Second)
		n.offer(context.Background(), Handshake, flood, 100)
		if n.ShedsConnection(flood.Source) {
			t.Error("a burst counts as a flood")
		}
		time.Sleep(1200 * time.Millisecond)
		if !n.ShedsConnection(flood.Source) || n.ShedsConnection("192.0.2.2") {
			t.Error("the node must shed the connections of the flood, and no others")
		}
		time.Sleep(time.Second)
		if n.ShedsConnection(flood.Source) {
			t.Error("the address stays locked out after its flood")
		}
	})
}

func TestWorkWhoseClientHasGoneTakesNoTurn(t *testing.T) {
	withNode(t, func(n *node) {
		n.slowDown(time.Minute)
		ctx, disconnect := context.WithCancel(context.Background())
		gone, waiting := n.offer(ctx, Check, Party{}, 3), n.offer(context.Background(), Check, Party{}, 1)
		disconnect()
		time.Sleep(time.Hour)
		if gone.Load() != 0 || waiting.Load() != int64(Check.share()) {
			t.Errorf("the node has served %d clients that had gone, and %d others", gone.Load(), waiting.Load())
		}
	})
}

func TestAStoppedGateLeavesNobodyParked(t *testing.T) {
	withNode(t, func(n *node) {
		n.slowDown(time.Millisecond)
		n.offer(context.Background(), Other, Party{}, 5)
		n.stop()
		n.work.Wait()
		time.Sleep(time.Hour)
		if n.IsLate() || !n.Wait(context.Background(), Other, Party{}) || n.Shed()[Other] != 0 {
			t.Errorf("the gate has %+v, and has shed %v", n.Lateness(), n.Shed())
		}
	})
}

func TestAFloodIsShedEvenIfItsClientsGiveUpBeforeTheNodeDoes(t *testing.T) {
	withNode(t, func(n *node) {
		gateway := Party{Source: "192.0.2.1"}
		n.slowDown(100 * time.Millisecond)
		impatient, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		n.offer(impatient, Handshake, gateway, 30)
		n.offer(context.Background(), Handshake, gateway, 30)
		time.Sleep(1250 * time.Millisecond)
		if !n.ShedsConnection(gateway.Source) || n.ShedsConnection("192.0.2.2") {
			t.Error("the node must close the new connections of the gateway, and only those")
		}
	})
}
