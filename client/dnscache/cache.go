// Package dnscache keeps nodes reachable by name while the DNS resolver fails. Only TLS can tell whether a
// remembered address still belongs to its node, so connections without TLS must not use this package.
//
// The package is exported only so that Jeton's server can share it. It may change in any release.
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

// FileName names a cache's file in a node's data directory, and in an enrolled directory.
const FileName = "dns.json"

type (
	// LookupFunc has the signature of [net.Resolver.LookupNetIP].
	LookupFunc = func(ctx context.Context, network, host string) ([]netip.Addr, error)
	// DialFunc has the signature of [net.Dialer.DialContext].
	DialFunc = func(ctx context.Context, network, address string) (net.Conn, error)
)

// Cache asks the resolver for every connection, and uses remembered addresses only while the resolver fails or hangs.
type Cache struct {
	lookup LookupFunc
	dial   DialFunc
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

// New returns a Cache. If file is "", the addresses stay in memory.
func New(lookup LookupFunc, dial DialFunc, file string, log *slog.Logger) *Cache {
	c := &Cache{lookup: lookup, dial: dial, file: file, log: log, names: map[string]dnsEntry{}}
	for host, known := range readDNSFile(file) {
		c.names[host] = dnsEntry{known: known}
	}
	return c
}

func needsResolver(host string) bool {
	_, err := netip.ParseAddr(host)
	return err != nil && host != "" && host != "localhost"
}

// ResolverFailed reports whether an error comes from a resolver that has not said whether the name exists.
func ResolverFailed(err error) bool {
	var dns *net.DNSError
	return errors.As(err, &dns) && !dns.IsNotFound
}

// ConfirmingLookup returns a lookup that confirms "no such host" with StrictErrors. Without that option, Go reports
// only one query's error, which can hide a SERVFAIL for a search domain or for the other address family. The first
// attempt is not strict, because one broken search domain would then make every name fail.
func ConfirmingLookup(r *net.Resolver) LookupFunc {
	// Only Go's resolver has StrictErrors. Outside of Linux, it may not know the system's name servers.
	strict := &net.Resolver{StrictErrors: true, PreferGo: r.PreferGo || runtime.GOOS == "linux", Dial: r.Dial}
	return func(ctx context.Context, network, host string) ([]netip.Addr, error) {
		if found, err := r.LookupNetIP(ctx, network, host); err == nil || ResolverFailed(err) {
			return found, err
		}
		return strict.LookupNetIP(ctx, network, host)
	}
}

// Refresh looks up a host in the background, so that its addresses are known before they are needed.
func (c *Cache) Refresh(host string) {
	if needsResolver(host) {
		c.start(host)
	}
}

// LookupHost returns the addresses that DialContext would try.
func (c *Cache) LookupHost(ctx context.Context, host string) ([]string, error) {
	addresses, err := c.addresses(ctx, host)
	if len(addresses) == 0 {
		return nil, err
	}
	hosts := make([]string, len(addresses))
	for i, address := range addresses {
		hosts[i] = address.Unmap().String()
	}
	return hosts, nil
}

// addresses returns the resolver's response. If there is none, it returns the remembered addresses with an error.
func (c *Cache) addresses(ctx context.Context, host string) ([]netip.Addr, error) {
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
		if err = e.running.err; !ResolverFailed(err) {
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
func (c *Cache) start(host string) dnsEntry {
	return c.update(host, func(e *dnsEntry) {
		if e.running == nil {
			e.running = &dnsLookup{began: time.Now(), done: make(chan struct{})}
			go c.resolve(host, e.running)
		}
	})
}

// resolve outlives the dial that has started it, so that a late response still counts.
func (c *Cache) resolve(host string, l *dnsLookup) {
	defer close(l.done)
	ctx, cancel := context.WithTimeout(context.Background(), dnsTimeout)
	defer cancel()
	l.found, l.err = c.lookup(ctx, "ip", host)
	for i, address := range l.found {
		l.found[i] = address.Unmap()
	}
	failing := ResolverFailed(l.err)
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

func (c *Cache) entry(host string) dnsEntry {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.names[host]
}

// update edits the host's entry and returns it. It saves the addresses if they have changed.
func (c *Cache) update(host string, edit func(*dnsEntry)) dnsEntry {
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
