package fsm

import (
	"cmp"
	"slices"
)

// maxLineage bounds the clusters from which a state may descend. If one were forgotten, its
// backups would count as foreign, and revoked credentials would return.
const maxLineage = 1024

// MaxUUID bounds the uuid of such a cluster, in bytes: all of them are in one record of
// the snapshot.
const MaxUUID = 64

// plan returns the state after the restore, or why there can be none.
func (c *CommitRestore) plan(s *State) (*State, Code) {
	st := s.stage
	switch {
	case s.cluster == nil || st == nil || st.ID != c.Stage:
		return nil, NotFound
	case st.Chunks != c.Chunks || st.Digest != c.Digest || st.records.Counts() != c.Records:
		return nil, Incomplete
	}
	if !c.Source.bounded() {
		return nil, Incomplete
	}
	lineage, known := s.mergedLineage(c.Source)
	if len(lineage) > maxLineage {
		return nil, Full
	}
	p := planner{
		CommitRestore: c, present: s, backup: st.records,
		asBackup: !known || c.BringBack, report: report{foreign: !known, reserves: c.Review != nil},
	}
	after := *s
	after.stage = nil
	cluster := *s.cluster
	cluster.Lineage = lineage
	after.cluster = &cluster
	p.credentials(&after)
	if after.tokens != s.tokens && !after.reindexImported() { // unchanged tokens keep their index, which has no duplicates
		return nil, Incomplete
	}
	p.contents(&after)
	p.workloads(&after)
	p.records(&after)
	p.people(&after)
	p.calls(&after)
	p.tokenSettings(&after)
	after.inheritOutages(c, known)
	after.restored = &Restored{
		ID: c.ID, At: c.Now, By: c.By, Source: c.Source, Foreign: !known, BringBack: c.BringBack,
		ReservedPassword: p.reservedPassword(&after), Counts: after.Counts(), Listings: p.report.listings,
	}
	return &after, OK
}

func (source BackupSource) bounded() bool {
	return len(source.ClusterUUID) <= MaxUUID && !slices.ContainsFunc(source.Lineage, func(uuid string) bool { return len(uuid) > MaxUUID })
}

// SharesAncestor reports whether the backup is of this cluster, or of one with which it has a common ancestor.
func (s *State) SharesAncestor(source BackupSource) bool {
	_, known := s.mergedLineage(source)
	return known
}

// mergedLineage returns the lineage after the restore, and whether this cluster and the
// backup's have a common ancestor. If they do, a credential that is missing here may have
// been revoked.
func (s *State) mergedLineage(source BackupSource) (lineage []string, known bool) {
	lineage = slices.Clone(s.Lineage())
	for _, uuid := range append(slices.Clone(source.Lineage), source.ClusterUUID) {
		switch {
		case uuid == "":
		case uuid == s.cluster.UUID || slices.Contains(lineage, uuid):
			known = true
		default:
			lineage = append(lineage, uuid)
		}
	}
	return lineage, known
}

// planner decides record by record.
type planner struct {
	*CommitRestore
	present, backup *State
	// asBackup: restore what was revoked since, because it is unknown or was asked for.
	asBackup bool
	report   report
}

func (p *planner) credentials(after *State) {
	after.tokens = merged(&p.report, p.present.tokens, p.backup.tokens, merge[PackedToken]{
		kind: KindServiceToken, name: PackedToken.key,
		both: p.bothTokens,
		gone: func(t PackedToken) (PackedToken, string) { return goneCredential(p, t, t.unpack().Expires) },
	})
	after.enrollments = p.enrollmentStrings(after)
	after.users = merged(&p.report, p.present.users, p.backup.users, merge[*User]{
		kind: KindUser, name: func(u *User) string { return u.Name },
		both:  p.bothUsers,
		gone:  func(u *User) (*User, string) { return goneCredential(p, u, 0) },
		stays: func(u *User) bool { return u.Name == p.Reserved },
	})
	after.oauthTokens = merged(&p.report, p.present.oauthTokens, p.backup.oauthTokens, merge[*OAuthToken]{
		kind: KindOAuthToken, name: func(t *OAuthToken) string { return t.Owner.Realm + "/" + t.Owner.Username + "/" + t.ID },
		both: p.bothOAuthTokens,
		gone: func(t *OAuthToken) (*OAuthToken, string) { return goneCredential(p, t, t.Until) },
	})
	after.byOwner = ownersOf(after.oauthTokens)
	after.replacementPairs = p.replacementPairs(after)
	if after.oauthSince == 0 {
		after.oauthSince = p.backup.oauthSince
	}
}

// enrollmentStrings keeps the strings of the tokens that the restore leaves alone. No backup has any.
func (p *planner) enrollmentStrings(after *State) *tree[*EnrollmentString] {
	left := p.present.enrollments
	for e := range walk(left, "") {
		before, _ := get(p.present.tokens, e.key())
		if now, _ := get(after.tokens, e.key()); now != before {
			left = remove(left, e.key())
		}
	}
	return left
}

// goneCredential decides about a credential that only the backup has. An expired one is
// not reported.
func goneCredential[T any](p *planner, record T, until int64) (T, string) {
	var none T
	switch {
	case p.asBackup:
		return record, Returned
	case until != 0 && until <= p.Now:
		return none, ""
	default:
		return none, StaysRevoked
	}
}

func (p *planner) bothTokens(present, backup PackedToken) (PackedToken, string) {
	switch {
	case !p.asBackup && !p.narrows() && p.accountWasGone(present.unpack().Account):
		// Its account was deleted, which ended the token, and is restored.
		return PackedToken{}, StaysRevoked
	case present == backup || sameSecret(present.unpack(), backup.unpack()):
		return present, "" // its LastUsed is newer
	case p.asBackup:
		return backup, Overwritten
	default:
		return present, StaysAsIs
	}
}

func (p *planner) accountWasGone(name string) bool {
	_, present := p.present.ServiceAccount(name)
	_, backup := p.backup.ServiceAccount(name)
	return backup && !present
}

func sameSecret(a, b ServiceToken) bool {
	if a.ID != b.ID || a.Hash != b.Hash || a.Expires != b.Expires || (a.Previous == nil) != (b.Previous == nil) {
		return false
	}
	if !slices.Equal(a.Roles, b.Roles) || (a.Roles == nil) != (b.Roles == nil) {
		return false
	}
	return a.Previous == nil || a.Previous.Hash == b.Previous.Hash && a.Previous.Until == b.Previous.Until
}

// bothUsers keeps the present password and whether the user is disabled, unless asBackup.
func (p *planner) bothUsers(present, backup *User) (*User, string) {
	if p.asBackup {
		return p.userOfBackup(present, backup)
	}
	if p.narrows() {
		return p.narrowUser(present, backup)
	}
	if present.ID != backup.ID {
		return present, StaysAsIs // another user with the same name
	}
	user, what := *backup, ""
	user.Writers = present.Writers // they belong to the password
	if user.Password != present.Password {
		user.Password, what = present.Password, StaysAsIs
	}
	if user.Disabled != present.Disabled && (present.Disabled || user.Name == p.Reserved) {
		user.Disabled, what = present.Disabled, StaysAsIs
	}
	return sameOr(present, &user, what)
}

func (p *planner) userOfBackup(present, backup *User) (*User, string) {
	user := *backup
	if user.Name == p.Reserved {
		user.Disabled = user.Disabled && present.Disabled
		if user.Password == "" {
			user.Password, user.Writers = present.Password, present.Writers
		}
	}
	return sameOr(present, &user, "")
}

// sameOr returns the present record if both are equal.
func sameOr[T any](present, record *T, what string) (*T, string) {
	switch {
	case sameRecord(present, record):
		return present, what
	case what == "":
		return record, Overwritten
	}
	return record, what
}

func (p *planner) bothOAuthTokens(present, backup *OAuthToken) (*OAuthToken, string) {
	if sameRecord(present, backup) {
		return present, ""
	}
	if p.asBackup {
		return backup, Overwritten
	}
	return present, StaysAsIs
}

// replacementPairs keeps the pairs of the remaining tokens.
func (p *planner) replacementPairs(after *State) *tree[*ReplacementPair] {
	if p.asBackup {
		return p.backup.replacementPairs
	}
	left := p.present.replacementPairs
	for s := range walk(left, "") {
		if _, there := after.OAuthToken(s.ID); !there {
			left = remove(left, s.ID)
		}
	}
	return left
}

// contents restores roles, privileges and accounts. An account that was disabled since the
// backup stays disabled.
func (p *planner) contents(after *State) {
	after.serviceAccounts = merged(&p.report, p.present.serviceAccounts, p.backup.serviceAccounts, merge[*ServiceAccount]{
		kind: KindServiceAccount, name: func(a *ServiceAccount) string { return a.Name },
		both: func(present, backup *ServiceAccount) (*ServiceAccount, string) {
			if p.narrows() {
				return narrowAccount(present, backup)
			}
			account, what := *backup, ""
			if present.Disabled && !backup.Disabled && !p.asBackup {
				account.Disabled, what = true, StaysAsIs
			}
			return sameOr(present, &account, what)
		},
		gone: goneContent[ServiceAccount](p),
	})
	after.roles = merged(&p.report, p.present.roles, p.backup.roles, merge[*Role]{
		kind: KindRole, name: func(r *Role) string { return r.Name },
		both: asReviewed(p, takeWhole[Role], asInBackup[Role]), gone: goneContent[Role](p),
	})
	after.privileges = merged(&p.report, p.present.privileges, p.backup.privileges, merge[*ApplicationPrivilege]{
		kind: KindApplicationPrivilege, name: func(r *ApplicationPrivilege) string { return r.Application + "/" + r.Name },
		both: asReviewed(p, takeWhole[ApplicationPrivilege], asInBackup[ApplicationPrivilege]), gone: goneContent[ApplicationPrivilege](p),
	})
}

func asInBackup[T any](present, backup *T) (*T, string) { return sameOr(present, backup, "") }

// goneContent returns the rule for a role, privilege or account that only the backup has.
func goneContent[T any](p *planner) func(backup *T) (*T, string) {
	return func(backup *T) (*T, string) {
		if p.narrows() {
			return nil, StaysRevoked
		}
		return backup, Returned
	}
}

func (p *planner) reservedPassword(after *State) string {
	if passwordOf(p.present, p.Reserved) == passwordOf(after, p.Reserved) {
		return PasswordKept
	}
	return PasswordFromBackup
}

// passwordOf returns "" if there is no such user.
func passwordOf(s *State, name string) Sensitive {
	if u, there := s.User(name); there {
		return u.Password
	}
	return ""
}

// merge decides about the records of one kind. Its functions return the restored record,
// the zero value for none, and what to report about it, "" for nothing.
type merge[T comparable] struct {
	kind string
	name func(T) string
	both func(present, backup T) (T, string)
	gone func(backup T) (T, string)
	// stays, if set, reports whether to keep a record that the backup does not have.
	stays func(present T) bool
	// kindOf, if set, replaces kind for a tree that holds several kinds.
	kindOf func(T) string
}

func (m merge[T]) kindName(record T) string {
	if m.kindOf != nil {
		return m.kindOf(record)
	}
	return m.kind
}

// merged returns the restored tree. It shares all unchanged records with the present
// tree.
func merged[T comparableKeyed](r *report, present, backup *tree[T], m merge[T]) *tree[T] {
	var none T
	after, d := present, new(draft)
	for was := range walk(backup, "") {
		now, there := get(present, was.key())
		var record T
		var what string
		if there {
			record, what = m.both(now, was)
		} else {
			record, what = m.gone(was)
		}
		if what != "" {
			r.add(m.kindName(was), what, m.name(was))
		}
		switch {
		case record == none:
			after = removeIn(d, after, was.key())
		case record != now:
			after = putIn(d, after, record)
		}
	}
	for now := range walk(present, "") {
		if _, there := get(backup, now.key()); there || m.stays != nil && m.stays(now) {
			continue
		}
		r.add(m.kindName(now), Dropped, m.name(now))
		after = removeIn(d, after, now.key())
	}
	return after
}

// ownersOf returns the index of the tokens by owner.
func ownersOf(tokens *tree[*OAuthToken]) (byOwner *tree[ownedToken]) {
	d := new(draft)
	for t := range walk(tokens, "") {
		byOwner = putIn(d, byOwner, owned(t))
	}
	return byOwner
}

// Bounds of the names in a Restored, which is part of every node's state.
const (
	maxListed      = 10_000
	maxListedBytes = 1 << 20
)

// listedPercent is how full a report may be for a token to be named in it. Nobody looks for an OAuth token's name.
var listedPercent = map[string]int{KindServiceToken: 80, KindOAuthToken: 10}

// report gathers the listings of a Restored.
type report struct {
	// foreign: everything in the backup is new here, so its names are not listed.
	foreign bool
	// reserves: tokens leave room for the names of the records that follow them, on which a person may have to act.
	reserves bool
	listings []Listing
	names    int
	bytes    int
}

func (r *report) add(kind, what, name string) {
	l := r.listing(kind, what)
	l.Total++
	percent := 100
	if r.reserves {
		percent = cmp.Or(listedPercent[kind], percent)
	}
	if (r.foreign && what == Returned) || r.names >= maxListed*percent/100 || r.bytes+len(name) > maxListedBytes*percent/100 {
		return
	}
	l.Names = append(l.Names, name)
	r.names, r.bytes = r.names+1, r.bytes+len(name)
}

func (r *report) listing(kind, what string) *Listing {
	for i := range r.listings {
		if l := &r.listings[i]; l.Kind == kind && l.What == what {
			return l
		}
	}
	r.listings = append(r.listings, Listing{Kind: kind, What: what})
	return &r.listings[len(r.listings)-1]
}
