package finding

import (
	"fmt"
	"net/url"
	"slices"
	"time"

	"jeton/fsm"
	"jeton/model/remedy"
)

const (
	// Soon is how long before its expiry a token or a certificate needs attention.
	Soon = 7 * 24 * time.Hour
	// ListedBeforeExpiry is how long before its expiry jeton status lists a token.
	ListedBeforeExpiry = 30 * 24 * time.Hour
	// UnusedFor is how long a token or a trust may be unused. UnusedText is that time as flags take it.
	UnusedFor, UnusedText = 90 * 24 * time.Hour, "90d"
	// SampleSize is how many tokens with the same trouble get separate findings.
	SampleSize = 10
)

// Tokens has the service tokens that need attention.
type Tokens struct {
	Total         int           `json:"total"` // all tokens
	ExpiredInUse  Sample[Token] `json:"expired_in_use,omitzero"`
	TwoHolders    Sample[Token] `json:"two_holders,omitzero"`
	PreviousInUse Sample[Token] `json:"previous_secret_in_use,omitzero"`
	ExpiringSoon  int           `json:"expiring_soon"`
	Unused        int           `json:"unused"`
	Imported      int           `json:"imported"`
	// Expiring counts the tokens that expire within ListedBeforeExpiry.
	Expiring int `json:"expiring_within_30_days,omitempty"`
	// Leftovers has the deleted accounts that still have tokens.
	Leftovers Sample[Leftover] `json:"leftovers,omitzero"`
	// KeptDelegations has the accounts through which a team may keep a delegation.
	KeptDelegations []string `json:"kept_delegations,omitempty"`
}

// Add counts a token under each finding that applies to it.
func (all *Tokens) Add(t Token, now time.Time) {
	all.Total++
	if t.ExpiredInUse {
		all.ExpiredInUse.Add(t)
	}
	if t.SecondHolder.At != 0 && !t.expired(now) {
		all.TwoHolders.Add(t)
	}
	if t.PreviousInUse && t.SecondHolder.At == 0 { // a second holder may be an attacker, who must not get the new secret
		all.PreviousInUse.Add(t)
	}
	if t.ExpiresWithin(ListedBeforeExpiry, now) {
		all.Expiring++
	}
	if t.RotationDue(now) {
		all.ExpiringSoon++
	}
	if !t.expired(now) && now.Sub(t.lastTouched()) >= UnusedFor {
		all.Unused++
	}
	if t.Imported && t.PreviousUntil == 0 { // a second rotation would revoke the key at once
		all.Imported++
	}
}

// Sample has the first tokens or accounts with some trouble, and counts all of them.
type Sample[T Token | Leftover | SharedName] struct {
	First []T `json:"first"`
	Total int `json:"total"`
}

// Add counts t, and keeps it if the sample has room.
func (s *Sample[T]) Add(t T) {
	if s.Total++; s.Total <= SampleSize {
		s.First = append(s.First, t)
	}
}

// Token is a service token. Its times are Unix milliseconds.
type Token struct {
	Account          string       `json:"service_account"`
	Name             string       `json:"name"`
	Expires          int64        `json:"expiration,omitempty"`
	PreviousLastUsed int64        `json:"previous_secret_last_used,omitempty"`
	PreviousUntil    int64        `json:"previous_secret_valid_until,omitempty"`
	Renewable        bool         `json:"renewable,omitempty"`
	Enrolled         bool         `json:"enrolled,omitempty"`
	AwaitsEnrollment bool         `json:"awaits_enrollment,omitempty"`
	SecondHolder     SecondHolder `json:"second_holder,omitzero"`

	// Only Tokens.Add needs these.
	Created, LastUsed                                     int64 `json:"-"`
	ExpiredInUse, PreviousInUse, Imported, RenewalOverdue bool  `json:"-"`
}

// SecondHolder describes a renewal that was refused, because somebody else had renewed the token.
type SecondHolder = fsm.SecondHolder

func (t Token) expired(now time.Time) bool { return t.Expires != 0 && t.Expires <= now.UnixMilli() }

// ExpiresWithin is false for a renewable token unless its renewal is overdue.
func (t Token) ExpiresWithin(d time.Duration, now time.Time) bool {
	return (!t.Renewable || t.RenewalOverdue) && !t.expired(now) && t.Expires != 0 && time.UnixMilli(t.Expires).Sub(now) < d
}

// RotationDue reports whether the token expires within Soon, and is in the last quarter of its lifetime.
// A token that lasts less than Soon may have been made for one job, so it must also have been used in the
// second half of its lifetime. The lifetime counts from the creation, because a rotation records no time.
func (t Token) RotationDue(now time.Time) bool {
	if !t.ExpiresWithin(Soon, now) {
		return false
	}
	expires := time.UnixMilli(t.Expires)
	lifetime := expires.Sub(time.UnixMilli(t.Created))
	if t.Renewable || lifetime <= 0 { // its renewal is overdue, or a wrong clock has dated its creation
		return true
	}
	return expires.Sub(now) <= lifetime/4 && (lifetime >= Soon || expires.Sub(time.UnixMilli(t.LastUsed)) <= lifetime/2)
}

// lastTouched is the end of the hour in which the token was last used, or else its creation.
// The API's unused_for counts from the same time.
func (t Token) lastTouched() time.Time {
	if t.LastUsed == 0 {
		return time.UnixMilli(t.Created)
	}
	return time.UnixMilli(t.LastUsed).Add(time.Hour)
}

func (t Token) String() string { return t.Account + "/" + t.Name }

func (a *assessment) checkTokens() {
	if kept := a.Tokens.KeptDelegations; kept != nil {
		a.add(Finding{Code: "delegation_kept", Severity: Warning, Title: "a team can outlast its delegation", Page: "account?account=" + url.QueryEscape(kept[0]),
			Cause:  "accounts that have a delegation or administer security, and have a token or trust that no current administrator issued: " + SomeOf(kept),
			Remedy: "take that role away, or replace those tokens and trusts as an administrator; see", Command: a.Command("jeton token list", "", kept[0])})
	}
	for _, t := range a.Tokens.ExpiredInUse.First {
		a.add(a.aboutExpired(t))
	}
	for _, t := range a.Tokens.TwoHolders.First {
		a.add(a.aboutTwoHolders(t))
	}
	for _, t := range a.Tokens.PreviousInUse.First {
		a.add(a.aboutPrevious(t))
	}
	const onlyOnce = "only once, because a second rotation ends the grace period of the first; list them with"
	for _, kind := range []struct {
		n                                       int
		severity                                Severity
		code, title, cause, remedy, flags, show string
	}{
		{a.Tokens.ExpiredInUse.Total - SampleSize, Critical, "token_expired", "more tokens have expired", "more expired tokens that are still being sent", "they are marked in", "", "expired"},
		{a.Tokens.TwoHolders.Total - SampleSize, Critical, "token_copied", "more tokens were copied or stolen", "more tokens that have two holders", "they have second_holder in", "-o json", "holders"},
		{a.Tokens.PreviousInUse.Total - SampleSize, Warning, "rotation_unfinished", "more rotations are unfinished", "more previous secrets that are still in use", "they are marked in", "", "previous"},
		{a.Tokens.ExpiringSoon, Warning, "tokens_expiring", "tokens expire soon", "tokens that are due for rotation and expire within 7 days", "rotate those that are still needed with --expires, but " + onlyOnce, "--expiring 7d", "expiring-7"},
		{a.Tokens.Unused, Warning, "tokens_unused", "tokens are unused", "tokens that were not used for " + UnusedText, "revoke those that nothing needs; list them with", "--unused " + UnusedText, "unused-90"},
		{a.Tokens.Imported, Notice, "imported_keys", "imported keys remain", "imported keys that were not rotated yet", "rotate each token " + onlyOnce, "--imported", "imported"},
	} {
		if kind.n > 0 {
			f := Finding{Code: kind.code, Severity: kind.severity, Title: kind.title, Cause: fmt.Sprint(kind.cause, ": ", kind.n),
				Remedy: kind.remedy, Command: a.Command("jeton token list", kind.flags), Page: "tokens?show=" + kind.show}
			if slices.ContainsFunc(a.found, func(sampled Finding) bool { return sampled.Code == f.Code }) {
				f.beyondSample = kind.n
			}
			a.add(f)
		}
	}
}

func (a *assessment) aboutExpired(t Token) Finding {
	advice, repair := "give its callers a new secret from", remedy.Repair(t.Account, t.Name, t.Renewable)
	if t.Enrolled || t.AwaitsEnrollment {
		advice, repair = "enroll its machine again with a string from", remedy.Reenroll(t.Account, t.Name)
	}
	use := "and is still being sent"
	if t.Renewable { // its holder may have given up
		use, advice = "while it was in use, because nothing renewed it", "revoke it if nothing needs it, or "+advice
	}
	return Finding{Code: "token_expired", Severity: Critical, Title: t.String() + " has expired", Page: "tokens?show=expired",
		Cause: fmt.Sprintf("the token %s expired %s %s", t, a.Minute(t.Expires), use), Remedy: advice, Command: a.spell(repair)}
}

func (a *assessment) aboutTwoHolders(t Token) Finding {
	first, second, flags := "renewed", "renewal from", "--grace 0"
	if t.Enrolled {
		first, second, flags = "enrolled or renewed", "machine at", "--enroll --grace 0"
	}
	h := t.SecondHolder
	return Finding{Code: "token_copied", Severity: Critical, Title: t.String() + " was copied or stolen", Page: "tokens?show=holders",
		Cause:  fmt.Sprintf("the token %s has two holders: it was %s from %s, and a second %s %s was refused %s", t, first, h.RenewedFrom, second, h.RefusedFrom, a.Minute(h.At)),
		Remedy: "rotate it with " + flags + ", and give each machine its own token"}
}

func (a *assessment) aboutPrevious(t Token) Finding {
	advice := "give its callers the new secret"
	if t.AwaitsEnrollment {
		advice = "give the enrollment string to 'jeton enroll' on its machine"
	} else if t.Enrolled {
		advice = "check that its callers use the enrolled directory, and enroll any other machine with its own token"
	}
	return Finding{Code: "rotation_unfinished", Severity: Warning, Title: "the rotation of " + t.String() + " is unfinished", Page: "tokens?show=previous", Remedy: advice,
		Cause: fmt.Sprintf("the previous secret of %s is still in use (last used %s) and expires %s", t, a.Hour(t.PreviousLastUsed), a.Minute(t.PreviousUntil))}
}

// countUnnamed follows the warnings about a sample for which no command lists the rest.
func (a *assessment) countUnnamed(total int, code, title, cause string) {
	if rest := total - SampleSize; rest > 0 {
		a.add(Finding{Code: code, Severity: Warning, Title: title, Cause: fmt.Sprint(cause, ": ", rest), beyondSample: rest,
			Remedy: "resolve the named ones, and list the next with", Command: a.Command("jeton status", "--all")})
	}
}
