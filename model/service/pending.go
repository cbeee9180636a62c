package service

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// OtherServices stands for further services, and for those that the caller may not know of.
const OtherServices = "*"

// maxPending is how many entries a warning has, including OtherServices.
const maxPending = 10

// Pending has the latest time at which each service may still admit a revoked caller, in Unix milliseconds.
type Pending map[string]int64

// PendingEntry is one service of a Pending, or OtherServices.
type PendingEntry struct {
	Service string
	Until   int64
}

// Add extends the time of a service.
func (p Pending) Add(service string, until int64) { p[service] = max(p[service], until) }

// Named returns the entries that a warning has, in order. The last may be OtherServices.
func (p Pending) Named() (entries []PendingEntry) {
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(p)), func(name string) bool { return name == OtherServices })
	others := p[OtherServices]
	if len(p) > maxPending {
		for _, name := range names[maxPending-1:] {
			others = max(others, p[name])
		}
		names = names[:maxPending-1]
	}
	for _, name := range names {
		entries = append(entries, PendingEntry{Service: name, Until: p[name]})
	}
	if others != 0 {
		entries = append(entries, PendingEntry{Service: OtherServices, Until: others})
	}
	return entries
}

// String returns the value of the header X-Jeton-Pending, such as "shop/catalog;until=1767225600000".
func (p Pending) String() string {
	var entries []string
	for _, e := range p.Named() {
		entries = append(entries, fmt.Sprintf("%s;until=%d", e.Service, e.Until))
	}
	return strings.Join(entries, ", ")
}
