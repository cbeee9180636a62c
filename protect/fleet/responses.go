package fleet

import "jeton/model/remedy"

// These types are in responses of the API, and package client has a copy of them.

// List is the response of GET /_jeton/fleet. Its times are Unix milliseconds.
type List struct {
	Instances []Instance `json:"instances"` // sorted by account, kind, service and host
	// Complete is false before CompleteSince, because a node that has started or was unavailable has not heard from
	// every proxy yet. It is also false if MissingNodes did not respond, or the Truncated namespaces have too
	// many instances.
	Complete      bool     `json:"complete"`
	CompleteSince int64    `json:"complete_since"`
	MissingNodes  []string `json:"missing_nodes,omitempty"`
	Truncated     []string `json:"truncated,omitempty"`
	// OwnOnly is set if the caller sees only the accounts that it manages.
	OwnOnly bool `json:"own_only,omitempty"`
	// NextCA is the fingerprint of the CA that the cluster is about to switch to, if any.
	NextCA   string    `json:"next_ca,omitempty"`
	Findings []Finding `json:"findings"`
	// Warned has the services, in order, about which revocations warn because of a lost guard in this list. It
	// has * for a previous cluster or a removed node.
	Warned []string `json:"warned_services,omitempty"`

	// Package client lacks the following fields.

	// Unreached is separate from Findings, which are critical unless they are notes. Nobody has verified these claims.
	Unreached []Unreached `json:"unreached,omitempty"`
}

// Unreached is a service that proxies claim they cannot reach.
type Unreached struct {
	Service  string   `json:"service"`
	URL      string   `json:"url,omitempty"` // empty if the proxies have their own address for it
	Accounts []string `json:"accounts"`      // up to ten
	Causes   []string `json:"causes"`
	// Managed is set if there is a URL, and the user may see the service. Loopback and GuardPort are set only then.
	Managed bool `json:"managed,omitempty"`
	// Loopback is set if all guards listen on loopback, but the URL has a different host.
	Loopback bool `json:"loopback,omitempty"`
	// GuardPort is a guard's port. It is set with Loopback, or if no guard listens on the URL's port.
	GuardPort int `json:"guard_port,omitempty"`
}

// Instance is a guard, or a proxy's port for one service. A removed node and a previous cluster are instances
// for as long as they may admit callers. Host, Version, Trusts and Problem are what the process claims.
type Instance struct {
	ID      string `json:"id"`    // the same for all ports of a proxy
	Kind    string `json:"kind"`  // guard, proxy, node or cluster
	State   string `json:"state"` // connected, lost or forgotten
	Account string `json:"account,omitempty"`
	Service string `json:"service,omitempty"`
	Host    string `json:"host,omitempty"`
	Address string `json:"address,omitempty"` // as its node saw it
	Version string `json:"version,omitempty"`
	// LastContact is 0 if no node remembers it.
	LastContact int64 `json:"last_contact,omitempty"`
	// Trusts is current or next, for the newest of the cluster's CAs that it trusts. It is previous if it
	// trusts only a CA that was replaced, other if it needs none of them, and unknown if it does not say.
	Trusts  string `json:"trusts,omitempty"`
	Problem string `json:"problem,omitempty"` // not_admitted, not_renewing, no_certificate, no_auto_tls, cannot_reach_service or failing
	// Cause says why it cannot reach its service: refused, dns, no_connection, tls or no_response.
	Cause string `json:"cause,omitempty"`
	// NodeAddresses has the members' published addresses that it knows, separated by commas. It is empty if the
	// process uses only other addresses, such as a load balancer's, or does not say.
	NodeAddresses string `json:"node_addresses,omitempty"`
	// LastGuard is set for a lost guard whose service has no other.
	LastGuard bool `json:"last_guard,omitempty"`
	// EarlierSession is set for a session that a guard has replaced but not released. The guard has a different ID.
	EarlierSession bool `json:"earlier_session,omitempty"`
	// OutageUntil is how long it may admit revoked callers. Revocations warn until then, unless it is forgotten.
	OutageUntil int64  `json:"outage_until,omitempty"`
	ForgottenBy string `json:"forgotten_by,omitempty"`
	ForgottenAt int64  `json:"forgotten_at,omitempty"`
}

// Finding is a sentence about the fleet that says what to do.
type Finding struct {
	Text   string         `json:"text"`
	Remedy remedy.Command `json:"remedy,omitzero"` // completes the sentence
	Note   bool           `json:"note,omitempty"`  // it needs no attention

	// Package client lacks the following fields.

	Code    string `json:"code,omitempty"`
	Title   string `json:"title,omitempty"`
	Service string `json:"service,omitempty"` // whose guards it is about
	// The parts of Text. Dismissal says how to end the finding without a repair.
	Cause     string `json:"cause,omitempty"`
	Advice    string `json:"advice,omitempty"`
	Dismissal string `json:"dismissal,omitempty"`
	// Dismisses is set if there is a Dismissal, which Remedy then completes.
	Dismisses bool `json:"dismisses,omitempty"`
}

// ForgetResult is the response of POST /_jeton/fleet/{id}/_forget.
type ForgetResult struct {
	Instance Instance `json:"instance"`
	// Warning says that the guarantee now rests on this statement, or that an absence is no longer reported.
	Warning string `json:"warning,omitempty"`
}
