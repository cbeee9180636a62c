package finding

import (
	"fmt"
	"time"

	"jeton/internal/remedy"
)

const (
	// Soon is how long before its expiry a token or a certificate needs attention.
	Soon = 7 * 24 * time.Hour
	// UnusedFor is how long a token or a trust may be unused. UnusedText is that time as flags take it.
	UnusedFor, UnusedText = 90 * 24 * time.Hour, "90d"
	// SampleSize is how many tokens with the same trouble get separate findings.
	SampleSize = 10
)

// Tokens has the service tokens that need attention. It leaves out the same tokens as security.TokenSearch.Actionable.
type Tokens struct {
	ExpiredInUse, TwoHolders, PreviousInUse Sample
	ExpiringSoon, Unused, Imported          int
}

// Sample has the first tokens with some trouble, and counts all of them.
type Sample struct {
	First []Token
	Total int
}

// Add counts a token.
func (s *Sample) Add(t Token) {
	if s.Total++; s.Total <= SampleSize {
		s.First = append(s.First, t)
	}
}

// Token is a service token. Its times are Unix milliseconds.
type Token struct {
	Account, Name                            string
	Expires, PreviousLastUsed, PreviousUntil int64
	Renewable, Enrolled, AwaitsEnrollment    bool
	SecondHolder                             SecondHolder
}

// SecondHolder describes a renewal that was refused, because somebody else had renewed the token.
type SecondHolder struct {
	At                       int64
	RenewedFrom, RefusedFrom string
}

func (t Token) String() string { return t.Account + "/" + t.Name }

func (a *assessment) checkTokens() {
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
		n                                 int
		severity                          Severity
		title, cause, remedy, flags, show string
	}{
		{a.Tokens.ExpiredInUse.Total - SampleSize, Critical, "more tokens have expired", "more expired tokens that are still being sent", "they are marked in", "", "expired"},
		{a.Tokens.TwoHolders.Total - SampleSize, Critical, "more tokens were copied or stolen", "more tokens that have two holders", "they have second_holder in", "-o json", "holders"},
		{a.Tokens.PreviousInUse.Total - SampleSize, Warning, "more rotations are unfinished", "more previous secrets that are still in use", "they are marked in", "", "previous"},
		{a.Tokens.ExpiringSoon, Warning, "tokens expire soon", "tokens that expire within 7 days", "rotate those that are still needed with --expires, but " + onlyOnce, "--expiring 7d", "expiring-7"},
		{a.Tokens.Unused, Warning, "tokens are unused", "tokens that were not used for " + UnusedText, "revoke those that nothing needs; list them with", "--unused " + UnusedText, "unused-90"},
		{a.Tokens.Imported, Notice, "imported keys remain", "imported keys that were not rotated yet", "rotate each token " + onlyOnce, "--imported", "imported"},
	} {
		if kind.n > 0 {
			a.add(Finding{Severity: kind.severity, Title: kind.title, Cause: fmt.Sprint(kind.cause, ": ", kind.n),
				Remedy: kind.remedy, Command: a.Command("jeton token list", kind.flags), Page: "tokens?show=" + kind.show})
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
	return Finding{Severity: Critical, Title: t.String() + " has expired", Page: "tokens?show=expired",
		Cause: fmt.Sprintf("the token %s expired %s %s", t, a.Minute(t.Expires), use), Remedy: advice, Command: a.spell(repair)}
}

func (a *assessment) aboutTwoHolders(t Token) Finding {
	first, second, flags := "renewed", "renewal from", "--grace 0"
	if t.Enrolled {
		first, second, flags = "enrolled or renewed", "machine at", "--enroll --grace 0"
	}
	h := t.SecondHolder
	return Finding{Severity: Critical, Title: t.String() + " was copied or stolen", Page: "tokens?show=holders",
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
	return Finding{Severity: Warning, Title: "the rotation of " + t.String() + " is unfinished", Page: "tokens?show=previous", Remedy: advice,
		Cause: fmt.Sprintf("the previous secret of %s is still in use (last used %s) and expires %s", t, a.Hour(t.PreviousLastUsed), a.Minute(t.PreviousUntil))}
}
