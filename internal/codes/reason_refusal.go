package codes

import "time"

const (
	// RefusalRateMinutes is how many minutes Refusal.Recent counts, including the current minute.
	RefusalRateMinutes = 5
	// RefusalRecentTime is how long a call says something about the present.
	RefusalRecentTime = 15 * time.Minute
)

// Refusal sums up the calls of known callers that a service has refused for one reason in the last 24 hours.
type Refusal struct {
	Service string `json:"service"`
	Reason  string `json:"reason"`
	// Accounts has up to ten callers that were refused shortly before LastSeen, the latest first.
	Accounts []string `json:"accounts"`
	// Unproven is set if the credentials only claim to belong to Accounts, as a deleted token does.
	Unproven bool `json:"unproven,omitempty"`
	// Calls has up to ten of their calls, in the same order. Each is a method and the first segment of a path.
	Calls    []string `json:"calls,omitempty"`
	LastSeen int64    `json:"last_seen"` // Unix milliseconds
	// Recent counts the refusals in the last RefusalRateMinutes. It can include other callers' refusals for the same reason.
	Recent int64 `json:"recent"`
	// Partial is set if Recent may be too low, as when a node is down.
	Partial bool `json:"partial,omitempty"`
}
