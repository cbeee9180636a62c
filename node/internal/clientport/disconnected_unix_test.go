//go:build unix

package clientport

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"sync"
	"testing"

	"jeton/internal/overload"
	"jeton/internal/system/sockets"
	"jeton/internal/testing/testkit"
)

// impatientConn gives up instead of waiting for the server's response.
type impatientConn struct{ net.Conn }

func (impatientConn) Read([]byte) (int, error) { return 0, errors.New("the client gave up") }

func TestALateNodeSkipsTheHandshakeOfAClientThatHasLeft(t *testing.T) {
	errAdmitted := errors.New("the test needs no cryptography")
	for name, c := range map[string]struct {
		afterHello func(*net.TCPConn) error
		want       error
	}{
		"the client waits":  {func(*net.TCPConn) error { return nil }, errAdmitted},
		"the client closes": {(*net.TCPConn).Close, errHandshakeShed},
		"the client resets": {func(c *net.TCPConn) error { return errors.Join(c.SetLinger(0), c.Close()) }, errHandshakeShed},
	} {
		t.Run(name, func(t *testing.T) {
			var work sync.WaitGroup
			t.Cleanup(work.Wait)
			paused, resume := context.WithCancel(t.Context())
			defer resume()
			gate := overload.New()
			work.Go(func() { gate.Run(t.Context(), func() { <-paused.Done() }) })
			testkit.Eventually(t, "the node to be late", gate.IsLate)

			client, server := connect(t, gate)
			_ = tls.Client(impatientConn{client}, &tls.Config{ServerName: "node0"}).Handshake()
			limited := &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return nil, errAdmitted }}
			limitHandshakes(limited, gate)
			config := &tls.Config{GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
				if err := c.afterHello(client); err != nil {
					return nil, err
				}
				resume()
				return limited.GetConfigForClient(hello)
			}}

			if err := tls.Server(server, config).HandshakeContext(connContext(t.Context(), server)); !errors.Is(err, c.want) {
				t.Errorf("the handshake ended with %q, want %q", err, c.want)
			}
		})
	}
}

// connect returns both ends of a TCP connection to a node's listener.
func connect(t *testing.T, gate *overload.Gate) (client *net.TCPConn, server net.Conn) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	if client, err = net.DialTCP("tcp", nil, listener.Addr().(*net.TCPAddr)); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = client.Close() })
	if server, err = (limitedListener{listener, sockets.NewLimiter(minClientConnections), gate}).Accept(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Close() })
	return client, server
}
