package spec

import (
	"cmp"
	"maps"
)

// Restore restores a backup into the cluster that made it. What was created since is deleted, and what was
// revoked since stays revoked.
func (s *State) Restore(backup *State) {
	present := s.Clone()
	s.BringBack(backup)
	s.MaxLifetime = present.MaxLifetime
	for name, a := range s.Accounts {
		a.Disabled = a.Disabled || present.Accounts[name].Disabled
		s.Accounts[name] = a
	}
	s.Users = inBoth(present.Users, backup.Users)
	for name, u := range s.Users {
		if old := backup.Users[name]; old.ID == u.ID {
			u.Roles, u.Disabled = old.Roles, u.Disabled || old.Disabled
			s.Users[name] = u
		}
	}
	s.Tokens, s.Grants, s.Trusts = inBoth(present.Tokens, backup.Tokens), inBoth(present.Grants, backup.Grants), inBoth(present.Trusts, backup.Trusts)
	maps.DeleteFunc(s.Tokens, func(name Name, _ Token) bool {
		return !has(present.Accounts, name.Account) && has(backup.Accounts, name.Account)
	})
	if s.Issuer = present.Issuer; backup.Issuer.ID == 0 {
		s.Issuer = Issuer{}
	}
	if s.Services = present.Services; len(backup.Services) > 0 {
		s.Services = inBoth(present.Services, backup.Services)
	}
	if s.Mappings = present.Mappings; len(backup.Mappings) > 0 {
		s.Mappings = inBoth(present.Mappings, backup.Mappings)
	}
	s.People = inBoth(present.People, backup.People)
	s.keepOffboarded(present, backup)
	s.keepStrings(present)
}

// BringBack restores everything as it was, except for the people who are known or disabled. So does the first
// restore into a new cluster.
func (s *State) BringBack(backup *State) {
	present := *s
	*s = *backup.Clone()
	s.Files, s.MaxLifetime = present.Files, cmp.Or(present.MaxLifetime, backup.MaxLifetime)
	s.RootSecret, s.RootSalts = present.RootSecret, present.RootSalts
	if len(backup.Services) == 0 {
		s.Services = present.Services
	}
	if len(backup.Mappings) == 0 {
		s.Mappings = present.Mappings
	}
	maps.Copy(s.UsedJWTs, present.UsedJWTs)
	maps.Copy(s.Imported, present.Imported)
	for name, old := range backup.People {
		if p, exists := present.People[name]; exists && (p.Disabled || !p.Deleted) {
			if s.People[name] = p; p.FirstSession != old.FirstSession {
				s.InvalidateAll(name)
			}
		}
	}
	s.keepOffboarded(&present, backup)
	s.keepStrings(&present)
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
