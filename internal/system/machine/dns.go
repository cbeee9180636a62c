package machine

import (
	"log/slog"
	"net"

	"jeton/client/dnscache"
)

// DNSCache returns a cache for the machine's resolver. If file is "", the addresses stay in memory.
func (m Machine) DNSCache(file string, log *slog.Logger) *dnscache.Cache {
	lookup := m.LookupNetIP
	if m.Network == nil {
		lookup = dnscache.ConfirmingLookup(net.DefaultResolver)
	}
	return dnscache.New(lookup, m.DialContext, file, log)
}
