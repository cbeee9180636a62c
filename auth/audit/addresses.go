package audit

import (
	"net/netip"
	"strings"
)

// GuardAddresses are the source addresses of the requests in a Summary, as the guards claim them.
type GuardAddresses struct {
	Claimed  []netip.Addr `json:"claimed,omitempty"`
	Overflow bool         `json:"overflow,omitempty"` // there were more addresses than could be recorded
	Unknown  bool         `json:"unknown,omitempty"`  // some requests were reported without an address
}

// GuardAddresses returns nil unless the event is a summary of guards. The addresses are unknown in a line about
// missing reports, and in a line of an earlier release.
func (r Record) GuardAddresses() *GuardAddresses {
	if r.fields.From == "" {
		return nil
	}
	a := r.fields.Addresses
	a.Unknown = a.Unknown || len(a.Claimed) == 0 && !a.Overflow
	return &a
}

// phrase describes the addresses for a Sentence.
func (a *GuardAddresses) phrase() string {
	if len(a.Claimed) == 0 && !a.Overflow {
		return "addresses unknown"
	}
	var parts []string
	for _, address := range a.Claimed {
		parts = append(parts, address.String())
	}
	if a.Overflow {
		parts = append(parts, "more addresses than were recorded")
	}
	if a.Unknown {
		parts = append(parts, "unknown addresses")
	}
	return "from " + strings.Join(parts, ", ")
}
