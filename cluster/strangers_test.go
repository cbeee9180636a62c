package cluster

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/binary"
	"encoding/json"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"jeton/cluster/peer"
	"jeton/internal/testing/testkit"
)

// outsider sends Raft's messages to members with the certificate of a removed node.
type outsider struct {
	net.Listener // nobody connects to it
	certificate  tls.Certificate
}

func newOutsider(t *testing.T, certificate *tls.Certificate) *raft.NetworkTransport {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	transport := raft.NewNetworkTransport(outsider{l, *certificate}, 1, 2*time.Second, io.Discard)
	t.Cleanup(func() { _ = transport.Close() })
	return transport
}

func (th outsider) Dial(address raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	config := &tls.Config{InsecureSkipVerify: true, NextProtos: []string{protoRaft}, Certificates: []tls.Certificate{th.certificate}}
	return tls.DialWithDialer(&net.Dialer{Timeout: timeout}, "tcp", string(address), config)
}

// lead sends a heartbeat to the member, as a leader of the term would.
func lead(from *raft.NetworkTransport, as string, to *member, term uint64) error {
	header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(as), Addr: []byte(as)}
	var answer raft.AppendEntriesResponse
	return from.AppendEntries(raft.ServerID(to.self.ID), raft.ServerAddress(to.self.TransportAddress), &raft.AppendEntriesRequest{RPCHeader: header, Term: term}, &answer)
}

func TestConnectionsOfARemovedNodeAreClosed(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 3)
	stolen := tm.follower()
	rest := tm.others(stolen)
	raft := newOutsider(t, stolen.cert)
	for _, m := range rest {
		if err := lead(raft, stolen.self.ID, m, 0); err != nil { // term 0 disturbs nobody
			t.Fatal("before the removal:", err)
		}
	}
	stolen.stop()
	if err := rest[0].Remove(within(t, patience), stolen.self.ID); err != nil {
		t.Fatal(err)
	}
	for _, m := range rest {
		tm.eventually(m.self.Name+" to hang up", func() bool { return lead(raft, stolen.self.ID, m, 0) != nil })
		if lead(raft, stolen.self.ID, m, 1000) == nil || m.raft.CurrentTerm() >= 1000 {
			t.Errorf("%s follows the removed node, in term %d", m.self.Name, m.raft.CurrentTerm())
		}
	}
	rest[1].commit(command{ID: "without it"})
}

// After its start a node has an old state, or none, until a leader calls. The removed node
// may be faster.
func TestARemovalIsRememberedAfterARestart(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 3)
	stolen := tm.follower()
	rest := tm.others(stolen)
	stolen.stop()
	if err := rest[0].Remove(within(t, patience), stolen.self.ID); err != nil {
		t.Fatal(err)
	}
	raft := newOutsider(t, stolen.cert)
	for _, m := range rest {
		tm.eventually("the removal to be known", func() bool { return lead(raft, stolen.self.ID, m, 0) != nil })
	}
	for _, m := range rest {
		m.stop()
	}
	rest[0].restart() // alone, it learns nothing
	if index := rest[0].machine.Index(); index != 0 {
		t.Fatalf("its state is already at %d", index)
	}
	if lead(raft, stolen.self.ID, rest[0], 1000) == nil {
		t.Error("the removed node leads it")
	}
	rest[1].restart()
	rest[1].commit(command{ID: "without it"})
}

// noise returns what strangers may send to an open port.
func noise() map[string][]byte {
	random := make([]byte, 8<<10)
	for i := 0; i < len(random); i += 8 {
		binary.LittleEndian.PutUint64(random[i:], rand.Uint64())
	}
	return map[string][]byte{
		"nothing":                   nil,
		"HTTP":                      []byte("GET / HTTP/1.1\r\nHost: x\r\n\r\n"),
		"SSH":                       []byte("SSH-2.0-OpenSSH_9.9\r\n"),
		"random bytes":              random,
		"a TLS record that is huge": append([]byte{22, 3, 1, 0xff, 0xff}, random...),
		"an empty TLS record":       {22, 3, 1, 0, 0},
		"a cut off hello":           {22, 3, 1, 0, 200, 1, 0, 0, 196, 3, 3},
		"an alert":                  {21, 3, 3, 0, 2, 2, 40},
		"zeros":                     make([]byte, 4096),
	}
}

func TestNoiseOnThePortDoesNoHarm(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	tm := newTeam(t, 3)
	for about, data := range noise() {
		for _, m := range tm.members {
			conn, err := net.Dial("tcp", m.self.TransportAddress)
			if err != nil {
				t.Fatalf("%s: %v", about, err)
			}
			_, _ = conn.Write(data)
			if rand.IntN(2) == 0 {
				_ = conn.Close()
			} else {
				defer conn.Close()
			}
		}
	}
	for _, m := range tm.members {
		m.commit(command{ID: "through " + m.self.Name})
		m.catchUp()
	}
	tm.join(tm.follower())
	tm.waitVoters(4)
}

func TestNoiseInsideTLSDoesNoHarm(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 2)
	m, other := tm.members[0], tm.members[1]
	for about, data := range noise() {
		for _, proto := range []string{protoRaft, protoPeer, protoJoin} {
			conn, err := tls.Dial("tcp", m.self.TransportAddress, &tls.Config{
				InsecureSkipVerify: true,
				NextProtos:         []string{proto},
				Certificates:       []tls.Certificate{*other.cert},
			})
			if err != nil {
				t.Fatalf("%s, %s: %v", about, proto, err)
			}
			defer conn.Close()
			_, _ = conn.Write(data)
		}
	}
	other.commit(command{ID: "all well"})
	m.catchUp()
}

func TestANewNodesQuestionIsLimited(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 1)
	transport := &http.Transport{DialContext: func(_ context.Context, _, address string) (net.Conn, error) {
		return tls.Dial("tcp", address, &tls.Config{InsecureSkipVerify: true, NextProtos: []string{protoJoin}})
	}}
	defer transport.CloseIdleConnections()
	client := &http.Client{Transport: transport}
	_, csr := newCSR(t)
	endless, err := json.Marshal(peer.JoinRequest{
		TokenID: "endless",
		Secret:  secretOf("endless"),
		Node:    peer.Node{ID: peer.NewID(), Name: strings.Repeat("x", 1<<20)},
		CSR:     csr,
	})
	if err != nil {
		t.Fatal(err)
	}
	at := "http://" + tm.members[0].self.TransportAddress
	for about, c := range map[string]struct {
		path string
		body []byte
	}{
		"a body of 1 MB":   {"/join", bytes.Repeat([]byte("x"), 1<<20)},
		"a name of 1 MB":   {"/join", endless},
		"no JSON":          {"/join", []byte("hello")},
		"nothing":          {"/join", nil},
		"null":             {"/join", []byte("null")},
		"another question": {"/propose", []byte("{}")},
	} {
		res, err := client.Post(at+c.path, "application/json", bytes.NewReader(c.body))
		if err != nil {
			continue // the connection was closed while it was sending
		}
		_ = res.Body.Close()
		if res.StatusCode < 400 {
			t.Errorf("%s: %s", about, res.Status)
		}
	}
	if n := tm.members[0].registry.signs.Load(); n != 0 {
		t.Errorf("%d certificates were signed", n)
	}
	if res, err := client.Get(at + "/join"); err != nil || res.StatusCode != http.StatusMethodNotAllowed {
		t.Errorf("%v, %v", res, err)
	} else {
		_ = res.Body.Close()
	}
}
