package fsm

import (
	"bytes"
	"iter"
	"slices"
	"strings"
)

// Usage is a kind of record whose bytes are counted for each owner. An owner is the name of an account
// or a service, NAMESPACE/NAME. Built-in accounts belong to no team, so they are not counted.
type Usage byte

// The kinds of usage. State.Stored is the sum of those before UsageOfLogins.
const (
	UsageOfAccounts Usage = iota
	UsageOfTokens
	UsageOfReceipts
	UsageOfTrusts
	UsageOfServices
	UsageOfCallers
	UsageOfLogins // OAuth tokens and used JWTs
)

// Usage returns the bytes of one kind that the owners with this prefix have. It takes logarithmic time.
func (s *State) Usage(kind Usage, prefix string) int64 {
	return sumOf(s.tallies, tallyKey(kind, prefix))
}

// Stored returns the bytes that count against a budget, for the owners with this prefix.
func (s *State) Stored(prefix string) (total int64) {
	for kind := range UsageOfLogins {
		total += s.Usage(kind, prefix)
	}
	return total
}

// Owners yields the owners with this prefix that have records of the kind, in order, with their bytes.
func (s *State) Owners(kind Usage, prefix string) iter.Seq2[string, int64] {
	return func(yield func(string, int64) bool) {
		for t := range walk(s.tallies, tallyKey(kind, prefix)) {
			if !yield(t.id[1:], t.bytes) {
				return
			}
		}
	}
}

// tally is the usage of one kind by one owner. It follows from the records, so snapshots do not have it.
type tally struct {
	id    string
	bytes int64
}

func (t tally) key() string { return t.id }

func tallyKey(kind Usage, owner string) string { return string(rune(kind)) + owner }

// charge is what one record adds to a tally. The zero value adds nothing.
type charge struct {
	kind  Usage
	owner string
	bytes int
}

func (c charge) counts() bool {
	return c.bytes != 0 && strings.IndexByte(c.owner, '/') > 0 && !strings.HasPrefix(c.owner, "elastic/")
}

func (s *State) charge(c charge) {
	if !c.counts() {
		s.unbudgeted += int64(c.bytes)
		return
	}
	key := tallyKey(c.kind, c.owner)
	known, _ := get(s.tallies, key)
	if total := known.bytes + int64(c.bytes); total == 0 {
		s.tallies = remove(s.tallies, key)
	} else {
		s.tallies = putIn(s.draft, s.tallies, tally{key, total})
	}
}

func (s *State) refund(c charge) {
	c.bytes = -c.bytes
	s.charge(c)
}

func (s *State) refundAll(kind Usage, owner string) {
	s.tallies = remove(s.tallies, tallyKey(kind, owner))
}

// charged is a record that counts against a budget.
type charged interface {
	keyed
	charge() charge
}

// putCharged is put for a tree of s whose records are charged. It may modify the tree in place
// if the draft is not nil.
func putCharged[T charged](s *State, d *draft, t *tree[T], record T) *tree[T] {
	if previous, there := get(t, record.key()); there {
		s.refund(previous.charge())
	}
	s.charge(record.charge())
	return putIn(d, t, record)
}

// removeCharged removes a record that the tree has, and refunds its charge.
func removeCharged[T charged](s *State, t *tree[T], record T) *tree[T] {
	s.refund(record.charge())
	return remove(t, record.key())
}

// recount computes the tallies of a state whose records were replaced as a whole.
func (s *State) recount() {
	totals := map[charge]int64{} // the keys have no bytes
	s.unbudgeted = 0
	add := func(c charge) {
		if c.counts() {
			totals[charge{kind: c.kind, owner: c.owner}] += int64(c.bytes)
		} else {
			s.unbudgeted += int64(c.bytes)
		}
	}
	for t := range s.AllServiceTokens() {
		add(t.charge())
	}
	addCharges(s.enrollments, add)
	addCharges(s.serviceAccounts, add)
	addCharges(s.trusts, add)
	addCharges(s.records, add)
	addCharges(s.calls, add)
	addCharges(s.usedJWTs, add)
	addCharges(s.oauthTokens, add)
	tallies := make([]tally, 0, len(totals))
	for c, total := range totals {
		tallies = append(tallies, tally{tallyKey(c.kind, c.owner), total})
	}
	slices.SortFunc(tallies, func(a, b tally) int { return strings.Compare(a.id, b.id) })
	s.tallies = treeOf(tallies)
}

func addCharges[T charged](t *tree[T], add func(charge)) {
	for record := range walk(t, "") {
		add(record.charge())
	}
}

// The overheads, in bytes. With them, a record is charged about the memory that a node needs for it
// and for what it derives from it. Apply decides by these charges, so they are part of the format.
const (
	// An account's overhead includes the author of its last change, so that disabling it adds nothing.
	accountOverhead = 512
	// A token's overhead includes both of its hashes, so that rotating it adds only the names of its recipients.
	tokenOverhead       = 288
	importedKeyOverhead = 64
	receiptOverhead     = 64
	oauthTokenOverhead  = 512
	trustOverhead       = 1280
	claimOverhead       = 512
	// A trust is charged at least minTrustCharge, so that a further claim can usually narrow it for free.
	minTrustCharge = 4096
	// A service's overhead includes the rows that count the calls beyond its namespace's bound.
	serviceOverhead = 2048
	callRowOverhead = 256
	// stringOverhead is for each element of a list, and objectOverhead for each rule.
	stringOverhead, objectOverhead = 24, 192
)

func listBytes(list []string, overhead int) (total int) {
	for _, element := range list {
		total += overhead + len(element)
	}
	return total
}

// bytes counts the text twice, because a node holds both the text and what it has decoded from it.
func (f Fields) bytes() int {
	return 2*len(f.JSON) + stringOverhead*bytes.Count(f.JSON, []byte(`"`))/2 + objectOverhead*bytes.Count(f.JSON, []byte("{"))
}

func (a *ServiceAccount) charge() charge {
	size := accountOverhead + 2*len(a.Name) + len(a.CreatedBy.Principal) + listBytes(a.Roles, stringOverhead) + a.Added.bytes()
	if a.Description != nil {
		size += len(*a.Description)
	}
	return charge{UsageOfAccounts, a.Name, size}
}

func (t *ServiceToken) charge() charge {
	name := len(t.Account) + len(t.Name)
	size := tokenOverhead + name + len(t.Creator.Principal) + len(t.GivenTo.Principal) + len(t.Metadata) + listBytes(t.Roles, 1)
	if t.Previous != nil {
		size += len(t.Previous.GivenTo.Principal)
	}
	if _, imported := t.ImportedSum(); imported {
		size += importedKeyOverhead + name
	}
	return charge{UsageOfTokens, t.Account, size}
}

func (t *Trust) charge() charge {
	size := trustOverhead + len(t.Account) + len(t.Name) + len(t.Issuer) + len(t.Description) + len(t.Creator.Principal) +
		len(t.RunBy.Principal) + t.Writers.bytes() + listBytes(t.Roles, stringOverhead) + t.Added.bytes()
	for name, pattern := range t.Claims {
		size += claimOverhead + 2*len(name) + len(pattern) // the index has the name as a JSON pointer
	}
	return charge{UsageOfTrusts, t.Account, max(size, minTrustCharge)}
}

func (r *Record) charge() charge {
	return charge{UsageOfServices, r.Name, serviceOverhead + 2*len(r.Name) + len(r.Creator.Principal) + r.Writers.bytes() + r.Fields.bytes()}
}

func (r *CallRow) charge() charge {
	service, key := r.Key()
	if key.Account == "*" {
		return charge{} // see serviceOverhead
	}
	return charge{UsageOfCallers, service, callRowOverhead + len(r.id)}
}

func (u *UsedJWT) charge() charge {
	kind := UsageOfLogins
	if u.Until == forever {
		kind = UsageOfReceipts
	}
	return charge{kind, u.Account, receiptOverhead + len(u.Digest) + len(u.Account)}
}

// Bytes returns what a service account's token adds to UsageOfLogins, and 0 for any other token.
func (t *OAuthToken) Bytes() int64 {
	if c := t.charge(); c.owner != "" {
		return int64(c.bytes)
	}
	return 0
}

func (t *OAuthToken) charge() charge {
	size := oauthTokenOverhead + 3*len(t.Owner.Username) + len(t.Service) + len(t.Owner.Details) + listBytes(t.Roles, stringOverhead) + listBytes(t.Audiences, stringOverhead)
	if t.Owner.Realm != "_service_account" {
		return charge{bytes: size} // a user belongs to no team, even if their name has a slash
	}
	return charge{UsageOfLogins, t.Owner.Username, size}
}
