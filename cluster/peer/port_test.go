package peer

import (
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
)

// dialFrom connects to a node from one of many addresses, until the test ends.
func dialFrom(t *testing.T, address int, to *node) net.Conn {
	t.Helper()
	from := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 1, byte(address>>8), byte(address))}}
	conn, err := from.Dial("tcp", to.address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// stranger connects as a new node does.
func stranger(t *testing.T, address int, to *node) *tls.Conn {
	t.Helper()
	return tls.Client(dialFrom(t, address, to), &tls.Config{InsecureSkipVerify: true, NextProtos: []string{protoJoin}})
}

// askJoin asks the node as a new one does, and returns the error.
func askJoin(t *testing.T, to *node) error {
	t.Helper()
	token := JoinToken{CA: Fingerprint(parse(t, to.ca.Certificate).Raw), Addresses: []string{to.address}}
	_, err := RequestJoinWith(within(t, patience), new(net.Dialer).DialContext, token, Node{Name: "new"}, 1, nil)
	return err
}

// Strangers begin more TLS handshakes than there is room for, from many addresses.
func TestStrangersDoNotKeepMembersOut(t *testing.T) {
	t.Parallel()
	nodes := newNodes(t, 2)
	n, member := nodes[0], nodes[1]
	for i := range 2 * maxHandshakes {
		_, _ = dialFrom(t, i/16, n).Write([]byte{22})
	}
	eventually(t, "the port to be full", func() bool {
		underWay, _ := n.acceptor.handshakes.Stats()
		return underWay >= maxHandshakes
	})
	conn, err := member.DialRaft(within(t, patience), n.id)
	if err != nil {
		t.Fatal("a member:", err)
	}
	defer conn.Close()
	if err := stranger(t, 2*maxHandshakes, n).HandshakeContext(within(t, patience)); err != nil {
		t.Error("a new node:", err)
	}
}

// One address holds all connections for new nodes, with questions that never end.
func TestNewNodesThatNeverAskDoNotKeepOthersOut(t *testing.T) {
	t.Parallel()
	n := newNodes(t, 1)[0]
	for range maxNewNodes {
		_, _ = io.WriteString(stranger(t, 0, n), "POST /join HTTP/1.1\r\nHost: x\r\nContent-Length: 100\r\n\r\n{")
	}
	if err := askJoin(t, n); err != nil {
		t.Error(err)
	}
}

// A join may take as long as a lease. Meanwhile strangers from many addresses need all
// connections for new nodes.
func TestStrangersDoNotEndAJoinThatIsUnderWay(t *testing.T) {
	t.Parallel()
	n := newNodes(t, 1)[0]
	n.joins = make(chan struct{})
	joined := make(chan error, 1)
	go func() { joined <- askJoin(t, n) }()
	<-n.joins
	for i := range 2 * maxNewNodes {
		if err := stranger(t, i, n).HandshakeContext(within(t, patience)); err != nil {
			t.Fatal(err)
		}
	}
	eventually(t, "strangers to need all connections", func() bool {
		_, evicted := n.acceptor.newNodes.Stats()
		return evicted > maxNewNodes/2
	})
	n.joins <- struct{}{}
	if err := <-joined; err != nil {
		t.Error("the new node:", err)
	}
}

// An attacker with the disk of a removed node can connect until the CA is replaced.
func TestARemovedNodeHoldsFewConnections(t *testing.T) {
	// Only the limit may close a connection. On a busy machine, dialing takes longer than the read timeout.
	usual := newNodeLimits
	newNodeLimits.read = time.Hour
	nodes := newNodes(t, 2)
	newNodeLimits = usual
	t.Parallel()
	n, gone := nodes[0], nodes[1]
	n.registry.remove(gone.id)
	n.keepMembers(t, 2)
	open := 0
	var conns []*tls.Conn
	for range 2 * maxNewNodes {
		config := &tls.Config{InsecureSkipVerify: true, NextProtos: []string{protoPeer}, Certificates: []tls.Certificate{*gone.cert}}
		if conn, err := tls.Dial("tcp", n.address, config); err == nil {
			defer conn.Close()
			conns = append(conns, conn)
		}
	}
	eventually(t, "the node to have accepted all", func() bool {
		taken, evicted := n.acceptor.newNodes.Stats()
		return taken+int(evicted) >= len(conns)
	})
	silent := func(conn *tls.Conn) bool {
		_ = conn.SetReadDeadline(time.Now().Add(20 * time.Millisecond))
		_, err := conn.Read(make([]byte, 1))
		return errors.Is(err, os.ErrDeadlineExceeded)
	}
	// On a busy machine, a deadline can pass before the read begins.
	for _, conn := range slices.DeleteFunc(conns, func(conn *tls.Conn) bool { return !silent(conn) }) {
		if silent(conn) {
			open++
		}
	}
	if open == 0 || open > maxNewNodes {
		t.Errorf("it holds %d connections, want at most %d", open, maxNewNodes)
	}
}

func TestClosingDoesNotWaitForStrangers(t *testing.T) {
	t.Parallel()
	n := newNodes(t, 1)[0]
	for i := range 10 {
		dialFrom(t, i, n)
	}
	eventually(t, "handshakes to begin", func() bool {
		underWay, _ := n.acceptor.handshakes.Stats()
		return underWay >= 10
	})
	began := time.Now()
	n.Close()
	if took := time.Since(began); took > handshakeTimeout/2 {
		t.Errorf("it took %s", took)
	}
}

func TestAClosedQueueNeitherTakesNorReturnsConnections(t *testing.T) {
	queue := newConnQueue(new(net.TCPAddr))
	near, far := net.Pipe()
	defer far.Close()
	go queue.put(near)
	conn, err := queue.Accept()
	if err != nil || conn != near {
		t.Fatalf("%v, %v", conn, err)
	}
	_ = queue.Close()
	_ = queue.Close()
	if queue.put(near) {
		t.Error("a closed queue took a connection")
	}
	if _, err := queue.Accept(); err == nil {
		t.Error("a closed queue returned a connection")
	}
}

// A TLS 1.3 client has finished its handshake before it learns of a refusal. So what
// counts is that nothing is answered.
func TestStrangersCannotUseTheMembersProtocols(t *testing.T) {
	t.Parallel()
	n := newNodes(t, 1)[0]
	caItself, err := tls.X509KeyPair(n.ca.Certificate, n.ca.Key)
	if err != nil {
		t.Fatal(err)
	}
	for about, certs := range map[string][]tls.Certificate{
		"no certificate":                            nil,
		"a certificate of another CA":               {*sign(t, newCA(t), n.id)},
		"a certificate without an id":               {*sign(t, n.ca, "")},
		"the CA's certificate, and its key":         {caItself},
		"a member's id, signed with the CA's key":   {*sign(t, n.ca, n.id)},
		"an unknown id, signed with the CA's key":   {*sign(t, n.ca, NewID())},
		"the id of a member, in another's capitals": {*sign(t, n.ca, strings.ToUpper(n.id))},
	} {
		t.Run(about, func(t *testing.T) {
			for _, protos := range [][]string{{protoRaft}, {protoPeer}, {protoPeer, protoRaft}, {"h2", "http/1.1"}, nil} {
				config := &tls.Config{InsecureSkipVerify: true, NextProtos: protos, Certificates: certs}
				conn, err := tls.Dial("tcp", n.address, config)
				if err != nil {
					continue
				}
				defer conn.Close()
				_ = conn.SetDeadline(time.Now().Add(patience))
				_, _ = io.WriteString(conn, "POST /status HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n")
				answer, err := io.ReadAll(conn)
				if len(answer) > 0 || isTimeout(err) {
					t.Errorf("%v: answered %q, %v", protos, answer, err)
				}
			}
		})
	}
	if n.log.Count("somebody has the CA's key") == 0 {
		t.Error("no warning that somebody else has the CA's key")
	}
	t.Run("a client that offers the join protocol gets no other", func(t *testing.T) {
		config := &tls.Config{InsecureSkipVerify: true, NextProtos: []string{protoPeer, protoJoin}}
		conn, err := tls.Dial("tcp", n.address, config)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		if p := conn.ConnectionState().NegotiatedProtocol; p != protoJoin {
			t.Fatalf("got %q", p)
		}
		_ = conn.SetDeadline(time.Now().Add(patience))
		_, _ = io.WriteString(conn, "POST /status HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")
		answer, _ := io.ReadAll(conn)
		if !strings.HasPrefix(string(answer), "HTTP/1.1 404") {
			t.Errorf("a new node's question for the status was answered %q", answer)
		}
	})
}

// A resumed session would skip the checks of certificates.
func TestNoSessionIsResumed(t *testing.T) {
	t.Parallel()
	nodes := newNodes(t, 2)
	config := &tls.Config{
		InsecureSkipVerify: true,
		NextProtos:         []string{protoPeer},
		Certificates:       []tls.Certificate{*nodes[1].cert},
		ClientSessionCache: tls.NewLRUClientSessionCache(4),
		ServerName:         "node",
	}
	for range 3 {
		conn, err := tls.Dial("tcp", nodes[0].address, config)
		if err != nil {
			t.Fatal(err)
		}
		_, _ = io.WriteString(conn, "POST /status HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")
		answer, _ := io.ReadAll(conn) // tickets would come with it
		_ = conn.Close()
		if conn.ConnectionState().DidResume || !strings.Contains(string(answer), "200 OK") {
			t.Errorf("resumed: %v, answered %q", conn.ConnectionState().DidResume, answer)
		}
	}
}

func TestAnswerCallBacksLeavesTheListenerOpen(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	key, csr := newCSR(t)
	stop, err := AnswerCallBacks(l, key, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	n := Node{TransportAddress: l.Addr().String()}
	if n.Key, err = RequestedKey(csr); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(CallBack(t.Context(), new(net.Dialer).DialContext, n), stop()); err != nil {
		t.Fatal(err)
	}
	conn, err := net.Dial("tcp", n.TransportAddress)
	if err != nil {
		t.Fatal(err)
	}
	_ = conn.Close()
}
