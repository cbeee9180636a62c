package audit

import (
	"bytes"
	"net/url"
	"slices"
	"strings"
	"time"

	"jeton/internal/text/wildcard"
	"jeton/model/person"
)

// Query selects events. Its zero fields select everything.
type Query struct {
	// Account is the caller, or the account or user that was changed. It may have * and ?. A person is
	// also selected by their name alone.
	Account string `json:"account,omitempty"`
	// Token is the name of the caller's service token, or of the one that was changed.
	Token string `json:"token,omitempty"`
	// Service is the one that was called or changed. It may have * and ?.
	Service string `json:"service,omitempty"`
	// RequestID is the X-Request-Id of a response.
	RequestID string `json:"request_id,omitempty"`
	// Action is part of event.action, or of the action that was allowed or refused.
	Action string    `json:"action,omitempty"`
	Only   Class     `json:"only,omitempty"`
	Since  time.Time `json:"since,omitzero"`
	Until  time.Time `json:"until,omitzero"` // inclusive
	// SkipRoutine leaves out successful logins, logouts and renewals. A node also skips its file of OAuth events,
	// with the revocations in it.
	SkipRoutine bool `json:"skip_routine,omitempty"`
	// Limit is how many of the newest events to return.
	Limit int `json:"limit"`
}

// Class is a group of events that a Query can be limited to.
type Class string

// The classes.
const (
	Changes         Class = "changes"
	Refusals        Class = "refusals"
	UnknownOutcomes Class = "unknown"
)

// OnlyChanges reports whether the query can select nothing but changes, so that the far longer
// logs of requests need not be read.
func (q Query) OnlyChanges() bool {
	_, isChange := deeds[q.Action]
	isChange = isChange && q.Action != "change_password" // also part of an action that is allowed or refused
	return isChange || q.Only == Changes || q.Only == UnknownOutcomes
}

// Kinds returns the kinds of events that the query asks for.
func (q Query) Kinds() Kinds {
	switch i := slices.Index(kindNames[:], q.Action); {
	case q.OnlyChanges():
		return 1 << SecurityConfigChange
	case i >= 0:
		return 1 << i
	case q.Only == Refusals:
		return 1<<AccessDenied | 1<<AnonymousAccessDenied | 1<<AuthenticationFailed | 1<<RunAsDenied
	}
	return 1<<kinds - 1
}

// Selects reports whether the query selects the event, whatever its time.
func (q Query) Selects(r Record) bool {
	if !q.selectsWithoutNames(r) {
		return false
	}
	callers := []subject{{r.User, r.fields.Token}, {account: r.RunBy}, {account: r.fields.RunAs}}
	return (q.hasService(r.service()) && slices.ContainsFunc(append(callers, r.subjects()...), q.isAbout)) || q.restoredIn(r) != nil
}

// selectsWithoutNames is Selects for the fields other than Account, Token and Service.
func (q Query) selectsWithoutNames(r Record) bool {
	switch {
	case q.OnlyChanges() && !r.IsChange(),
		q.SkipRoutine && r.isRoutine(),
		q.Only == Refusals && r.Outcome != Refused,
		q.Only == UnknownOutcomes && r.Outcome != Unknown,
		q.RequestID != "" && q.RequestID != r.fields.RequestID,
		!strings.Contains(r.Action, q.Action) && !strings.Contains(r.fields.Action, q.Action):
		return false
	}
	return true
}

// routineChanges happen whenever a credential is used as intended.
var routineChanges = []string{"create_token", "refresh_token", "sign_in_person", "redeem_login_code", "renew_service_token"}

func (r Record) isRoutine() bool {
	return r.Outcome != Unknown && (slices.Contains(routineChanges, r.Action) || r.Action == "invalidate_token" && r.fields.Path == signOutPath)
}

func (q Query) hasService(name string) bool {
	return q.Service == "" || name != "" && wildcard.Match(q.Service, name)
}

func (q Query) isAbout(s subject) bool {
	return (q.Token == "" || q.Token == s.token) && (q.Account == "" || q.hasAccount(s.account))
}

func (q Query) hasAccount(principal string) bool {
	if q.Account == principal || principal != "" && wildcard.Match(q.Account, principal) {
		return true
	}
	name, _, isPerson := person.Parse(principal)
	return isPerson && name == q.Account
}

// sieve returns a test that is much cheaper than parsing a line, and false only for lines that
// the query does not select.
func (q Query) sieve() func(line []byte) bool {
	// A line may have a name in parts, or with escapes. Runs of other characters are in it as they are.
	special := func(r rune) bool { return r == '&' || url.PathEscape(string(r)) != string(r) }
	var needles [][]byte
	for _, text := range []string{q.Token, q.Account, q.Action, q.Service, q.RequestID} {
		for _, run := range strings.FieldsFunc(text, special) {
			needles = append(needles, []byte(run))
		}
	}
	return func(line []byte) bool {
		if q.Only == Refusals && !bytes.Contains(line, []byte(`_denied"`)) && !bytes.Contains(line, []byte(`_failed"`)) {
			return false
		}
		return !slices.ContainsFunc(needles, func(needle []byte) bool { return !bytes.Contains(line, needle) })
	}
}
