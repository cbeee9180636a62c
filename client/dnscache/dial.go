package dnscache

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"time"
)

// attemptDelay is the head start that each address of a name has over the next address, as in RFC 8305.
const attemptDelay = 250 * time.Millisecond

// DialContext connects to host:port. The caller must verify the other side with TLS.
func (c *Cache) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil || !needsResolver(host) {
		return c.dial(ctx, network, address)
	}
	addresses, unresolved := c.addresses(ctx, host)
	if len(addresses) == 0 {
		return nil, &net.OpError{Op: "dial", Net: network, Err: unresolved}
	}
	var late dnsEntry
	if unresolved != nil {
		late = c.entry(host)
	}
	conn, err := c.dialFirst(ctx, network, addresses, port, late.running)
	if err != nil && late.running != nil && !late.settled {
		// A command that exited now would never learn a node's new address from a slow resolver.
		select {
		case <-late.running.done:
			if late.running.err == nil {
				return c.dialFirst(ctx, network, late.running.found, port, nil)
			}
		case <-ctx.Done():
		}
	}
	switch {
	case err != nil && unresolved != nil:
		err = fmt.Errorf("%w; cannot connect to the last known address (%w)", unresolved, err)
	case err == nil && unresolved == nil:
		confirmed := mergeAddresses(addresses, nil)
		c.update(host, func(e *dnsEntry) {
			if len(e.known) > 0 && e.known[0] == confirmed[0] { // otherwise the resolver has responded again meanwhile
				e.known = confirmed
			}
		})
	}
	return conn, err
}

// dialFirst returns the first connection that one of the addresses accepts, or the first error. If the lookup late
// is not nil and ends meanwhile, its addresses are tried too.
func (c *Cache) dialFirst(ctx context.Context, network string, addresses []netip.Addr, port string, late *dnsLookup) (net.Conn, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	conns, failures := make(chan net.Conn), make(chan error, len(addresses)+dnsMaxAddresses)
	try := func(address netip.Addr) {
		conn, err := c.dial(ctx, network, net.JoinHostPort(address.String(), port))
		if err != nil {
			failures <- err
			return
		}
		select {
		case conns <- conn:
		case <-ctx.Done():
			_ = conn.Close()
			failures <- ctx.Err()
		}
	}
	var (
		first    error
		resolved <-chan struct{}
	)
	if late != nil {
		resolved = late.done
	}
	for untried, failed := alternateFamilies(addresses), 0; failed < len(addresses); {
		var next <-chan time.Time
		if len(untried) > 0 {
			go try(untried[0])
			untried, next = untried[1:], time.After(attemptDelay)
		}
		select {
		case conn := <-conns:
			return conn, nil
		case err := <-failures:
			first, failed = cmp.Or(first, err), failed+1
		case <-resolved:
			found := mergeAddresses(late.found, nil)
			addresses, untried, resolved = slices.Concat(addresses, found), slices.Concat(alternateFamilies(found), untried), nil
		case <-next:
		}
	}
	return nil, first
}

// alternateFamilies interleaves IPv6 and IPv4, as in RFC 8305. It keeps the first address, and each family's order.
func alternateFamilies(addresses []netip.Addr) (ordered []netip.Addr) {
	for rest, i := slices.Clone(addresses), 0; len(rest) > 0; {
		taken := rest[i]
		ordered, rest = append(ordered, taken), slices.Delete(rest, i, i+1)
		i = max(0, slices.IndexFunc(rest, func(a netip.Addr) bool { return a.Is4() != taken.Is4() }))
	}
	return ordered
}
