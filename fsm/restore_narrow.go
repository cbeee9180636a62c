package fsm

import "slices"

// narrows reports whether the restore may only take access away. The other rules for a backup of this
// cluster remain for log entries without a Review, which must replay unchanged.
func (p *planner) narrows() bool { return p.Review != nil && !p.asBackup }

// asReviewed returns the rule for a record that both states have. If the restore narrows, the review decides, and
// take makes the record that has the backup's settings. Otherwise the other rule applies.
func asReviewed[T reviewable](p *planner, take func(present, backup T) T, other func(present, backup T) (T, string)) func(present, backup T) (T, string) {
	if !p.narrows() {
		return other
	}
	return func(present, backup T) (T, string) {
		if present.ETag() == backup.ETag() {
			return present, ""
		}
		id := differenceID(present)
		if _, taken := slices.BinarySearch(p.Review.Take, id); taken {
			return take(present, backup), Overwritten
		}
		if _, kept := slices.BinarySearch(p.Review.Keep, id); kept {
			return present, StaysAsIs
		}
		return present, NotRestored
	}
}

func takeWhole[T any](_, backup *T) *T { return backup }

// takeRecord keeps the Writers, because offboarding asks who has ever changed the record.
func takeRecord(present, backup *Record) *Record {
	record := *present
	record.Fields, record.Unique, record.Outage = backup.Fields, backup.Unique, backup.Outage
	return &record
}

// takeTrust gives a changed trust a new ID. The backup's would revive what was obtained through it, and the
// present one would keep what was obtained through the wider trust.
func (p *planner) takeTrust(present, backup *Trust) *Trust {
	trust := *present
	trust.Issuer, trust.Claims, trust.Roles, trust.SingleUse = backup.Issuer, backup.Claims, backup.Roles, backup.SingleUse
	trust.Description, trust.Added = backup.Description, backup.Added
	if present.ID != backup.ID {
		trust.ID, trust.Created = etag(p.Stage, trust.key()), p.Now
	}
	return &trust
}

// takeIssuer removes the keys that the backup lacks, which is the only way to narrow an issuer. The others keep
// their present IssuerKey.Added.
func takeIssuer(present, backup *Issuer) *Issuer {
	issuer := *present
	issuer.Version++
	issuer.Keys = slices.DeleteFunc(slices.Clone(present.Keys), func(k IssuerKey) bool {
		_, there := backup.Key(k.Thumbprint)
		return !there
	})
	return &issuer
}

// narrowUser keeps the password, and takes only the backup's name, email address and metadata.
func (p *planner) narrowUser(present, backup *User) (*User, string) {
	user := *present
	user.Roles = append([]string(nil), inBoth(present.Roles, backup.Roles)...) // nil if empty, as after a snapshot
	user.Disabled = present.Disabled || (backup.Disabled && user.Name != p.Reserved)
	narrowed := !sameRecord(present, &user)
	described := user
	described.FullName, described.Email, described.Metadata = backup.FullName, backup.Email, backup.Metadata
	if present.ID == backup.ID && described.ETag() != user.ETag() { // empty metadata is no difference from none
		user = described
	}
	return outcomeOfNarrowing(present, &user, narrowed, user.Password != backup.Password || user.ETag() != backup.ETag())
}

func narrowAccount(present, backup *ServiceAccount) (*ServiceAccount, string) {
	account := *present
	account.Roles, account.Disabled = inBoth(present.Roles, backup.Roles), present.Disabled || backup.Disabled
	narrowed := !sameRecord(present, &account)
	account.Description = backup.Description
	return outcomeOfNarrowing(present, &account, narrowed, account.ETag() != backup.ETag())
}

// outcomeOfNarrowing reports the most important thing that happens to a user or an account.
func outcomeOfNarrowing[T any](present, after *T, narrowed, differsFromBackup bool) (*T, string) {
	switch {
	case narrowed:
		return after, Narrowed
	case !sameRecord(present, after):
		return after, Overwritten
	case differsFromBackup:
		return present, StaysAsIs
	}
	return present, ""
}

// inBoth returns the present roles that the backup has too, in their order.
func inBoth(present, backup []string) []string {
	backup = slices.Sorted(slices.Values(backup))
	return slices.DeleteFunc(slices.Clone(present), func(role string) bool {
		_, there := slices.BinarySearch(backup, role)
		return !there
	})
}
