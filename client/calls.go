package client

import (
	"context"
	"net/http"
	"time"
)

const callsPath = "/_jeton/calls"

// Coverage says how much a response about calls knows.
type Coverage struct {
	Since time.Time // when the counts begin
	// Complete is false if MissingNodes did not report their latest calls, or if a service has more
	// callers than Jeton lists; their calls have the Account "*". It does not show that a node has lost the
	// calls of its last minute in a crash.
	Complete     bool
	MissingNodes []string
}

func (c *Coverage) complete() bool { return !c.Since.IsZero() }

// decode reads a response that has the coverage and these other members.
func (c *Coverage) decode(data []byte, others members) error {
	others["since"], others["complete"], others["missing_nodes"] = (*timestamp)(&c.Since), &c.Complete, &c.MissingNodes
	return others.decode(data)
}

// Calls counts the calls of one caller that had the same outcome for the same reason.
type Calls struct {
	Service string // only in [AccountCalls]
	// Account is empty for an unknown caller. Address is what the gateway claims about such a caller.
	Account, Address string
	Outcome          string // allowed or refused, as mode enforce would decide
	Rule             string // that has admitted them
	// Method and Path describe refused calls, and are empty if they are not known. Path is only the
	// first segment, such as /orders.
	Method, Path string
	Token        string // narrow or bound, if the calls were refused and their token was
	// Reason says why the calls were refused, such as expired. If their secret was right, they have an
	// Account and a TokenName.
	Reason, TokenName string
	// Fingerprint tells unknown credentials apart. Claimed is the ACCOUNT/TOKEN that such a value names,
	// which proves nothing.
	Fingerprint, Claimed string
	Count                int64
	LastSeen             time.Time
	Days                 []int64 // 30 daily counts; the last is today, in UTC
}

// UnmarshalJSON reads the form that Jeton sends.
func (c *Calls) UnmarshalJSON(data []byte) error {
	return members{
		"service": &c.Service, "account": &c.Account, "address": &c.Address, "outcome": &c.Outcome, "rule": &c.Rule, "method": &c.Method,
		"path": &c.Path, "token": &c.Token, "count": &c.Count, "last_seen": (*timestamp)(&c.LastSeen), "days": &c.Days,
		"reason": &c.Reason, "token_name": &c.TokenName, "fingerprint": &c.Fingerprint, "claimed": &c.Claimed,
	}.decode(data)
}

// Callers says who has called a service.
type Callers struct {
	Coverage
	Mode        string // enforce or observe
	Callers     []Calls
	UnusedRules []string // have admitted none of these calls
}

// UnmarshalJSON reads the form that Jeton sends.
func (c *Callers) UnmarshalJSON(data []byte) error {
	return c.decode(data, members{"mode": &c.Mode, "callers": &c.Callers, "unused_rules": &c.UnusedRules})
}

// Callers says who has called a service in the last 90 days. Errors include [ErrNotFound].
func (c *Client) Callers(ctx context.Context, service string) (callers Callers, err error) {
	path, err := ServiceKind.path(service)
	if err == nil {
		err = c.call(ctx, http.MethodGet, path+"/_callers", nil, &callers)
	}
	return callers, err
}

// AccountCalls says what an account may call, and what it did call.
type AccountCalls struct {
	Coverage
	MayCall []Grant
	Calls   []Calls
	// Truncated names the namespaces that have more rules or calls than these lists show.
	Truncated []string
}

// A Grant is a rule of a service that admits an account. Without Methods or Paths, it admits all.
type Grant struct {
	Service, Rule  string
	Methods, Paths []string
	Expires        time.Time // zero for a permanent rule
}

// UnmarshalJSON reads the form that Jeton sends.
func (a *AccountCalls) UnmarshalJSON(data []byte) error {
	return a.decode(data, members{"may_call": &a.MayCall, "calls": &a.Calls, "truncated": &a.Truncated})
}

// AccountCalls says which services an account may call, and which it has called in the last 90 days.
// Errors include [ErrNotFound].
func (c *Client) AccountCalls(ctx context.Context, account string) (calls AccountCalls, err error) {
	path, err := AccountKind.fill(callsPath+"/:namespace/:service", account)
	if err == nil {
		err = c.call(ctx, http.MethodGet, path, nil, &calls)
	}
	return calls, err
}

// A CallSummary has the [Traffic] of services, in the order of their names.
type CallSummary struct {
	Coverage
	Services []Traffic
}

// Traffic counts a service's calls of today and the six days before.
type Traffic struct {
	Service, Mode    string
	Allowed, Refused int64
	LastSeen         time.Time // the last call, even if it is older; zero means none
}

// UnmarshalJSON reads the form that Jeton sends.
func (s *CallSummary) UnmarshalJSON(data []byte) error {
	return s.decode(data, members{"services": &s.Services})
}

// UnmarshalJSON reads the form that Jeton sends.
func (t *Traffic) UnmarshalJSON(data []byte) error {
	return members{"service": &t.Service, "mode": &t.Mode, "allowed": &t.Allowed, "refused": &t.Refused, "last_seen": (*timestamp)(&t.LastSeen)}.decode(data)
}

// CallSummary counts the last week's calls of each service that the caller may see.
func (c *Client) CallSummary(ctx context.Context) (summary CallSummary, err error) {
	err = c.call(ctx, http.MethodGet, callsPath, nil, &summary)
	return summary, err
}
