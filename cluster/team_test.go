package cluster

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"flag"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"jeton/cluster/peer"
	"jeton/internal/testing/testkit"
)

func TestMain(m *testing.M) {
	parallel := "8" // teams mostly wait; -parallel overrides it
	if underRace {
		parallel = "4" // with more, nodes miss their heartbeats on two cores
	}
	_ = flag.Set("test.parallel", parallel)
	testkit.Tune()
	m.Run()
}

// patience is how long a test waits for what must happen.
const patience = 30 * time.Second

// quick returns short times for nodes that share a machine.
func quick() Timing {
	heartbeat := 500 * time.Millisecond
	if underRace {
		heartbeat = time.Second // as in production; shorter ones are missed on two cores
	}
	return Timing{
		Heartbeat: heartbeat,
		Commit:    50 * time.Millisecond,
		Attempt:   3 * time.Second,
		Tick:      20 * time.Millisecond,
		Survey:    50 * time.Millisecond,

		Stabilization: 20 * time.Millisecond,
	}
}

// team is a cluster of nodes in this process, with real disks and TLS, and a network
// that can be cut. A test that mostly waits for timeouts runs it in testkit.Virtual. One in which
// requests race with messages needs the real clock, because messages take no virtual time.
type team struct {
	*network
	t       testing.TB
	ca      peer.CA
	pool    *x509.CertPool
	timing  Timing
	time    func() Reading
	members []*member // in the order in which they came; stopped ones stay
	tokens  int
}

// member is one node under test.
type member struct {
	*Cluster // nil while it is stopped
	team     *team
	self     peer.Node
	dir      string
	level    int // of the next start
	floor    int // likewise
	cert     *tls.Certificate
	machine  *machine // of the latest start
	registry *registry
	clock    *testClock
	removed  atomic.Int32           // calls
	moved    atomic.Pointer[string] // its address, if that has changed while it runs
	fatal    chan error
	journal  *testkit.Log
	disk     sync.RWMutex // locked while it is stalled

	writeTime atomic.Int64 // of its disk, in nanoseconds
	starved   atomic.Bool  // it has no file descriptors
}

// newTeam bootstraps a cluster and lets others join, until it has size voters.
func newTeam(t testing.TB, size int, tune ...func(*Timing)) *team {
	t.Helper()
	tm := &team{network: newNetwork(t), t: t, ca: newCA(t), pool: x509.NewCertPool(), timing: quick(), time: systemClock}
	tm.pool.AppendCertsFromPEM(tm.ca.Certificate)
	if testkit.IsVirtual(t) {
		tm.time = testTime()
	}
	for _, f := range tune {
		f(&tm.timing)
	}
	first := tm.newMember("n0")
	first.cert = tm.sign(first.self.ID)
	first.listenAndOpen(true)
	first.commit(command{ID: "bootstrap", Op: opAdmit, Node: first.self, Token: "bootstrap"})
	for len(tm.members) < size {
		tm.join(first)
	}
	tm.waitVoters(size)
	return tm
}

func newCA(t testing.TB) peer.CA {
	t.Helper()
	ca, err := peer.NewCA("team")
	if err != nil {
		t.Fatal(err)
	}
	return ca
}

// sign returns a certificate of the team's CA for the id.
func (tm *team) sign(id string) *tls.Certificate {
	tm.t.Helper()
	key, csr := newCSR(tm.t)
	cert, err := tm.ca.Sign(csr, id)
	if err != nil {
		tm.t.Fatal(err)
	}
	return keyPair(tm.t, cert, key)
}

func newCSR(t testing.TB) (key, csr []byte) {
	t.Helper()
	key, err := peer.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	if csr, err = peer.NewCSR(key, []string{"localhost", "127.0.0.1"}); err != nil {
		t.Fatal(err)
	}
	return key, csr
}

func keyPair(t testing.TB, cert peer.Certificate, key []byte) *tls.Certificate {
	t.Helper()
	pair, err := tls.X509KeyPair(slices.Concat(cert.Certificate, cert.CA), key)
	if err != nil {
		t.Fatal(err)
	}
	return &pair
}

func (tm *team) roots() *x509.CertPool { return tm.pool }

// fingerprint is the CA's.
func (tm *team) fingerprint() string {
	fingerprint, err := peer.FingerprintPEM(tm.ca.Certificate)
	if err != nil {
		panic(err)
	}
	return fingerprint
}

// newMember returns a node with a fresh directory and an address, not yet open.
func (tm *team) newMember(name string) *member {
	tm.t.Helper()
	m := &member{team: tm, dir: tm.t.TempDir(), clock: newTestClock(tm.time), fatal: make(chan error, 16), journal: new(testkit.Log)}
	m.self = peer.Node{ID: peer.NewID(), Name: name, TransportAddress: testkit.FreeAddress(tm.t), HTTPAddress: "127.0.0.1:1"}
	tm.members = append(tm.members, m)
	tm.t.Cleanup(m.stop)
	return m
}

// newToken returns a join token with the members' addresses.
func (tm *team) newToken(via ...*member) peer.JoinToken {
	tm.t.Helper()
	tm.tokens++
	id := fmt.Sprint("token", tm.tokens)
	token := peer.JoinToken{CA: tm.fingerprint(), ID: id, Secret: secretOf(id)}
	for _, m := range via {
		token.Addresses = append(token.Addresses, m.self.TransportAddress)
	}
	for _, m := range tm.running() {
		token.Keys = append(token.Keys, m.Self().Key)
	}
	return token
}

// join adds a node through the given member and opens it.
func (tm *team) join(via *member) *member {
	tm.t.Helper()
	m := tm.newMember(fmt.Sprint("n", len(tm.members)))
	m.requestJoin(tm.newToken(via))
	m.listenAndOpen(false)
	return m
}

// requestJoin gets the node its certificate and its first address book.
func (m *member) requestJoin(token peer.JoinToken) {
	t := m.team.t
	t.Helper()
	node, key, csr, stop := m.team.callable(m.self)
	defer stop()
	var joined peer.Joined
	m.team.try("join", func(ctx context.Context) (err error) {
		joined, err = peer.RequestJoinWith(ctx, m.team.dial, token, node, m.level, csr)
		return err
	})
	if err := peer.KeepJoined(m.dir, joined); err != nil {
		t.Fatal(err)
	}
	m.cert = keyPair(t, joined.Certificate, key)
}

// listenAndOpen starts the node at its address.
func (m *member) listenAndOpen(bootstrap bool) {
	m.team.t.Helper()
	if err := m.tryOpen(bootstrap); err != nil {
		m.team.t.Fatal(err)
	}
}

func (m *member) tryOpen(bootstrap bool) error {
	t := m.team.t
	t.Helper()
	// First, because the network cannot cut connections to an unknown address.
	m.team.place(m.self.ID, m.self.TransportAddress)
	listener, err := testkit.Machine(t).Listen(m.self.TransportAddress)
	if err != nil {
		t.Fatal(err)
	}
	stored := 0
	if m.machine != nil {
		stored = m.machine.level()
	}
	m.machine = newMachine()
	m.registry = &registry{machine: m.machine, ca: m.team.ca}
	cert := m.cert
	m.Cluster, err = Open(Config{
		Self: m.self,
		Moved: func(n peer.Node) peer.Node {
			if now := m.moved.Load(); now != nil {
				n.TransportAddress = *now
			}
			return n
		},
		Dir:         m.dir,
		Listener:    listener,
		Dial:        m.team.dialer(m.self.ID),
		Certificate: func() *tls.Certificate { return cert },
		Roots:       m.team.roots,
		Bootstrap:   bootstrap,
		Level:       m.level,
		Floor:       m.floor,
		StoredLevel: func() int { return stored },
		Machine:     m.machine,
		Registry:    m.registry,
		Topics:      map[string]Handler{"name": func(context.Context, []byte) ([]byte, error) { return []byte(m.self.Name), nil }, "slow": answerSlowly},
		Logger:      slog.New(slog.NewTextHandler(m.journal, &slog.HandlerOptions{Level: slog.LevelDebug - 4})),
		Timing:      m.team.timing,
		Clock:       m.clock.read,
		Pause:       m.pause,
		Removed:     func() { m.removed.Add(1) },
		Fatal:       func(err error) { m.fatal <- err },

		SpareDescriptors: m.spareDescriptors,
	})
	if err != nil {
		_ = listener.Close() // unless Open has closed it
		return err
	}
	m.registry.cluster.Store(m.Cluster)
	return nil
}

func (m *member) pause(point string) {
	if point == PauseDiskWrite {
		m.disk.RLock()
		defer m.disk.RUnlock()
		time.Sleep(time.Duration(m.writeTime.Load()))
	}
}

func (m *member) spareDescriptors() error {
	if m.starved.Load() {
		return syscall.EMFILE
	}
	return nil
}

// The protocols of the cluster port.
const (
	protoRaft = "jeton-raft/1"
	protoPeer = "jeton-peer/1"
	protoJoin = "jeton-join/1"
)

// dial connects to the member with this node's certificate, outside of the network that
// can be cut.
func (m *member) dial(to *member, proto string) (*tls.Conn, error) {
	config := &tls.Config{InsecureSkipVerify: true, NextProtos: []string{proto}, Certificates: []tls.Certificate{*m.cert}}
	return testkit.DialTLS(m.team.t, to.self.TransportAddress, config)
}

// stop closes the node without a hand-over. It stays a member.
func (m *member) stop() {
	if m.Cluster == nil {
		return
	}
	if err := m.Close(); err != nil {
		m.team.t.Errorf("close %s: %v", m.self.Name, err)
	}
	m.Cluster = nil
}

// restart opens a stopped node again, at the same address.
func (m *member) restart() {
	m.team.t.Helper()
	m.listenAndOpen(false)
}

// move gives a stopped node another address.
func (m *member) move() {
	m.self.TransportAddress = testkit.FreeAddress(m.team.t)
}

// commit must succeed.
func (m *member) commit(c command) {
	m.team.t.Helper()
	m.team.try("commit "+c.ID+" at "+m.self.Name, func(ctx context.Context) error { return m.Commit(ctx, peer.AnyTerm, c.entry()) })
}

// CatchUp returns once the machine is fresh.
func (m *member) CatchUp(ctx context.Context) error {
	index, err := m.ReadIndex(ctx)
	if err != nil {
		return err
	}
	if m.machine.Wait(ctx, index) != nil {
		return peer.ErrNoLeader
	}
	return nil
}

// catchUp must succeed, after some tries if need be.
func (m *member) catchUp() {
	m.team.t.Helper()
	m.team.try("catch up at "+m.self.Name, m.CatchUp)
}

// try repeats f until it succeeds: without a leader it may fail.
func (tm *team) try(what string, f func(ctx context.Context) error) {
	tm.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	var err error
	for ctx.Err() == nil {
		if err = f(ctx); err == nil {
			return
		}
		if definite(err) {
			break
		}
	}
	tm.t.Fatalf("%s: %v", what, err)
}

func (tm *team) running() []*member {
	return slices.DeleteFunc(slices.Clone(tm.members), func(m *member) bool { return m.Cluster == nil })
}

// others returns the running members without the given ones.
func (tm *team) others(not ...*member) []*member {
	return slices.DeleteFunc(tm.running(), func(m *member) bool { return slices.Contains(not, m) })
}

// leader waits until one of the running nodes is ready to lead, and all of them know it.
func (tm *team) leader() *member { return tm.leaderOf(tm.running()...) }

func (tm *team) leaderOf(among ...*member) *member {
	tm.t.Helper()
	var leader *member
	tm.eventually("a leader that all agree on", func() bool {
		for _, m := range among {
			if _, ready := m.leading(); ready {
				leader = m
			}
		}
		return leader != nil && !slices.ContainsFunc(among, func(m *member) bool { return m.leaderID() != leader.self.ID })
	})
	return leader
}

func (tm *team) follower() *member { return tm.others(tm.leader())[0] }

// waitVoters waits until all running nodes see that many voters, and no other members.
func (tm *team) waitVoters(size int) {
	tm.t.Helper()
	tm.eventually(fmt.Sprint(size, " voters"), func() bool {
		for _, m := range tm.running() {
			members := m.Members()
			if len(members) != size || slices.ContainsFunc(members, func(m peer.Member) bool { return !m.Voter }) {
				return false
			}
		}
		return true
	})
}

// waitEqual waits until all running machines have applied the same entries.
func (tm *team) waitEqual() {
	tm.t.Helper()
	first := tm.running()[0]
	tm.eventually("equal machines", func() bool {
		want := first.machine.applied()
		return !slices.ContainsFunc(tm.running(), func(m *member) bool { return !slices.Equal(m.machine.applied(), want) })
	})
}

func (tm *team) eventually(what string, holds func() bool) { eventually(tm.t, what, holds) }
