package dnscache

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"runtime"
	"slices"
	"sync"
	"time"
)

const (
	// dnsPatience is how long a lookup may take before the remembered addresses are used. It counts from the start
	// of the lookup, so the dials that join a hanging lookup do not wait.
	dnsPatience = 250 * time.Millisecond
	// dnsTimeout lets the system ask its second name server after five seconds. It is below a client's limit for a
	// connection, so that the client's error can name the resolver.
	dnsTimeout = 8 * time.Second
	// dnsMaxAddresses bounds the remembered addresses of one name.
	dnsMaxAddresses = 16
)

type (
	lookupFunc = func(ctx context.Context, network, host string) ([]netip.Addr, error)
	dialFunc   = func(ctx context.Context, network, address string) (net.Conn, error)
)

// dnsCache asks the resolver for every connection, and uses remembered addresses only while the resolver fails or hangs.
type dnsCache struct {
	lookup lookupFunc
	dial   dialFunc
	file   string // "" for none
	log    *slog.Logger

	saving sync.Mutex // is separate from mu, so that a slow disk does not delay every dial
	mu     sync.Mutex
	names  map[string]dnsEntry
}

type dnsEntry struct {
	// known has the resolver's last response. Until a connection has confirmed that response, the previous
	// addresses follow it.
	known   []netip.Addr
	running *dnsLookup // nil between lookups
	failing bool       // the resolver has failed in the last lookup
	settled bool       // a lookup has ended since this process started
}

type dnsLookup struct {
	began time.Time
	done  chan struct{} // is closed once found and err are set
	found []netip.Addr
	err   error
}

func newDNSCache(lookup lookupFunc, dial dialFunc, file string, log *slog.Logger) *dnsCache {
	c := &dnsCache{lookup: lookup, dial: dial, file: file, log: log, names: map[string]dnsEntry{}}
	for host, known := range readDNSFile(file) {
		c.names[host] = dnsEntry{known: known}
	}
	return c
}

func needsResolver(host string) bool {
	_, err := netip.ParseAddr(host)
	return err != nil && host != "" && host != "localhost"
}

func resolverFailed(err error) bool {
	var dns *net.DNSError
	return errors.As(err, &dns) && !dns.IsNotFound
}

// confirmingLookup returns a lookup that confirms "no such host" with StrictErrors. Without that option, Go reports
// only one query's error, which can hide a SERVFAIL for a search domain or for the other address family. The first
// attempt is not strict, because one broken search domain would then make every name fail.
func confirmingLookup(r *net.Resolver) lookupFunc {
	// Only Go's resolver has StrictErrors. Outside of Linux, it may not know the system's name servers.
	strict := &net.Resolver{StrictErrors: true, PreferGo: r.PreferGo || runtime.GOOS == "linux", Dial: r.Dial}
	return func(ctx context.Context, network, host string) ([]netip.Addr, error) {
		if found, err := r.LookupNetIP(ctx, network, host); err == nil || resolverFailed(err) {
			return found, err
		}
		return strict.LookupNetIP(ctx, network, host)
	}
}

// Refresh looks up a host in the background, so that its addresses are known before they are needed.
func (c *dnsCache) Refresh(host string) {
	if needsResolver(host) {
		c.start(host)
	}
}

// addresses returns the resolver's response. If there is none, it returns the remembered addresses with an error.
func (c *dnsCache) addresses(ctx context.Context, host string) ([]netip.Addr, error) {
	if !needsResolver(host) {
		return c.lookup(ctx, "ip", host)
	}
	e := c.start(host)
	var overdue <-chan time.Time
	if len(e.known) > 0 || e.failing {
		overdue = time.After(time.Until(e.running.began.Add(dnsPatience)))
	}
	var err error = &net.DNSError{Name: host, Err: "no response", IsTimeout: true}
	select {
	case <-e.running.done:
		if err = e.running.err; !resolverFailed(err) {
			return e.running.found, err
		}
	case <-overdue:
	case <-ctx.Done():
		if errors.Is(ctx.Err(), context.Canceled) { // that says nothing about the resolver
			return nil, ctx.Err()
		}
	}
	return c.entry(host).known, fmt.Errorf("the DNS resolver fails (%w)", err)
}

// start returns the host's entry, which has a running lookup.
func (c *dnsCache) start(host string) dnsEntry {
	return c.update(host, func(e *dnsEntry) {
		if e.running == nil {
			e.running = &dnsLookup{began: time.Now(), done: make(chan struct{})}
			go c.resolve(host, e.running)
		}
	})
}

// resolve outlives the dial that has started it, so that a late response still counts.
func (c *dnsCache) resolve(host string, l *dnsLookup) {
	defer close(l.done)
	ctx, cancel := context.WithTimeout(context.Background(), dnsTimeout)
	defer cancel()
	l.found, l.err = c.lookup(ctx, "ip", host)
	for i, address := range l.found {
		l.found[i] = address.Unmap()
	}
	failing := resolverFailed(l.err)
	switch before := c.entry(host); {
	case failing && !before.failing:
		c.log.Warn("the DNS resolver fails, so only the last known addresses of this name are used; check this machine's name servers",
			"name", host, "addresses", before.known, "error", l.err)
	case !failing && before.failing:
		c.log.Info("the DNS resolver responds again", "name", host)
	}
	c.update(host, func(e *dnsEntry) {
		e.running, e.failing, e.settled = nil, failing, true
		if l.err == nil {
			e.known = mergeAddresses(l.found, e.known)
		} else if !failing { // no such host
			e.known = nil
		}
	})
}

// mergeAddresses sorts the response, because a resolver that rotates its records would change the file at every dial.
func mergeAddresses(response, previous []netip.Addr) []netip.Addr {
	all := slices.SortedFunc(slices.Values(response), netip.Addr.Compare)
	for _, address := range previous {
		if !slices.Contains(all, address) {
			all = append(all, address)
		}
	}
	return all[:min(len(all), dnsMaxAddresses)]
}

func (c *dnsCache) entry(host string) dnsEntry {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.names[host]
}

// update edits the host's entry and returns it. It saves the addresses if they have changed.
func (c *dnsCache) update(host string, edit func(*dnsEntry)) dnsEntry {
	c.mu.Lock()
	e := c.names[host]
	before := e.known
	edit(&e)
	c.names[host] = e
	c.mu.Unlock()
	if c.file != "" && !slices.Equal(before, e.known) {
		if err := c.save(host); err != nil {
			c.log.Warn("cannot save a node's address, so a restart will need the DNS resolver; make the directory writable", "file", c.file, "error", err)
		}
	}
	return e
}
