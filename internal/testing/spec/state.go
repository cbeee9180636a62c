// Package spec is the reference model of Jeton: who passes where, after which operations. It is written from
// the manual, as naively as possible, and imports nothing of the product.
//
// Read the files in this order:
//
//   - state.go: what a cluster knows.
//   - credentials.go: whom each kind of credential identifies.
//   - access.go: who passes the API, a gateway's requirement and a service's rules.
//   - changes.go, tokens.go, enrollment.go and restore.go: what each operation does, or that it is refused.
//   - narrower.go: when a restore can prove that one version of a record admits no more than another.
//   - tls.go: who gets a certificate or a root, and which certificate a caller accepts.
//   - history.go and warnings.go: what may be seen while nodes and guards fail.
//
// The drivers in cmd/integration/soak compare the product with it.
package spec

import (
	"maps"
	"slices"
	"time"
)

// An ID stands for a secret, or tells a record from an earlier one with its name. Zero is none.
type ID int

// A Name is that of a token or a trust.
type Name struct{ Account, Name string }

// State is everything that decides who passes. Its methods never change a slice or a nested map, so a Clone
// is independent.
type State struct {
	Cluster   ID   // a recovery gives it a new one
	Ancestors []ID // the clusters from which it has recovered or restored, and their ancestors

	Roles    map[string]bool
	Accounts map[string]Account
	Services map[string]Service

	Tokens      map[Name]Token
	Strings     map[Name]Value // for enrollments; no backup has them
	Imported    map[ID]bool    // every key that was ever imported
	MaxLifetime time.Duration
	Restored    time.Time // when a backup last was

	Issuer   Issuer
	Trusts   map[Name]Trust
	UsedJWTs map[ID]bool

	Grants map[ID]Grant // OAuth tokens and sessions

	Users           map[string]User
	ElasticDisabled bool
	People          map[string]Person
	Mappings        map[string]Mapping

	Files map[ID]bool // the secrets in the nodes' files, which no backup has

	RootSecret ID            // from which the roots of services derive; no backup has it
	RootSalts  map[string]ID // of the services whose roots were replaced separately; they outlive those services
}

// Account is a service account.
type Account struct {
	Roles       []string // which need not exist
	Disabled    bool
	Description string
	Writes      int // also those that change nothing
}

// Service says who may call it.
type Service struct {
	Created                       time.Time
	Description, URL, TokenHeader string
	Observed, Preflight, AutoTLS  bool
	Outage                        time.Duration
	Public                        []string
	Rules                         map[string]Rule
}

// A Rule admits a request if each of its lists is empty or matches. One with People is for the people who have
// one of these roles, and any other is for accounts.
type Rule struct {
	Accounts, Roles, People, Methods, Paths []string
	Expires                                 time.Time // from then on it admits nothing; zero is never
}

// Token is a service token or an imported key.
type Token struct {
	Value, Old Value
	Only       Narrowing
	Lifetime   time.Duration // of each value, if the token is renewable
	Awaited    bool          // nobody has the value until a machine enrolls
}

// Value is a secret with its end. The zero time is never.
type Value struct {
	ID    ID
	Until time.Time
}

// Narrowing limits a credential to some roles. Nil leaves it all roles of its owner.
type Narrowing []string

// Issuer is the platform that signs JWTs. Its ID is zero while the cluster has none.
type Issuer struct {
	ID       ID
	Audience string
	Keys     []ID
	Fetches  bool // its keys, which are then no part of its settings
}

// Trust lets the JWTs with some subjects act as an account.
type Trust struct {
	ID          ID
	Subject     string // * matches any text
	Only        Narrowing
	SingleUse   bool
	Description string
}

// Grant says which halves of an access token and its refresh token have not been revoked.
type Grant struct {
	Owner           string
	From            Credential // with which the owner logged in
	Access, Refresh bool
	Refreshed       bool
	First           ID // the grant from which refreshes have led to this one
}

// User is a local user.
type User struct {
	ID, Password ID
	Roles        []string
	Disabled     bool
}

// Person is somebody who has signed in through the identity provider.
type Person struct {
	Groups            []string
	Disabled, Deleted bool
	FirstSession      ID // since they were last disabled or deleted
}

// Mapping gives roles to the people in a group. With Except, it gives them to everybody outside of that group.
type Mapping struct {
	Group    string
	Except   bool
	Roles    []string
	Disabled bool
}

// New returns the state of a new cluster.
func New() *State { return new(State).Clone() }

// Clone returns a copy.
func (s *State) Clone() *State {
	c := *s
	c.Roles, c.Accounts, c.Services = copyOf(s.Roles), copyOf(s.Accounts), copyOf(s.Services)
	c.Tokens, c.Imported, c.Grants = copyOf(s.Tokens), copyOf(s.Imported), copyOf(s.Grants)
	c.Trusts, c.UsedJWTs, c.Files = copyOf(s.Trusts), copyOf(s.UsedJWTs), copyOf(s.Files)
	c.Users, c.People, c.Mappings = copyOf(s.Users), copyOf(s.People), copyOf(s.Mappings)
	c.Strings = copyOf(s.Strings)
	return &c
}

func copyOf[K comparable, V any](m map[K]V) map[K]V {
	c := make(map[K]V, len(m))
	maps.Copy(c, m)
	return c
}

func has[K comparable, V any](m map[K]V, key K) bool {
	_, exists := m[key]
	return exists
}

// Of returns those of the roles that the narrowing leaves.
func (n Narrowing) Of(roles []string) []string {
	return keep(roles, func(role string) bool { return n == nil || slices.Contains(n, role) })
}

// keep returns the elements that pass the test.
func keep[T any](all []T, test func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(e T) bool { return !test(e) })
}

// within reports whether each of some is in all.
func within(some, all []string) bool { return len(Narrowing(some).Of(all)) >= len(some) }

func (v Value) worksAt(now time.Time) bool {
	return v.ID != 0 && (v.Until.IsZero() || now.Before(v.Until))
}

// earlier returns the earlier of two ends, of which the zero time is never.
func earlier(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}
