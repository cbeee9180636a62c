package cli

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/spf13/pflag"
)

// TrustedProxies are the peers whose X-Forwarded-For, X-Forwarded-Proto and X-Forwarded-Host a guard
// or a gateway believes. They never decide about access.
type TrustedProxies []netip.Prefix

// Register adds the flag --trusted-proxies.
func (t *TrustedProxies) Register(flags *pflag.FlagSet) {
	flags.Var(t, "trusted-proxies", "`CIDR,...` of the load balancers whose X-Forwarded-For, -Proto and -Host are believed, such as 10.0.0.0/8; can be repeated")
}

// Contains reports whether the address belongs to a trusted proxy.
func (t TrustedProxies) Contains(address netip.Addr) bool {
	address = address.Unmap().WithZone("")
	return slices.ContainsFunc(t, func(network netip.Prefix) bool { return network.Contains(address) })
}

// Set implements pflag.Value. It adds networks and single addresses, separated by commas or spaces.
func (t *TrustedProxies) Set(list string) error {
	for _, entry := range strings.Fields(strings.ReplaceAll(list, ",", " ")) {
		network, err := parseNetwork(entry)
		if err != nil {
			return fmt.Errorf("%q %w", entry, err)
		}
		if !slices.Contains(*t, network) {
			*t = append(*t, network)
		}
	}
	return nil
}

// String implements pflag.Value.
func (t *TrustedProxies) String() string {
	var entries []string
	for _, network := range *t {
		entries = append(entries, network.String())
	}
	return strings.Join(entries, ",")
}

// Type implements pflag.Value.
func (*TrustedProxies) Type() string { return "networks" }

func parseNetwork(entry string) (netip.Prefix, error) {
	network, err := netip.ParsePrefix(entry)
	if address, addressErr := netip.ParseAddr(entry); addressErr == nil {
		network, err = address.Prefix(address.BitLen())
	}
	if err != nil {
		return netip.Prefix{}, errors.New("must be a network such as 10.0.0.0/8, or an IP address")
	}
	// Peers are compared by their IPv4 address, which ::ffff:10.0.0.1 would never match.
	const mappingBits = 96
	if network.Addr().Is4In6() && network.Bits() >= mappingBits {
		network = netip.PrefixFrom(network.Addr().Unmap(), network.Bits()-mappingBits)
	}
	return network.Masked(), nil
}
