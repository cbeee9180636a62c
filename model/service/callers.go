package service

import (
	"strings"
	"time"

	"jeton/internal/codes"
)

// Coverage says how much a response about calls knows.
type Coverage struct {
	// Since is when the counts begin, in Unix milliseconds.
	Since int64 `json:"since"`
	// Complete is false if MissingNodes did not report their latest calls, or if calls were counted as
	// those of OtherCallers. It does not show that a node has lost the calls of its last minute in a crash.
	Complete     bool     `json:"complete"`
	MissingNodes []string `json:"missing_nodes,omitempty"`
}

// The outcomes of calls, as mode Enforce would decide.
const (
	Allowed = "allowed"
	Refused = "refused"
)

// The reasons why a rule that names an account may not admit its token.
const (
	NarrowToken = "narrow" // it has only some of the account's roles
	BoundToken  = "bound"  // it is bound to a different service
)

// OtherCallers is the Account of the calls for which a namespace's budget has no further row. It is also
// their Rule if they were allowed.
const OtherCallers = "*"

// ChartDays is the length of Calls.Days.
const ChartDays = 30

// Calls counts the calls of one caller that had the same outcome for the same reason.
type Calls struct {
	Service string `json:"service,omitempty"` // only in AccountCalls
	// Account is empty for an unknown caller, and has the form oidc:NAME#ID for a person. Address is what the gateway claims about such a caller.
	Account string `json:"account,omitempty"`
	Address string `json:"address,omitempty"`
	Rule    string `json:"rule,omitempty"`
	Outcome string `json:"outcome"` // Allowed or Refused
	// Method and Path describe refused calls. Path ends with the first segment below the BasePath, such as /orders. Either is
	// empty if the gateway did not state it, if the request overrides it, if it could hold a secret, or if the list is full.
	Method string `json:"method,omitempty"`
	Path   string `json:"path,omitempty"`
	Token  string `json:"token,omitempty"` // of refused calls: NarrowToken, BoundToken or empty
	// Reason says why the calls were refused, such as expired. It is empty for calls that an earlier release
	// has counted. If their secret was right, refused calls have an Account and a TokenName.
	Reason    string `json:"reason,omitempty"`
	TokenName string `json:"token_name,omitempty"`
	// Fingerprint tells unknown credentials apart. Claimed is the ACCOUNT/TOKEN that such a value names,
	// which proves nothing.
	Fingerprint string `json:"fingerprint,omitempty"`
	Claimed     string `json:"claimed,omitempty"`

	Count    int64   `json:"count"`
	LastSeen int64   `json:"last_seen"` // Unix milliseconds
	Days     []int64 `json:"days"`      // the last is today, in UTC
}

// Callers says who has called a service.
type Callers struct {
	Coverage
	Mode    string  `json:"mode"`
	Callers []Calls `json:"callers"`
	// UnusedRules have admitted none of these calls.
	UnusedRules []string `json:"unused_rules"`
}

// AccountCalls says what an account may call, and what it did call.
type AccountCalls struct {
	Coverage
	MayCall []Grant `json:"may_call"`
	Calls   []Calls `json:"calls"`
	// Truncated names the namespaces that have more rules or calls than these lists show.
	Truncated []string `json:"truncated,omitempty"`
}

// Grant is a rule as an account that it admits may see it: without the other callers.
type Grant struct {
	Service string   `json:"service"`
	Rule    string   `json:"rule"`
	Methods []string `json:"methods,omitempty"`
	Paths   []string `json:"paths,omitempty"`
	// Expires is zero for a permanent rule.
	Expires time.Time `json:"expires,omitzero"`
}

// Summary has the Traffic of services, in the order of their names.
type Summary struct {
	Coverage
	Services []Traffic `json:"services"`
	// Refusals are those of the enforced services, in the same order.
	Refusals []codes.Refusal `json:"refusals"`
}

// Traffic counts a service's calls of today and the six days before.
type Traffic struct {
	Service  string `json:"service"`
	Mode     string `json:"mode"`
	Allowed  int64  `json:"allowed"`
	Refused  int64  `json:"refused"`
	LastSeen int64  `json:"last_seen,omitempty"` // the last call, even if it is older
	// RefusesAccounts is set if Policy.LacksRuleFor holds for some of these calls. Only the console shows it.
	RefusesAccounts bool `json:"-"`
}

// LacksRuleFor reports whether these are refused calls of an account that a new rule would admit. It
// ignores rules with roles, because a service's owner may not know the roles of its callers. An account whose
// rule has expired lacks no rule, because its access was meant to end.
func (p *Policy) LacksRuleFor(c Calls) bool {
	isAccount := strings.Contains(c.Account, "/") // unlike an unknown caller, OtherCallers or a person
	if !isAccount || c.Rule != "" || c.Token == BoundToken || !codes.RuleCanHelp(c.Reason) {
		return false
	}
	r := Request{Method: c.Method, Target: c.Path}
	_, admitted := p.At(beforeEveryExpiry).Admits(Caller{Account: c.Account}, r)
	return !admitted && !p.IsPublic(r)
}
