//go:build linux

package main

import (
	"bytes"
	"context"
	"net"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"
)

// tcpWindow is the most that Linux has in flight on a connection by default (net.ipv4.tcp_wmem).
const tcpWindow = 4 << 20

// link is the network between two places.
type link struct {
	rtt atomic.Int64 // in nanoseconds; half of it for each direction
	cut atomic.Bool  // nothing arrives meanwhile, and no connection is closed
}

func newLink(rtt time.Duration) *link {
	l := new(link)
	l.rtt.Store(int64(rtt))
	return l
}

// A route returns a function that says which link a connection takes at the moment.
type route func(net.Conn) func() *link

func always(l *link) route {
	return func(net.Conn) func() *link { return func() *link { return l } }
}

// startProxy forwards TCP connections with a delay. Unlike netem, it needs no privileges.
func startProxy(target string, route route) (net.Listener, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	go func() {
		for {
			in, err := l.Accept()
			if err != nil {
				return
			}
			out, err := net.Dial("tcp", target)
			if err != nil {
				_ = in.Close()
				continue
			}
			go func() {
				via := route(in)
				go forward(in, out, via)
				forward(out, in, via)
			}()
		}
	}()
	return l, nil
}

func forward(from, to net.Conn, via func() *link) {
	type packet struct {
		data []byte
		due  time.Time
	}
	unacknowledged := semaphore.NewWeighted(tcpWindow)
	inFlight := make(chan packet, 1024)
	defer close(inFlight)
	go func() {
		defer to.Close()
		for next := range inFlight {
			time.Sleep(time.Until(next.due))
			for via().cut.Load() {
				time.Sleep(10 * time.Millisecond)
			}
			_, _ = to.Write(next.data) // the other direction notices a broken connection
			time.AfterFunc(time.Duration(via().rtt.Load()/2), func() { unacknowledged.Release(int64(len(next.data))) })
		}
	}()
	for buffer := make([]byte, 32<<10); ; {
		n, err := from.Read(buffer)
		if err != nil {
			return
		}
		_ = unacknowledged.Acquire(context.Background(), int64(n)) // cannot fail
		inFlight <- packet{bytes.Clone(buffer[:n]), time.Now().Add(time.Duration(via().rtt.Load() / 2))}
	}
}
