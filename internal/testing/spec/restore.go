package spec

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"time"
)

// Superuser is the built-in role that may do everything.
const Superuser = "superuser"

// RestoreOptions are the flags of `jeton backup restore`.
type RestoreOptions struct{ BringBack, Confirmed bool }

// Recover is `jeton node recover`, which makes a new cluster of the survivor's state.
func (s *State) Recover(cluster ID) { s.Cluster, s.Ancestors = cluster, s.lineage() }

func (s *State) lineage() []ID { return slices.Concat(s.Ancestors, []ID{s.Cluster}) }

// Restore restores a backup, and returns the records that the command must name as not restored. A trust that takes
// the backup's version gets the new id.
func (s *State) Restore(backup *State, o RestoreOptions, id ID, now time.Time) (notRestored []string, accepted bool) {
	related := slices.ContainsFunc(backup.lineage(), func(cluster ID) bool { return slices.Contains(s.lineage(), cluster) })
	after := s.Clone()
	switch {
	case o.BringBack || !related:
		after.bringBack(backup)
	case backup.Cluster == s.Cluster:
		notRestored = after.narrowTo(backup, id)
	default:
		return nil, false
	}
	for _, state := range []*State{s, backup} {
		maps.Copy(after.UsedJWTs, state.UsedJWTs)
		maps.Copy(after.Imported, state.Imported)
	}
	after.keepOffboarded(s, backup)
	after.keepStrings(s)
	after.Ancestors, after.Restored = slices.Compact(slices.Sorted(slices.Values(slices.Concat(s.Ancestors, backup.lineage())))), now
	if !after.hasSuperuser() || (!o.Confirmed && s.losesTo(after)) {
		return nil, false
	}
	*s = *after
	return notRestored, true
}

func (s *State) hasSuperuser() bool {
	for _, u := range s.Users {
		if !u.Disabled && slices.Contains(u.Roles, Superuser) {
			return true
		}
	}
	return !s.ElasticDisabled
}

// losesTo reports whether a restore deletes or overwrites a record. It leaves out OAuth tokens and people, because
// the model does not know when Jeton forgets them.
func (s *State) losesTo(after *State) bool {
	return loses(s.Roles, after.Roles) || loses(s.Accounts, after.Accounts) || loses(s.Services, after.Services) ||
		loses(s.Tokens, after.Tokens) || loses(s.Trusts, after.Trusts) || loses(s.Users, after.Users) ||
		loses(s.Mappings, after.Mappings) || (s.Issuer.ID != 0 && s.Issuer.ID != after.Issuer.ID)
}

func loses[K comparable, V any](before, after map[K]V) bool {
	for name, record := range before {
		if !has(after, name) || !reflect.DeepEqual(record, after[name]) {
			return true
		}
	}
	return false
}

// narrowTo restores a backup of this cluster, which only takes access away. Later records are deleted, and deleted
// records stay deleted.
func (s *State) narrowTo(backup *State, id ID) (notRestored []string) {
	s.Roles, s.Accounts, s.Services = inBoth(s.Roles, backup.Roles), inBoth(s.Accounts, backup.Accounts), inBoth(s.Services, backup.Services)
	s.Tokens, s.Grants, s.Trusts = inBoth(s.Tokens, backup.Tokens), inBoth(s.Grants, backup.Grants), inBoth(s.Trusts, backup.Trusts)
	s.Users, s.People, s.Mappings = inBoth(s.Users, backup.Users), inBoth(s.People, backup.People), inBoth(s.Mappings, backup.Mappings)

	for name, a := range s.Accounts {
		old := backup.Accounts[name]
		a.Roles, a.Disabled = common(a.Roles, old.Roles), a.Disabled || old.Disabled
		s.Accounts[name] = a
	}
	for name, u := range s.Users {
		old := backup.Users[name]
		u.Roles, u.Disabled = common(u.Roles, old.Roles), u.Disabled || old.Disabled
		s.Users[name] = u
	}

	// No other record is merged. It takes the backup's version or keeps its own.
	takes := func(name string, backupAdmitsNoMore, presentAdmitsNoMore bool) bool {
		if !backupAdmitsNoMore && !presentAdmitsNoMore {
			notRestored = append(notRestored, name)
		}
		return backupAdmitsNoMore
	}
	for name, present := range s.Services {
		if old := backup.Services[name]; takes(name, old.admitsNoMore(present), present.admitsNoMore(old)) {
			old.Created = present.Created // no restore brings back the root of a deleted service
			s.Services[name] = old
		}
	}
	for name, present := range s.Mappings {
		if old := backup.Mappings[name]; takes(name, old.admitsNoMore(present), present.admitsNoMore(old)) {
			s.Mappings[name] = old
		}
	}
	for name, present := range s.Trusts {
		if old := backup.Trusts[name]; takes(name.Account+"/"+name.Name, old.admitsNoMore(present), present.admitsNoMore(old)) {
			old.ID = id // the backup's id would revive the access tokens that a change of the trust has revoked
			s.PutTrust(name, old)
		}
	}
	switch present, old := s.Issuer, backup.Issuer; {
	case present.ID == 0 || old.ID == 0:
		s.Issuer = Issuer{}
	case takes("platform", old.admitsNoMore(present), present.admitsNoMore(old)) && !old.Fetches:
		s.Issuer.Keys = old.Keys
	}
	return notRestored
}

// common returns the present roles that the backup has too.
func common(present, backup []string) []string {
	return keep(present, func(role string) bool { return slices.Contains(backup, role) })
}

// bringBack restores everything as it was, except for the people who are known or disabled.
func (s *State) bringBack(backup *State) {
	present := *s
	*s = *backup.Clone()
	s.Files, s.MaxLifetime = present.Files, cmp.Or(present.MaxLifetime, backup.MaxLifetime)
	s.RootSecret, s.RootSalts = present.RootSecret, present.RootSalts
	s.Cluster, s.ElasticDisabled = present.Cluster, present.ElasticDisabled && backup.ElasticDisabled
	for name, old := range backup.People {
		if p, exists := present.People[name]; exists && (p.Disabled || !p.Deleted) {
			if s.People[name] = p; p.FirstSession != old.FirstSession {
				s.InvalidateAll(name)
			}
		}
	}
}

// keepOffboarded disables the people who are disabled in one of the states, and remembers the deleted ones.
func (s *State) keepOffboarded(states ...*State) {
	for _, state := range states {
		for name, p := range state.People {
			if (p.Disabled || p.Deleted) && !has(s.People, name) {
				s.People[name] = p
			}
			if p.Disabled {
				s.SetPersonEnabled(name, false)
			}
		}
	}
}

// inBoth returns the present records whose names the backup has too.
func inBoth[K comparable, V any](present, backup map[K]V) map[K]V {
	kept := copyOf(present)
	maps.DeleteFunc(kept, func(name K, _ V) bool { return !has(backup, name) })
	return kept
}
