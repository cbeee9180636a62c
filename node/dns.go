package node

import (
	"cmp"
	"strings"

	"jeton/client/dnscache"
)

// openDNS returns the cache through which this node dials the others. It also records the names on which this node
// listens, because settings.Load needs their addresses at the next start.
func (n *Node) openDNS() *dnscache.Cache {
	s, cache := n.opts.Settings, n.opts.Machine.DNSCache(n.id.path(dnscache.FileName), n.log)
	for _, host := range []string{cmp.Or(s.HTTPHost, s.NetworkHost), cmp.Or(s.TransportHost, s.NetworkHost)} {
		if !strings.HasPrefix(host, "_") { // as in _site_
			cache.Refresh(host)
		}
	}
	return cache
}
