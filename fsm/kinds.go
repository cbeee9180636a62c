package fsm

import (
	"fmt"
	"slices"
)

// kinds has the kinds of records that backups contain, in their order there. Snapshots, backups,
// stages and counts follow from this table; restore_plan.go has the rule that restores each kind.
// It has parts because a snapshot has other lines between them. Stored files fix both orders, so
// a new kind goes at the end of laterKinds.
var kinds = slices.Concat([]kind{userKind}, rightsKinds, []kind{tokenKind}, laterKinds)

var userKind = kindOf("users", func(c *Counts) *int { return &c.Users },
	func(s *State) **tree[*User] { return &s.users },
	func(r *Restorable) **User { return &r.User })

var rightsKinds = []kind{
	kindOf("roles", func(c *Counts) *int { return &c.Roles },
		func(s *State) **tree[*Role] { return &s.roles },
		func(r *Restorable) **Role { return &r.Role }),
	kindOf("application privileges", func(c *Counts) *int { return &c.ApplicationPrivileges },
		func(s *State) **tree[*ApplicationPrivilege] { return &s.privileges },
		func(r *Restorable) **ApplicationPrivilege { return &r.ApplicationPrivilege }),
	kindOf("service accounts", func(c *Counts) *int { return &c.ServiceAccounts },
		func(s *State) **tree[*ServiceAccount] { return &s.serviceAccounts },
		func(r *Restorable) **ServiceAccount { return &r.ServiceAccount }),
}

// tokenKind is written out because the state holds its records in another form.
var tokenKind = kind{
	name:  "service tokens",
	count: func(c *Counts) *int { return &c.ServiceTokens },
	size:  func(s *State) int { return s.tokens.Len() },
	is:    func(r *Restorable) bool { return r.ServiceToken != nil },
	put:   func(s *State, r *Restorable) { s.addServiceToken(r.ServiceToken) },
	// A stage needs no index and no charges, because CommitRestore derives them from its result.
	stage: func(s *State, r *Restorable) { s.putServiceToken(r.ServiceToken) },
	each: func(s *State, yield func(Restorable) bool) bool {
		var token ServiceToken // reused, so that a million tokens leave no garbage
		return each(s.tokens, func(packed PackedToken) bool {
			token = packed.unpack()
			return yield(Restorable{ServiceToken: &token})
		})
	},
}

var laterKinds = []kind{
	kindOf("OAuth tokens", func(c *Counts) *int { return &c.OAuthTokens },
		func(s *State) **tree[*OAuthToken] { return &s.oauthTokens },
		func(r *Restorable) **OAuthToken { return &r.OAuthToken },
	).putBy(func(s *State, r *Restorable) { s.putOAuthToken(r.OAuthToken) }),
	kindOf("", func(c *Counts) *int { return &c.ReplacementPairs },
		func(s *State) **tree[*ReplacementPair] { return &s.replacementPairs },
		func(r *Restorable) **ReplacementPair { return &r.ReplacementPair }),
	kindOf("issuers", func(c *Counts) *int { return &c.Issuers },
		func(s *State) **tree[*Issuer] { return &s.issuers },
		func(r *Restorable) **Issuer { return &r.Issuer }),
	kindOf("trusts", func(c *Counts) *int { return &c.Trusts },
		func(s *State) **tree[*Trust] { return &s.trusts },
		func(r *Restorable) **Trust { return &r.Trust },
	).putBy(func(s *State, r *Restorable) { s.setTrusts(put(s.trusts, r.Trust)) }),
	kindOf("used JWTs and past imports", func(c *Counts) *int { return &c.UsedJWTs },
		func(s *State) **tree[*UsedJWT] { return &s.usedJWTs },
		func(r *Restorable) **UsedJWT { return &r.UsedJWT }),
	kindOf("", func(c *Counts) *int { return &c.Records },
		func(s *State) **tree[*Record] { return &s.records },
		func(r *Restorable) **Record { return &r.Record }),
	kindOf("people", func(c *Counts) *int { return &c.People },
		func(s *State) **tree[*Person] { return &s.people },
		func(r *Restorable) **Person { return &r.Person }),
}

// kind connects a tree of State with its fields in Restorable and Counts.
type kind struct {
	name  string // for people, in the plural; "" if they need not know the kind
	count func(*Counts) *int
	size  func(*State) int
	is    func(*Restorable) bool
	put   func(*State, *Restorable)
	stage func(*State, *Restorable)                        // nil, or a cheaper put for the stage of a restore
	each  func(s *State, yield func(Restorable) bool) bool // false if yield has stopped it
}

func kindOf[T comparableKeyed](name string, count func(*Counts) *int, records func(*State) **tree[T], field func(*Restorable) *T) kind {
	var none T
	return kind{
		name:  name,
		count: count,
		size:  func(s *State) int { return (*records(s)).Len() },
		is:    func(r *Restorable) bool { return *field(r) != none },
		put:   func(s *State, r *Restorable) { *records(s) = putIn(s.draft, *records(s), *field(r)) },
		each: func(s *State, yield func(Restorable) bool) bool {
			var r Restorable
			return each(*records(s), func(record T) bool {
				*field(&r) = record
				return yield(r)
			})
		},
	}
}

// putBy is for a kind that has a second index.
func (k kind) putBy(put func(*State, *Restorable)) kind {
	k.put = put
	return k
}

// Restorables yields what a backup of the state holds, always in the same order.
func (s *State) Restorables(yield func(Restorable) bool) {
	s.BorrowedRestorables(func(r Restorable) bool {
		if r.ServiceToken != nil {
			r.ServiceToken = new(*r.ServiceToken)
		}
		return yield(r)
	})
}

// BorrowedRestorables is Restorables for a caller that keeps no record. It reuses one ServiceToken for all tokens.
func (s *State) BorrowedRestorables(yield func(Restorable) bool) {
	more := s.oauthSince == 0 || yield(Restorable{OAuthSince: s.oauthSince})
	more = more && (s.tokenSettings == nil || yield(Restorable{TokenSettings: s.tokenSettings}))
	for _, k := range kinds {
		more = more && k.each(s, yield)
	}
}

// kind returns the record's row of the table, or nil if it has none.
func (r *Restorable) kind() *kind {
	for i := range kinds {
		if kinds[i].is(r) {
			return &kinds[i]
		}
	}
	return nil
}

// into adds the record to a state. Its error wraps ErrUnreadable.
func (r *Restorable) into(s *State) error {
	switch k := r.kind(); {
	case k != nil:
		k.put(s, r)
	case r.OAuthSince != 0:
		s.oauthSince = r.OAuthSince
	case r.TokenSettings != nil:
		s.tokenSettings = r.TokenSettings
	default:
		return fmt.Errorf("%w: a record of a kind that this release does not know; run a newer release", ErrUnreadable)
	}
	return nil
}

// StateOf returns a state with only these records, for reading a backup without a cluster. It refuses the records
// of a later feature level, whose unknown fields may keep callers out.
func StateOf(records []Restorable) (*State, error) {
	s := new(State)
	for _, r := range records {
		if r.level() > Level {
			return nil, fmt.Errorf("a record is from a newer release, with feature level %d: upgrade jeton", r.level())
		}
		if err := r.into(s); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// Counts are the numbers of records that a backup of the state holds.
func (s *State) Counts() (c Counts) {
	for _, k := range kinds {
		*k.count(&c) = k.size(s)
	}
	return c
}

// Add counts the record, and reports whether it is of a kind that is counted.
func (c *Counts) Add(r *Restorable) bool {
	k := r.kind()
	if k != nil {
		*k.count(c)++
	}
	return k != nil
}

// Named yields the counts that are of interest to people, each after a name such as "service tokens".
func (c Counts) Named(yield func(name string, count int) bool) {
	for _, k := range kinds {
		if k.name != "" && !yield(k.name, *k.count(&c)) {
			return
		}
	}
}

// All is the sum.
func (c Counts) All() (sum int) {
	for _, k := range kinds {
		sum += *k.count(&c)
	}
	return sum
}
