package service

import "time"

const (
	// RateMinutes is how many minutes Refusal.Recent counts, including the current minute.
	RateMinutes = 5
	// RecentTime is how long a call says something about the present.
	RecentTime = 15 * time.Minute
)

// Refusal sums up the calls of known callers that a service has refused for one reason in the last 24 hours.
type Refusal struct {
	Service string `json:"service"`
	Reason  string `json:"reason"`
	// Accounts has up to ten callers that were refused shortly before LastSeen, the latest first.
	Accounts []string `json:"accounts"`
	// Unproven is set if the credentials only claim to belong to Accounts, as a deleted token does.
	Unproven bool `json:"unproven,omitempty"`
	// Method, Path and LastSeen describe the latest call. LastSeen is in Unix milliseconds.
	Method   string `json:"method,omitempty"`
	Path     string `json:"path,omitempty"`
	LastSeen int64  `json:"last_seen"`
	// NewRule is an unused name for a rule, if a rule with Method and Path would admit the latest call.
	NewRule string `json:"new_rule,omitempty"`
	// Recent counts the service's refusals for this reason in the last five minutes, whoever the caller was. It is
	// nil if they were not counted.
	Recent *int64 `json:"recent,omitempty"`
}
