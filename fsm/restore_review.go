package fsm

import (
	"iter"
	"slices"
)

// ReviewLevel is the feature level of CommitRestore.Review.
const ReviewLevel = 18

// MaxDecisions bounds Take and Keep of a RestoreReview together, so that they fit into a log entry.
const MaxDecisions = 20_000

// superuser is the reserved role that may do everything.
const superuser = "superuser"

// Outcomes of a restore that has changed nothing.
const (
	// Unconfirmed: it would delete or overwrite records.
	Unconfirmed Code = "unconfirmed"
	// NoSuperuser: it would leave no enabled superuser.
	NoSuperuser Code = "no_superuser"
)

// RestoreReview has what the proposer of a restore has decided. With it, a restore that does not bring
// everything back admits nothing that the present state refuses.
type RestoreReview struct {
	// Confirmed lets the restore delete and overwrite records.
	Confirmed bool `json:"confirmed,omitempty"`
	// OldBackup is set if the backup's release may not have known the kinds of Record that it has none of.
	OldBackup bool `json:"old_backup,omitempty"`
	// Take has the differences where the backup's version admits no more than the present one, and Keep
	// those where the present version admits less. Both are sorted lists of Difference.ID.
	Take []string `json:"take,omitempty"`
	Keep []string `json:"keep,omitempty"`
}

// Refusal returns why the restore from one state to the other must not happen, or OK.
func (r *RestoreReview) Refusal(before, after *State, reserved string) Code {
	switch {
	case !after.hasSuperuser(reserved):
		return NoSuperuser
	case !r.Confirmed && before.IsUsed() && slices.ContainsFunc(after.restored.Listings, Listing.destroys):
		return Unconfirmed
	}
	return OK
}

// hasSuperuser counts only users, because SSO and tokens depend on more than the state.
func (s *State) hasSuperuser(reserved string) bool {
	for u := range s.Users() {
		if !u.Disabled && (u.Name == reserved || slices.Contains(u.Roles, superuser)) {
			return true
		}
	}
	return false
}

// IsUsed reports whether the state has records besides its first user and OAuth tokens, which a mere login creates.
func (s *State) IsUsed() bool {
	c := s.Counts()
	return c.All()-c.OAuthTokens-c.ReplacementPairs > 1
}

// destroys leaves out settings, because a restore takes only those that are unset.
func (l Listing) destroys() bool {
	return l.Kind != KindSetting && (l.What == Dropped || l.What == Overwritten || l.What == Narrowed)
}

// Difference is a record that the state and the staged backup have in different versions.
type Difference struct {
	// ID names the present version, so that a decision does not hold for a record that has changed since.
	ID              string
	Present, Backup Restorable
}

// reviewable is a kind of record whose versions only the proposer can compare.
type reviewable interface {
	comparableKeyed
	ETag() string
}

func differenceID[T reviewable](present T) string { return etag(present.key(), present.ETag()) }

// StagedDifferences yields what a RestoreReview can decide about. It yields nothing unless that stage is present.
func (s *State) StagedDifferences(stage string) iter.Seq[Difference] {
	return func(yield func(Difference) bool) {
		if s.stage == nil || s.stage.ID != stage {
			return
		}
		backup := s.stage.records
		_ = differences(s.roles, backup.roles, yield, func(r *Role) Restorable { return Restorable{Role: r} }) &&
			differences(s.privileges, backup.privileges, yield, func(p *ApplicationPrivilege) Restorable { return Restorable{ApplicationPrivilege: p} }) &&
			differences(s.issuers, backup.issuers, yield, func(i *Issuer) Restorable { return Restorable{Issuer: i} }) &&
			differences(s.trusts, backup.trusts, yield, func(t *Trust) Restorable { return Restorable{Trust: t} }) &&
			differences(s.records, backup.records, yield, func(r *Record) Restorable { return Restorable{Record: r} })
	}
}

// differences returns false if yield has stopped it.
func differences[T reviewable](present, backup *tree[T], yield func(Difference) bool, restorable func(T) Restorable) bool {
	return each(backup, func(was T) bool {
		now, there := get(present, was.key())
		return !there || now.ETag() == was.ETag() || yield(Difference{differenceID(now), restorable(now), restorable(was)})
	})
}
