package node_test

import (
	"context"
	"crypto"
	"crypto/tls"
	"encoding/pem"
	"errors"
	"io"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"jeton/cluster/formation"
	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

// keyAndRequest returns a new key and a certificate request.
func keyAndRequest(t *testing.T) (key, csr []byte) {
	t.Helper()
	key, err := peer.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	if csr, err = peer.NewCSR(key, []string{"localhost"}); err != nil {
		t.Fatal(err)
	}
	return key, csr
}

// joinAs sends a join request as this node, with the token, and answers calls back with
// the key.
func joinAs(t *testing.T, text string, as peer.Node, key, csr []byte) error {
	t.Helper()
	listener, err := testkit.Machine(t).Listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	as.TransportAddress = listener.Addr().String()
	stop, err := peer.AnswerCallBacks(listener, key, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer stop()
	token, err := peer.ParseJoinToken(text)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), nodetest.Patience)
	defer cancel()
	for {
		_, err := peer.RequestJoinWith(ctx, testkit.Machine(t).DialContext, token, as, fsm.Level, csr)
		var refusal *peer.Refusal
		if err == nil || errors.As(err, &refusal) || ctx.Err() != nil {
			return err
		}
	}
}

func wantRefused(t *testing.T, err error, what string) {
	t.Helper()
	var refusal *peer.Refusal
	if !errors.As(err, &refusal) {
		t.Errorf("%s: %v, want a refusal", what, err)
	}
}

// An attacker may know both: the token is in the process list of the machine that has joined
// with it, and the node's id is in its certificate.
func TestAUsedJoinTokenAdmitsNoOtherMachine(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 1)
		text := c.JoinToken()
		joined := c.Prepare("joined")
		if err := joined.TryStart(text); err != nil {
			t.Fatal(err)
		}
		c.WaitReady()
		as := peer.Node{ID: joined.ID(), Name: joined.Name, HTTPAddress: "127.0.0.1:1"}
		key, csr := keyAndRequest(t)
		wantRefused(t, joinAs(t, text, as, key, csr), "as a voter")
		story.Vote(t, c.Nodes[0], joined.Name, "_demote")
		wantRefused(t, joinAs(t, text, as, key, csr), "as a read replica that has voted")

		// A node that never answers again stays in the state of catching up.
		text = c.JoinToken()
		as = peer.Node{ID: peer.NewID(), Name: "silent", HTTPAddress: "127.0.0.1:1"}
		firstKey, first := keyAndRequest(t)
		if err := joinAs(t, text, as, firstKey, first); err != nil {
			t.Fatal(err)
		}
		wantRefused(t, joinAs(t, text, as, key, csr), "as a node that is catching up")
		if err := joinAs(t, text, as, firstKey, first); err != nil {
			t.Errorf("the node itself, whose answer was lost: %v", err)
		}
	})
}

func TestTheJoinSecretAdmitsNoOtherMachineUnderAnExistingID(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Declare(t, 1, nodetest.Options{})
		c.StartAll(c.Nodes...)
		c.WaitReady()
		secret, err := peer.NewJoinSecret(nodetest.JoinSecret, "jeton")
		if err != nil {
			t.Fatal(err)
		}
		as := peer.Node{ID: peer.NewID(), Name: "silent", HTTPAddress: "127.0.0.1:1"}
		join := func(key, csr []byte) error {
			listener, err := testkit.Machine(t).Listen("127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			defer listener.Close()
			as.TransportAddress = listener.Addr().String()
			if as.Key, err = peer.RequestedKey(csr); err != nil {
				t.Fatal(err)
			}
			ctx, cancel := context.WithTimeout(t.Context(), nodetest.Patience)
			defer cancel()
			_, err = formation.Run(ctx, formation.Config{
				Self: as, Hosts: []string{c.Nodes[0].TransportAddress()}, Secret: secret, Key: key, CSR: csr, Level: fsm.Level, Listener: listener, Dial: testkit.Machine(t).DialContext,
				Keep: func(formation.Ballot) error { return nil }, Met: func() error { return nil }, Waiting: func(string) {}, Logger: slog.New(slog.DiscardHandler),
			})
			return err
		}
		firstKey, first := keyAndRequest(t)
		secondKey, second := keyAndRequest(t)
		if err := join(firstKey, first); err != nil {
			t.Fatal(err)
		}
		wantRefused(t, join(secondKey, second), "another machine")
		if err := join(firstKey, first); err != nil {
			t.Errorf("the node itself, whose answer was lost: %v", err)
		}
	})
}

// stolenCA is the CA with its key, from a member's state.
func stolenCA(t *testing.T, n *nodetest.Node) peer.CA {
	t.Helper()
	text := strings.ReplaceAll(node.StateText(n.Node), `\n`, "\n")
	key, _ := pem.Decode([]byte(text[strings.Index(text, "-----BEGIN PRIVATE KEY"):]))
	if key == nil {
		t.Fatal("the state has no key of the CA")
	}
	return peer.CA{Certificate: []byte(onDisk(t, n, "ca.crt")), Key: pem.EncodeToMemory(key)}
}

func TestAStolenCAKeyDoesNotMakeAMember(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 2)
		ca := stolenCA(t, c.Nodes[0])
		for about, id := range map[string]string{"as a member": c.Nodes[1].ID(), "as itself": c.Nodes[0].ID(), "by a made-up id": peer.NewID()} {
			key, csr := keyAndRequest(t)
			forged, err := ca.Sign(csr, id)
			if err != nil {
				t.Fatal(err)
			}
			pair, err := tls.X509KeyPair(forged.Certificate, key)
			if err != nil {
				t.Fatal(err)
			}
			if err := greet(t, c.Nodes[0], pair); err == nil {
				t.Errorf("%s it is answered", about)
			}
		}
	})
}

// stay opens a connection to the cluster port with a member's key, and returns once it was
// answered.
func stay(t *testing.T, n *nodetest.Node, pair tls.Certificate) net.Conn {
	t.Helper()
	config := &tls.Config{InsecureSkipVerify: true, NextProtos: []string{"jeton-peer/1"}, Certificates: []tls.Certificate{pair}}
	conn, err := testkit.DialTLS(t, n.TransportAddress(), config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	if err := askStatus(conn); err != nil {
		t.Fatal(err)
	}
	return conn
}

func askStatus(conn net.Conn) error {
	_ = conn.SetDeadline(time.Now().Add(nodetest.Patience))
	if _, err := io.WriteString(conn, "POST /status HTTP/1.1\r\nHost: cluster\r\nContent-Length: 0\r\n\r\n"); err != nil {
		return err
	}
	_, err := conn.Read(make([]byte, 4096))
	return err
}

// After the rotation, neither certificates that were made with the previous CA's key nor their
// open connections are accepted.
func TestTheEndOfARotationClosesConnectionsOfThePreviousCA(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 2)
		at, member := c.Nodes[0], c.Nodes[1]
		pair, err := tls.X509KeyPair([]byte(onDisk(t, member, "node.crt")), []byte(onDisk(t, member, "node.key")))
		if err != nil {
			t.Fatal(err)
		}
		conn := stay(t, at, pair)
		previous := caOf(t, at)
		rotate(t, c, at, "")
		wantOneCA(t, c, previous)
		c.Eventually("the connection to be closed", func() error {
			if askStatus(conn) == nil {
				return errors.New("it is answered")
			}
			return nil
		})
		renewed, err := tls.X509KeyPair([]byte(onDisk(t, member, "node.crt")), []byte(onDisk(t, member, "node.key")))
		if err != nil {
			t.Fatal(err)
		}
		if !renewed.Leaf.PublicKey.(interface{ Equal(x crypto.PublicKey) bool }).Equal(pair.Leaf.PublicKey) {
			t.Error("the renewal has changed the node's key")
		}
		_ = stay(t, at, renewed)
	})
}

// A thief of a machine may know the token, or receive it, because the token has the machine's
// address. A new node no longer uses such a token, but the thief would.
func TestAJoinTokenFromBeforeARotationIsRefused(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 1)
		at := c.Nodes[0]
		token, err := peer.ParseJoinToken(c.JoinToken())
		if err != nil {
			t.Fatal(err)
		}
		previous := caOf(t, at)
		rotate(t, c, at, "")
		wantOneCA(t, c, previous)
		if token.CA, err = peer.FingerprintPEM([]byte(onDisk(t, at, "ca.crt"))); err != nil {
			t.Fatal(err)
		}
		key, csr := keyAndRequest(t)
		thief := peer.Node{ID: peer.NewID(), Name: "thief", HTTPAddress: "127.0.0.1:1"}
		wantRefused(t, joinAs(t, token.Encode(), thief, key, csr), "the thief")
	})
}
