package trust

import (
	"fmt"
	"net/netip"
	"slices"
)

// forbidden are addresses from which no keys are fetched, beside link-local and multicast ones.
var forbidden = prefixes(
	"0.0.0.0/8", "::/128", // reach this machine
	// The metadata services of clouds, where they are not link-local.
	"100.100.100.200/32", "168.63.129.16/32", "192.0.0.192/32", "fd00:ec2::/32", "fd20:ce::254/128", "fd00:c1::a9fe:a9fe/128",
)

// internal are the addresses that are not public, beside loopback and those of netip.Addr.IsPrivate.
var internal = prefixes("100.64.0.0/10", "192.0.0.0/24", "198.18.0.0/15", "240.0.0.0/4", "::/96", "64:ff9b:1::/48", "2001::/32", "fec0::/10")

var nat64, sixToFour = netip.MustParsePrefix("64:ff9b::/96"), netip.MustParsePrefix("2002::/16")

func prefixes(texts ...string) (list []netip.Prefix) {
	for _, text := range texts {
		list = append(list, netip.MustParsePrefix(text))
	}
	return list
}

// CheckAddress returns an error if a node must not connect to the address for this issuer.
func (i Issuer) CheckAddress(address netip.Addr) error {
	a := destination(address)
	within := func(p netip.Prefix) bool { return p.Contains(a) }
	switch {
	case a.IsLinkLocalUnicast() || a.IsMulticast() || slices.ContainsFunc(forbidden, within):
		return fmt.Errorf("%s is a link-local, metadata or other special address, from which keys are never fetched", address)
	case !i.AllowPrivate && (a.IsLoopback() || a.IsPrivate() || slices.ContainsFunc(internal, within)):
		return fmt.Errorf("%s is a private address; if the issuer is there, set [allow_private_addresses] (--allow-private-addresses)", address)
	}
	return nil
}

// destination returns the IPv4 address that an IPv6 address stands for, if any.
func destination(a netip.Addr) netip.Addr {
	a = a.WithZone("").Unmap()
	switch b := a.As16(); {
	case nat64.Contains(a):
		return netip.AddrFrom4([4]byte(b[12:]))
	case sixToFour.Contains(a):
		return netip.AddrFrom4([4]byte(b[2:6]))
	}
	return a
}
