package memnet

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"jeton/internal/system/machine"
)

// pair is a connection from the host "client" to the host "server".
type pair struct {
	*Network
	near, far net.Conn
	address   string
}

func withPair(t *testing.T, story func(t *testing.T, p pair)) {
	synctest.Test(t, func(t *testing.T) {
		n := New()
		defer n.Close()
		l, err := n.Host("server").Listen("127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		p := pair{Network: n, address: l.Addr().String()}
		if p.near, err = n.Host("client").DialContext(t.Context(), "tcp", p.address); err != nil {
			t.Fatal(err)
		}
		if p.far, err = l.Accept(); err != nil {
			t.Fatal(err)
		}
		story(t, p)
	})
}

// wantRead reads for up to a minute. A nil error stands for the end of the stream.
func wantRead(t *testing.T, c net.Conn, want string, wantErr error) {
	t.Helper()
	_ = c.SetReadDeadline(time.Now().Add(time.Minute))
	if got, err := io.ReadAll(c); string(got) != want || !errors.Is(err, wantErr) {
		t.Errorf("read %q, %v; want %q, %v", got, err, want, wantErr)
	}
}

func send(t *testing.T, c net.Conn, data string) {
	t.Helper()
	if _, err := io.WriteString(c, data); err != nil {
		t.Error(err)
	}
}

func TestAFrozenLinkHidesDataAndTheClose(t *testing.T) {
	withPair(t, func(t *testing.T, p pair) {
		p.Watch(func(w Write) {
			if w.From == "client" && w.To == "server" && w.ByDialer && string(w.Data) == "second" {
				w.Link.Freeze()
			}
		})
		send(t, p.near, "first")
		send(t, p.near, "second")
		p.near.Close()
		wantRead(t, p.far, "first", os.ErrDeadlineExceeded)
		send(t, p.far, "response")
	})
}

func TestACrawlingLinkDeliversEverythingBeforeTheClose(t *testing.T) {
	withPair(t, func(t *testing.T, p pair) {
		p.Watch(func(w Write) { w.Link.Crawl(10) })
		began := time.Now()
		send(t, p.near, "0123456789")
		p.near.Close()
		wantRead(t, p.far, "0123456789", nil)
		if took := time.Since(began); took != time.Second {
			t.Errorf("ten bytes took %s", took)
		}
	})
}

func TestAResetReachesBothEnds(t *testing.T) {
	withPair(t, func(t *testing.T, p pair) {
		p.Watch(func(w Write) { w.Link.Reset() })
		if _, err := io.WriteString(p.near, "request"); !errors.Is(err, machine.ECONNRESET) {
			t.Error(err)
		}
		wantRead(t, p.far, "", machine.ECONNRESET)
	})
}

func TestAFrozenHostAcceptsConnectionsAndRespondsLater(t *testing.T) {
	withPair(t, func(t *testing.T, p pair) {
		p.Host("server").Freeze()
		if _, err := p.DialContext(t.Context(), "tcp", p.address); err != nil {
			t.Error(err)
		}
		send(t, p.far, "response")
		p.far.Close()
		wantRead(t, p.near, "", os.ErrDeadlineExceeded)
		p.Host("server").Resume()
		wantRead(t, p.near, "response", nil)
	})
}

func TestAVanishedHostResetsOldConnectionsAfterItsReboot(t *testing.T) {
	withPair(t, func(t *testing.T, p pair) {
		p.Host("server").Vanish()
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if _, err := p.DialContext(ctx, "tcp", p.address); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("a dial: %v", err)
		}
		p.far.Close()
		p.Host("server").Reboot()
		wantRead(t, p.near, "", os.ErrDeadlineExceeded)
		send(t, p.near, "request")
		wantRead(t, p.near, "", machine.ECONNRESET)
	})
}
