package jwt

import (
	"slices"
	"strings"
	"time"

	"jeton/fsm"
	"jeton/internal/text/wildcard"
	"jeton/model/workload"
)

// This file, with trustindex_*.go, finds the trusts that the claims of a JWT match, or come closest to. Which of
// them admits the JWT is for package auth to decide.

// TrustIndex finds trusts by the claims of a JWT. The zero value is ready for use.
type TrustIndex struct {
	all   claimIndex
	views trustViews
}

// Condition is what a gateway or a login requires of an account, as in auth.GatewayCondition.
type Condition struct {
	Kind   string
	Values []string
}

// The kinds of conditions.
const (
	KindAccount   = "account"
	kindPrivilege = "privilege"
	kindRole      = "role"
	// KindAny has values of both kinds, written as account=PATTERN and role=NAME.
	KindAny = "any"
)

// Matching returns the issuers' trusts that the claims match. It may leave out those that cannot meet
// the conditions, but only if admits is true for one of the others.
func (x *TrustIndex) Matching(state *fsm.State, asked []Condition, issuers []string, claims workload.Claims, now time.Time, admits func(*fsm.Trust) bool) []*fsm.Trust {
	if matches := x.views.matching(&x.all, now, state, asked, issuers, claims); slices.ContainsFunc(matches, admits) {
		return matches
	}
	matches, work := x.all.matching(state, issuers, claims)
	if x.views.pay(state, asked, work, now) {
		x.views.matching(&x.all, now, state, asked, issuers, claims)
	}
	return matches
}

// MayMeet reports whether the trust has the account and the roles that a gateway requires. It leaves
// privileges, and whether the roles exist, to AuthorizeGateway.
func MayMeet(state *fsm.State, t *fsm.Trust, conditions []Condition) bool {
	for _, c := range conditions {
		holds := func(value string) bool {
			kind := c.Kind
			if kind == KindAny {
				kind, value, _ = strings.Cut(value, "=")
			}
			switch kind {
			case KindAccount:
				return wildcard.MatchStars(value, t.Account)
			case kindRole:
				a, ok := state.ServiceAccount(t.Account)
				return ok && slices.Contains(a.Roles, value) && (t.Roles == nil || slices.Contains(t.Roles, value))
			default:
				return true
			}
		}
		if !slices.ContainsFunc(c.Values, holds) {
			return false
		}
	}
	return true
}
