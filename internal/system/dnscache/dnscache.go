// Package dnscache keeps nodes reachable by name while the DNS resolver fails. Only TLS can tell whether a
// remembered address still belongs to its node, so connections without TLS must not use this package.
//
// The module jeton/client has generated copies of the files dns_*.go, which therefore export no type or function.
package dnscache

import (
	"context"
	"log/slog"
	"net"
	"net/netip"

	"jeton/internal/system/machine"
)

// FileName names a cache's file in a node's data directory, and in an enrolled directory.
const FileName = "dns.json"

// Cache remembers the addresses of host names.
type Cache = dnsCache

// New returns a Cache for a machine's resolver. If file is "", the addresses stay in memory.
func New(on machine.Machine, file string, log *slog.Logger) *Cache {
	return newDNSCache(Lookup(on), on.DialContext, file, log)
}

// Lookup returns a machine's uncached lookup function, whose errors ResolverFailed can classify.
func Lookup(on machine.Machine) lookupFunc {
	if on.Network != nil {
		return on.LookupNetIP
	}
	return confirmingLookup(net.DefaultResolver)
}

// Stored returns the addresses that a cache's file has for a host.
func Stored(file, host string) []netip.Addr { return readDNSFile(file)[host] }

// ResolverFailed reports whether an error comes from a resolver that has not said whether the name exists.
func ResolverFailed(err error) bool { return resolverFailed(err) }

// LookupHost returns the addresses that DialContext would try.
func (c *dnsCache) LookupHost(ctx context.Context, host string) ([]string, error) {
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
