package formation

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"jeton/cluster/peer"
	"jeton/internal/testing/testkit"
)

// secret is the join secret of all nodes. It takes a while to derive.
var secret = sync.OnceValue(func() *peer.JoinSecret {
	s, err := peer.NewJoinSecret("a join secret for tests, long enough", "jeton")
	if err != nil {
		panic(err)
	}
	return s
})

// forming returns the configuration of a fresh node, one of three.
func forming(t *testing.T, name string, hosts ...string) Config {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	key, err := peer.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	csr, err := peer.NewCSR(key, nil)
	if err != nil {
		t.Fatal(err)
	}
	fingerprint, err := peer.RequestedKey(csr)
	if err != nil {
		t.Fatal(err)
	}
	return Config{
		Self:     peer.Node{ID: peer.NewID(), Name: name, TransportAddress: l.Addr().String(), Key: fingerprint},
		List:     []string{"n0", "n1", "n2"},
		Hosts:    hosts,
		Dial:     new(net.Dialer).DialContext,
		Key:      key,
		CSR:      csr,
		Secret:   secret(),
		Listener: l,
		Keep:     func(Ballot) error { return nil },
		Met:      func() error { return nil },
		Waiting:  func(string) {},
		Logger:   slog.New(slog.DiscardHandler),
	}
}

// servePreJoin answers for the node until the test ends.
func servePreJoin(t *testing.T, c Config) (address string) {
	t.Helper()
	s, err := openPreJoinServer(&c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.port.Close(); err != nil {
			t.Error(err)
		}
	})
	return c.Self.TransportAddress
}

func TestAChosenNodeWaitsForOneThatKnowsOfACluster(t *testing.T) {
	t.Parallel()
	joining := forming(t, "n1")
	joining.Joining = true
	chosen := forming(t, "n0", servePreJoin(t, joining))
	chosen.Ballot = Ballot{List: chosen.List, Vote: chosen.Self.ID, Chosen: true}
	ctx, cancel := context.WithCancel(testkit.Within(t, 30*time.Second))
	chosen.Waiting = func(string) { cancel() }
	if _, err := Run(ctx, chosen); err == nil {
		t.Fatal("it has bootstrapped a second cluster")
	} else {
		testkit.WantError(t, err, "waiting for n1, which knows of a cluster")
	}
}

func TestAChosenNodeThatReachesNobodyBootstraps(t *testing.T) {
	t.Parallel()
	chosen := forming(t, "n0", testkit.FreeAddress(t))
	chosen.Ballot = Ballot{List: chosen.List, Vote: chosen.Self.ID, Chosen: true}
	if joined, err := Run(testkit.Within(t, 30*time.Second), chosen); joined != nil || err != nil {
		t.Fatalf("%v, %v", joined, err)
	}
}

func TestAChosenNodeThatIsStoppedDoesNotBootstrap(t *testing.T) {
	t.Parallel()
	chosen := forming(t, "n0", testkit.FreeAddress(t))
	chosen.Ballot = Ballot{List: chosen.List, Vote: chosen.Self.ID, Chosen: true}
	ctx, cancel := context.WithCancel(t.Context())
	cancel() // no other node seems to answer then
	if _, err := Run(ctx, chosen); err == nil {
		t.Fatal("it has bootstrapped")
	}
}

func TestANodeBootstrapsOnlyOnceItMay(t *testing.T) {
	t.Parallel()
	for about, chosenBefore := range map[string]bool{"with a majority": false, "chosen at an earlier start": true} {
		voter := forming(t, "n1")
		voter.Ballot.List = voter.List
		candidate := forming(t, "n0", servePreJoin(t, voter))
		if chosenBefore {
			candidate.Ballot = Ballot{List: candidate.List, Vote: candidate.Self.ID, Chosen: true}
		}
		refusals := 0
		candidate.Waiting = func(why string) { refusals += strings.Count(why, "a cluster exists") }
		candidate.MayBootstrap = func(context.Context) error {
			if refusals < 3 {
				return errors.New("a cluster exists")
			}
			return nil
		}
		if joined, err := Run(testkit.Within(t, 30*time.Second), candidate); joined != nil || err != nil || refusals != 3 {
			t.Errorf("%s: %v, %v after %d refusals", about, joined, err, refusals)
		}
	}
}

// The node has voted, and has found a cluster since.
func TestTheVoteOfAJoiningNodeDoesNotCount(t *testing.T) {
	t.Parallel()
	candidate := forming(t, "n0")
	servePreJoin(t, candidate) // answers call backs
	for about, c := range map[string]struct {
		joining bool
		yes     int
	}{"fresh": {false, 1}, "joining": {true, 0}} {
		voter := forming(t, "n1")
		voter.Joining, voter.Ballot = c.joining, Ballot{List: voter.List, Vote: candidate.Self.ID}
		address := servePreJoin(t, voter)
		d := &discoverer{Config: candidate}
		at := probeResult{address: address, presence: presence{ID: voter.Self.ID, Name: "n1", State: stateFresh}}
		body := fmt.Appendf(nil, `{"id":%q,"name":"n0","list":["n0","n1","n2"],"address":%q,"key":%q}`, candidate.Self.ID, candidate.Self.TransportAddress, candidate.Self.Key)
		if yes, _, _ := d.poll(testkit.Within(t, 30*time.Second), []probeResult{at}, body); len(yes) != c.yes {
			t.Errorf("%s: %d votes, want %d", about, len(yes), c.yes)
		}
	}
}

// Seed hosts that all lead to this node answer, and yet no other node can ever be found.
func TestSeedHostsThatAreThisNodeAreReported(t *testing.T) {
	d := &discoverer{Config: Config{Self: peer.Node{ID: "0", Name: "n0"}, Hosts: []string{"n0:9300"}, List: []string{"n0", "n1", "n2"}}}
	self := probeResult{address: "n0:9300", presence: presence{ID: "0", Name: "n0", State: stateFresh, List: d.List}}
	another := probeResult{address: "n9:9300", presence: presence{ID: "9", Name: "n9", State: stateFresh}}
	for about, c := range map[string]struct {
		seen []probeResult
		says string
	}{
		"itself":  {[]probeResult{self}, "nobody but this node itself is behind discovery.seed_hosts (n0:9300): set it to"},
		"another": {[]probeResult{self, another}, "all of discovery.seed_hosts answer"},
	} {
		if why := d.missing(d.sort(c.seen), []string{"n0"}); !strings.Contains(why, c.says) {
			t.Errorf("%s: %q does not say %q", about, why, c.says)
		}
	}
}

func TestAnUnreachableNodeDoesNotBootstrap(t *testing.T) {
	t.Parallel()
	voter := forming(t, "n1")
	voter.Ballot.List = voter.List
	candidate := forming(t, "n0", servePreJoin(t, voter))
	reachable := candidate.Self.TransportAddress
	candidate.Self.TransportAddress = testkit.FreeAddress(t)
	ctx, cancel := context.WithCancel(testkit.Within(t, 30*time.Second))
	candidate.Waiting = func(why string) {
		if strings.Contains(why, "cannot connect") { // on a busy machine, the first probe may time out
			cancel()
		}
	}
	if _, err := Run(ctx, candidate); err == nil {
		t.Fatal("it was chosen")
	} else {
		testkit.WantError(t, err, "n1 cannot connect to this node at "+candidate.Self.TransportAddress)
	}
	candidate.Self.TransportAddress = reachable
	if joined, err := Run(testkit.Within(t, 30*time.Second), candidate); joined != nil || err != nil {
		t.Errorf("once it can be reached: %v, %v", joined, err)
	}
}
