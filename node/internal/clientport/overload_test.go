package clientport

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"jeton/internal/overload"
	"jeton/internal/system/sockets"
)

// pipeListener accepts the server's ends of pipes, so that a test can use virtual time.
type pipeListener struct {
	net.Listener
	conns chan net.Conn
}

func (l pipeListener) Accept() (net.Conn, error) {
	if conn, open := <-l.conns; open {
		return conn, nil
	}
	return nil, net.ErrClosed
}

type connFrom struct {
	net.Conn
	address string
}

func (c connFrom) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.ParseIP(c.address), Port: 1234} }

func TestALateNodeShedsOnlyTheConnectionsOfAFlood(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const flooder, neighbour, round = "192.0.2.1", "192.0.2.2", 100 * time.Millisecond
		var (
			work                        sync.WaitGroup
			accepted, shed, ofNeighbour atomic.Int64
		)
		ctx, stop := context.WithCancel(t.Context())
		gate, pipes := overload.New(), pipeListener{conns: make(chan net.Conn)}
		work.Go(func() { gate.Run(ctx, func() { time.Sleep(round) }) })

		errAdmitted := errors.New("the test needs no cryptography")
		config := &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return nil, errAdmitted }}
		limitHandshakes(config, gate)
		serve := func(conn net.Conn) {
			defer conn.Close()
			switch err := tls.Server(conn, config).HandshakeContext(connContext(t.Context(), conn)); {
			case errors.Is(err, errHandshakeShed):
				shed.Add(1)
			case errors.Is(err, errAdmitted) && sockets.Source(conn.RemoteAddr().String()) == neighbour:
				ofNeighbour.Add(1)
			}
		}
		work.Go(func() {
			listener := limitedListener{pipes, sockets.NewLimiter(1 << 20), gate}
			for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
				accepted.Add(1)
				work.Go(func() { serve(conn) })
			}
		})
		var dialed int64
		dial := func(from string) {
			client, server := net.Pipe()
			dialed++
			pipes.conns <- connFrom{server, from}
			work.Go(func() { _ = tls.Client(client, &tls.Config{ServerName: "node0"}).Handshake() })
		}

		const seconds = 5
		for range seconds {
			for range time.Second / round {
				for range 4 * runtime.GOMAXPROCS(0) { // a round admits one handshake for each core
					dial(flooder)
				}
				time.Sleep(round)
			}
			dial(neighbour)
		}
		close(pipes.conns)
		stop()
		work.Wait()

		if ofNeighbour.Load() != seconds {
			t.Errorf("%d of the neighbour's %d handshakes were admitted", ofNeighbour.Load(), seconds)
		}
		unread := dialed - accepted.Load()
		if counted := int64(gate.Shed()[overload.Handshake]); shed.Load() == 0 || unread == 0 || counted != shed.Load()+unread {
			t.Errorf("the node has shed %d handshakes, closed %d connections unread, and counted %d", shed.Load(), unread, counted)
		}
	})
}
