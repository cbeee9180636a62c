package protect

import (
	"net/netip"
	"slices"

	"jeton/protect/lending"
)

const (
	// maxOfSum bounds the addresses in one line of the log. Many machines may share a token or a trust.
	maxOfSum = 1000
	// maxOfBudget bounds the addresses of one budget in a period. The first lending.MaxAddresses of each sum are
	// exempt, so that one caller cannot hide the addresses of the other callers.
	maxOfBudget = 30_000
)

// addAddresses adds the addresses that a guard has reported, and charges them to a budget.
func (s *useSum) addAddresses(reported lending.Addresses, used *usage) {
	a := &s.addresses
	a.Unknown = a.Unknown || len(reported.From) == 0 && !reported.Overflow
	a.Overflow = a.Overflow || reported.Overflow || len(reported.From) > lending.MaxAddresses
	for _, text := range reported.From[:min(len(reported.From), lending.MaxAddresses)] {
		address, err := netip.ParseAddr(text)
		if err != nil || address.Zone() != "" { // a zone can be any text
			a.Unknown = true
			continue
		}
		switch i, known := slices.BinarySearchFunc(a.Claimed, address.Unmap(), netip.Addr.Compare); {
		case known:
		case used.chargeAddress(len(a.Claimed)):
			a.Claimed = slices.Insert(a.Claimed, i, address.Unmap())
		default:
			a.Overflow = true
		}
	}
}

// chargeAddress reports whether a sum that has this many addresses may add an address.
func (u *usage) chargeAddress(inSum int) bool {
	if inSum < lending.MaxAddresses {
		return true
	}
	if inSum >= maxOfSum || u.addresses >= maxOfBudget {
		return false
	}
	u.addresses++
	return true
}
