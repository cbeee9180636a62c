// The tests of jeton/client/dnscache are here, because the client's module cannot import the test kits.

package machine_test

import (
	"context"
	"log/slog"
	"net"
	"net/netip"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"jeton/client/dnscache"
	"jeton/internal/testing/testkit"
)

const (
	// These repeat the constants of package dnscache.
	dnsPatience, dnsTimeout, attemptDelay = 250 * time.Millisecond, 8 * time.Second, 250 * time.Millisecond

	nodeName = "node0.test"
	// The node accepts connections at the first two addresses.
	oldIP, newIP, refusingIP, hangingIP = "10.0.0.1", "10.0.0.2", "10.0.0.3", "10.0.0.4"
	workingIPv6, hangingIPv6            = "fd00::1", "fd00::4"
)

// caller is a process that dials one node by its name.
type caller struct {
	*testing.T
	cache    *dnscache.Cache
	file     string
	log      testkit.Log
	response atomic.Pointer[response]
}

type response struct {
	after time.Duration
	ips   []string
	err   error
}

var (
	silence    = response{after: time.Hour}
	failure    = response{err: &net.DNSError{Name: nodeName, Err: "server misbehaving"}}
	noSuchHost = response{err: &net.DNSError{Name: nodeName, Err: "no such host", IsNotFound: true}}
)

func at(ips ...string) response { return response{ips: ips} }

func slowly(r response) response {
	r.after = 5 * time.Second
	return r
}

// tell plays a story in virtual time, after the caller has reached the node at oldIP.
func tell(t *testing.T, play func(*caller)) {
	synctest.Test(t, func(t *testing.T) {
		defer time.Sleep(dnsTimeout) // for the last lookup
		c := &caller{T: t, file: filepath.Join(t.TempDir(), dnscache.FileName)}
		c.restart()
		c.resolver(at(oldIP))
		c.reaches(oldIP, 0)
		play(c)
	})
}

func (c *caller) restart() {
	c.cache = dnscache.New(c.lookup, connect, c.file, slog.New(slog.NewTextHandler(&c.log, nil)))
}

// resolver sets the response to later lookups, once the running lookup has ended.
func (c *caller) resolver(r response) {
	time.Sleep(2 * dnsTimeout)
	c.response.Store(&r)
}

func (c *caller) lookup(ctx context.Context, _, host string) (found []netip.Addr, err error) {
	r := c.response.Load()
	select {
	case <-time.After(r.after):
	case <-ctx.Done():
		return nil, &net.DNSError{Name: host, Err: "i/o timeout", IsTimeout: true}
	}
	for _, ip := range r.ips {
		found = append(found, netip.MustParseAddr(ip))
	}
	return found, r.err
}

type connection struct {
	net.Conn
	ip string
}

func connect(ctx context.Context, _, address string) (net.Conn, error) {
	switch ip, _, _ := net.SplitHostPort(address); ip {
	case refusingIP:
		return nil, syscall.ECONNREFUSED
	case hangingIP, hangingIPv6:
		<-ctx.Done()
		return nil, ctx.Err()
	default:
		return connection{ip: ip}, nil
	}
}

func (c *caller) dial(takes time.Duration) (net.Conn, error) {
	c.Helper()
	began := time.Now()
	conn, err := c.cache.DialContext(c.Context(), "tcp", nodeName+":9200")
	if took := time.Since(began); took != takes {
		c.Errorf("the dial takes %s, want %s", took, takes)
	}
	return conn, err
}

func (c *caller) reaches(ip string, takes time.Duration) {
	c.Helper()
	if conn, err := c.dial(takes); conn != (connection{ip: ip}) {
		c.Fatalf("the dial returns %v, %v; want %s", conn, err, ip)
	}
}

func (c *caller) fails(message string, takes time.Duration) {
	c.Helper()
	if conn, err := c.dial(takes); err == nil || !strings.Contains(err.Error(), message) {
		c.Fatalf("the dial returns %v, %v; want %q", conn, err, message)
	}
}

func TestDialsDoNotWaitForAHangingResolver(t *testing.T) {
	tell(t, func(c *caller) {
		for range 3 {
			c.resolver(silence)
			c.reaches(oldIP, dnsPatience)
			c.reaches(oldIP, 0)
		}
		c.resolver(at(newIP))
		c.reaches(newIP, 0)
		if log := c.log.String(); strings.Count(log, "resolver fails") != 1 || strings.Count(log, "responds again") != 1 {
			c.Errorf("want one line for the outage and one for its end:\n%s", log)
		}
	})
}

func TestAnAddressSurvivesARestartButNotNoSuchHost(t *testing.T) {
	tell(t, func(c *caller) {
		c.resolver(failure)
		c.restart()
		c.reaches(oldIP, 0)
		c.resolver(noSuchHost)
		c.fails("no such host", 0)
		c.resolver(failure)
		c.fails("the DNS resolver fails", 0)
		c.restart()
		c.resolver(silence)
		c.fails("the DNS resolver fails", dnsTimeout)
		c.fails("the DNS resolver fails", dnsPatience)
		c.fails("the DNS resolver fails", 0)
	})
}

func TestALateResponseCounts(t *testing.T) {
	tell(t, func(c *caller) {
		c.resolver(slowly(at(newIP)))
		c.reaches(oldIP, dnsPatience)
		c.resolver(slowly(noSuchHost))
		c.reaches(newIP, dnsPatience)
		c.resolver(slowly(noSuchHost))
		c.fails("no such host", 5*time.Second)
	})
}

func TestAWorkingAddressIsKeptUntilAnotherAddressWorks(t *testing.T) {
	tell(t, func(c *caller) {
		c.resolver(at(refusingIP))
		c.fails("refused", 0) // a resolver that responds has the last word
		c.resolver(failure)
		c.reaches(oldIP, 0)
		c.resolver(at(hangingIP, newIP))
		c.reaches(newIP, attemptDelay)
		if stored := testkit.ReadFile(c.T, c.file); strings.Contains(stored, oldIP) {
			c.Errorf("the file still has the old address: %s", stored)
		}
	})
}

func TestANewProcessWaitsOnceForTheResolverIfItsNodeHasMoved(t *testing.T) {
	tell(t, func(c *caller) {
		testkit.WriteFile(c.T, c.file, `{"`+nodeName+`":["`+refusingIP+`"]}`)
		c.restart()
		c.resolver(silence)
		c.fails("the last known address", dnsTimeout)
		c.fails("the last known address", dnsPatience)
		c.resolver(slowly(at(newIP)))
		c.restart()
		c.reaches(newIP, 5*time.Second)
	})
}

func TestALateResponseRescuesADialThatHangsAtThePreviousAddress(t *testing.T) {
	tell(t, func(c *caller) {
		testkit.WriteFile(c.T, c.file, `{"`+nodeName+`":["`+hangingIP+`"]}`)
		c.restart()
		c.resolver(slowly(at(newIP)))
		c.reaches(newIP, 5*time.Second)
	})
}

func TestADamagedFileIsReplaced(t *testing.T) {
	tell(t, func(c *caller) {
		for _, damaged := range []string{"", "null", `{"node0.test":["10.`, `{"node0.test":[""]}`} {
			testkit.WriteFile(c.T, c.file, damaged)
			c.restart()
			c.reaches(oldIP, 0)
			if stored := dnscache.Stored(c.file, nodeName); len(stored) != 1 || stored[0].String() != oldIP {
				c.Errorf("after %q, the file has %v", damaged, stored)
			}
		}
	})
}

func TestABrokenAddressFamilyDelaysADialOnlyOnce(t *testing.T) {
	tell(t, func(c *caller) {
		c.resolver(at(hangingIPv6, hangingIPv6, hangingIPv6, newIP))
		c.reaches(newIP, attemptDelay)
		c.resolver(at(workingIPv6, hangingIP, hangingIP, hangingIP))
		c.reaches(workingIPv6, 0)
		c.resolver(failure) // the cached addresses begin with IPv4
		c.reaches(workingIPv6, attemptDelay)
	})
}
