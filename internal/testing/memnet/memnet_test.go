package memnet

import (
	"bytes"
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/net/nettest"

	"jeton/internal/system/machine"
)

func connected(t *testing.T, m machine.Machine) (near, far net.Conn) {
	t.Helper()
	l, err := m.Listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if near, err = m.DialContext(t.Context(), "tcp", l.Addr().String()); err != nil {
		t.Fatal(err)
	}
	if far, err = l.Accept(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { near.Close(); far.Close() })
	return near, far
}

func TestAConnectionKeepsTheContractOfNetConn(t *testing.T) {
	nettest.TestConn(t, func() (near, far net.Conn, stop func(), err error) {
		n := New()
		near, far = connected(t, machine.Machine{Network: n})
		return near, far, n.Close, nil
	})
}

func TestMemoryFailsAsTheOperatingSystemDoes(t *testing.T) {
	for name, m := range map[string]machine.Machine{"memory": {Network: New()}, "system": {}} {
		t.Run(name, func(t *testing.T) {
			want := func(what string, got, want error) {
				t.Helper()
				if !errors.Is(got, want) {
					t.Errorf("%s: %v, want %v", what, got, want)
				}
			}
			l, err := m.Listen("localhost:0")
			if err != nil {
				t.Fatal(err)
			}
			_, err = m.Listen(l.Addr().String())
			want("a second listener", err, machine.EADDRINUSE)
			_ = l.(interface{ SetDeadline(time.Time) error }).SetDeadline(time.Now())
			_, err = l.Accept()
			want("accepting after the deadline", err, os.ErrDeadlineExceeded)
			l.Close()
			_, err = l.Accept()
			want("accepting after Close", err, net.ErrClosed)

			near, far := connected(t, m)
			_, _ = near.Write([]byte("a"))
			_ = near.(interface{ CloseWrite() error }).CloseWrite()
			if got, err := io.ReadAll(far); string(got) != "a" || err != nil {
				t.Errorf("before the end of one direction: %q, %v", got, err)
			}
			_, err = far.Write([]byte("b"))
			want("writing in the other direction", err, nil)

			near, far = connected(t, m)
			_ = far.(interface{ SetLinger(int) error }).SetLinger(0)
			far.Close()
			_, err = near.Read(make([]byte, 1))
			want("reading after a reset", err, machine.ECONNRESET)
		})
	}
}

func TestAPortWithoutAListenerRefuses(t *testing.T) {
	if _, err := New().DialContext(t.Context(), "tcp", "127.0.0.1:80"); !errors.Is(err, machine.ECONNREFUSED) {
		t.Error(err)
	}
}

func TestVirtualTimePassesWhileAWriterWaitsForItsReader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		near, _ := connected(t, machine.Machine{Network: New()})
		began := time.Now()
		_ = near.SetWriteDeadline(began.Add(time.Hour))
		n, err := near.Write(bytes.Repeat([]byte("a"), window+1))
		if n != window || !errors.Is(err, os.ErrDeadlineExceeded) || time.Since(began) != time.Hour {
			t.Errorf("%d bytes after %s: %v", n, time.Since(began), err)
		}
	})
}
