package client

import (
	"net/netip"
	"slices"
	"strings"
	"time"
)

const (
	// A Guard reports up to maxAddresses source addresses for each loan in each addressPeriod.
	maxAddresses  = 4
	addressPeriod = 30 * time.Second
	// maxAddressBytes keeps a report with maxUses below the 1 MiB that a node accepts by default.
	maxAddressBytes = 256 << 10
	// maxHostBytes is enough for an IPv6 address with a zone.
	maxHostBytes = 64
)

// ruleUses describes the unreported requests that one rule has admitted with one loan.
type ruleUses struct {
	count uint64
	// from marks the slots of the loan's addresses that the requests came from. The last slot is the overflow.
	from [maxAddresses + 1]bool
}

// loanAddresses has the hosts that have used a loan in the current period. They are parsed only for a report,
// because parsing would slow down every request.
type loanAddresses struct {
	since time.Duration
	hosts []string
}

// slotOf returns the position of a host, and adds the host if it is new. It returns maxAddresses on overflow.
func (a *loanAddresses) slotOf(host string) int {
	if slot := slices.Index(a.hosts, host); slot >= 0 {
		return slot
	}
	slot := len(a.hosts)
	if slot < maxAddresses {
		a.hosts = append(a.hosts, strings.Clone(host))
	}
	return slot
}

// addAddresses adds the addresses of the latest of dueUses to the next report. Once the report is full, further uses
// get no entry, and the node records their addresses as unknown.
func (s *session) addAddresses(hosts []string, uses ruleUses) {
	if s.dueAddressBytes >= maxAddressBytes {
		return
	}
	entry := useAddresses{Overflow: uses.from[maxAddresses]}
	s.dueAddressBytes += len(`{"from":[]},`)
	if entry.Overflow {
		s.dueAddressBytes += len(`,"overflow":true`)
	}
	for slot, host := range hosts {
		if uses.from[slot] {
			address := canonicalIP(host)
			entry.From = append(entry.From, address)
			s.dueAddressBytes += len(address) + len(`"",`)
		}
	}
	s.dueAddresses = append(s.dueAddresses, entry)
}

// remoteHost returns a request's RemoteAddr without the port. A middleware may have set an address that has no port,
// for which net.SplitHostPort would allocate an error.
func remoteHost(remoteAddr string) string {
	host := remoteAddr
	if strings.HasPrefix(host, "[") {
		host, _, _ = strings.Cut(host[1:], "]")
	} else if colon := strings.IndexByte(host, ':'); colon >= 0 && colon == strings.LastIndexByte(host, ':') {
		host = host[:colon]
	}
	if len(host) > maxHostBytes {
		return ""
	}
	return host
}

// canonicalIP returns "" unless the host is an IP address.
func canonicalIP(host string) string {
	address, err := netip.ParseAddr(host)
	if err != nil {
		return ""
	}
	return address.Unmap().WithZone("").String()
}
