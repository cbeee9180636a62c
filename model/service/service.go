// Package service describes what is called, and by whom: the settings of a service, and the rules
// that decide about its requests. It reads no state and no clock.
package service

import "time"

// Service is what its owner and the administrators decide about a service.
type Service struct {
	Description string `json:"description,omitempty"`
	// URL is where callers reach the service. It is also its OAuth audience.
	URL string `json:"url,omitempty"`
	// TLS is AutoTLS if callers trust only the certificates that the cluster issues to the service's guards.
	TLS string `json:"tls,omitempty"`
	// TLSHosts are the hosts that those certificates name besides the host of URL.
	TLSHosts []string `json:"tls_hosts,omitempty"`
	// Upstream is where a gateway sends the requests that may pass.
	Upstream string `json:"upstream,omitempty"`
	Mode     string `json:"mode"` // Enforce or Observe
	// ForwardKeys passes imported keys, and values that Jeton does not know, on to the service.
	ForwardKeys bool `json:"forward_keys"`
	// TokenHeader, if set, is the only header that holds the credential. The service then gets the
	// caller's own Authorization.
	TokenHeader string `json:"token_header,omitempty"`
	// Challenge is "basic" if a 401 offers Basic instead of Bearer.
	Challenge string `json:"challenge,omitempty"`
	// CORSPreflight lets preflight requests pass without an identity.
	CORSPreflight bool `json:"cors_preflight,omitempty"`
	// Outage is for how long known callers keep passing while no node can decide, such as 1h.
	Outage string `json:"outage,omitempty"`
	// Public has the paths that need no credential.
	Public []string `json:"public,omitempty"`
	// Allow has the rules by their names. A request passes if one of them admits it.
	Allow map[string]Rule `json:"allow,omitempty"`
}

// The modes of a service.
const (
	Enforce = "enforce"
	// Observe refuses nobody, and records whom Enforce would refuse.
	Observe = "observe"
)

// AutoTLS is the only value of a Service's TLS.
const AutoTLS = "auto"

// Rule admits a request if every list that is given has a value that matches. A rule with People admits only
// people, and any other admits only service accounts.
type Rule struct {
	Accounts []string `json:"accounts,omitzero"` // NAMESPACE/SERVICE; * matches any text
	Roles    []string `json:"roles,omitzero"`
	People   []string `json:"people,omitzero"`  // roles that a role mapping gives
	Methods  []string `json:"methods,omitzero"` // GET includes HEAD
	Paths    []string `json:"paths,omitzero"`   // each covers what is below it; * is one segment
	// Expires is the time from which the rule admits nothing. It is zero for a permanent rule.
	Expires time.Time `json:"expires,omitzero"`
}
