package spec

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"
)

// Each operation reports whether Jeton accepts it. One that is refused changes nothing.

// sessionLifetime is that of `jeton login`.
const sessionLifetime = 8 * time.Hour

// drop deletes a record, which must exist.
func drop[K comparable, V any](records map[K]V, name K) bool {
	defer delete(records, name)
	return has(records, name)
}

// PutRole creates a role, or replaces it.
func (s *State) PutRole(name string) bool {
	s.Roles[name] = true
	return true
}

// DeleteRole leaves the role's name in the accounts and rules that have it.
func (s *State) DeleteRole(name string) bool { return drop(s.Roles, name) }

// PutAccount creates an account, or replaces it. The tokens of a deleted account must be deleted first.
func (s *State) PutAccount(name string, a Account) bool {
	if !has(s.Accounts, name) && len(namesOf(s.Tokens, name)) > 0 {
		return false
	}
	a.Writes = s.Accounts[name].Writes + 1
	s.Accounts[name] = a
	return true
}

// EditAccount changes an account that exists.
func (s *State) EditAccount(name string, edit func(*Account)) bool {
	return change(s.Accounts, name, edit) && s.PutAccount(name, s.Accounts[name])
}

func change[K comparable, V any](records map[K]V, name K, edit func(*V)) bool {
	record, exists := records[name]
	if exists {
		edit(&record)
		records[name] = record
	}
	return exists
}

// DeleteAccount needs force if the account has tokens or trusts. The trusts are deleted, and the tokens stay.
func (s *State) DeleteAccount(name string, force bool) bool {
	trusts := namesOf(s.Trusts, name)
	if !has(s.Accounts, name) || !force && len(trusts)+len(namesOf(s.Tokens, name)) > 0 {
		return false
	}
	for _, trust := range trusts {
		delete(s.Trusts, trust)
	}
	return drop(s.Accounts, name)
}

// DeleteAccountAndTokens is `jeton account delete --force`.
func (s *State) DeleteAccountAndTokens(name string) bool {
	existed, tokens := s.DeleteAccount(name, true), namesOf(s.Tokens, name)
	for _, token := range tokens {
		delete(s.Tokens, token)
	}
	return existed || len(tokens) > 0
}

func namesOf[V any](records map[Name]V, account string) []Name {
	return keep(slices.Collect(maps.Keys(records)), func(n Name) bool { return n.Account == account })
}

// PutService creates a service, or replaces it and keeps its creation time. `tls: auto` needs an https URL.
func (s *State) PutService(name string, service Service, now time.Time) bool {
	if service.AutoTLS && !strings.HasPrefix(service.URL, "https://") {
		return false
	}
	for ruleName, rule := range service.Rules {
		if rule.Expires.IsZero() && !s.Services[name].Rules[ruleName].Expires.IsZero() {
			return false // no rewrite makes access permanent
		}
	}
	service.Created = cmp.Or(s.Services[name].Created, now)
	s.Services[name] = service
	return true
}

// DeleteService leaves a name that admits nobody.
func (s *State) DeleteService(name string) bool { return drop(s.Services, name) }

// PutIssuer creates or changes the issuer. A new audience revokes what was obtained through it.
func (s *State) PutIssuer(i Issuer) bool {
	if s.Issuer.ID != 0 && s.Issuer.Audience == i.Audience {
		i.ID = s.Issuer.ID
	}
	s.Issuer = i
	return true
}

// SetKeys replaces the issuer's keys by those that it publishes.
func (s *State) SetKeys(keys []ID) bool {
	if s.Issuer.ID != 0 {
		s.Issuer.Keys = keys
	}
	return s.Issuer.ID != 0
}

// DeleteIssuer needs force if there are trusts, and deletes them.
func (s *State) DeleteIssuer(force bool) bool {
	if s.Issuer.ID == 0 || !force && len(s.Trusts) > 0 {
		return false
	}
	s.Issuer = Issuer{}
	clear(s.Trusts)
	return true
}

// PutTrust creates or changes a trust. Changing more than its description revokes what was obtained through it.
func (s *State) PutTrust(name Name, t Trust) bool {
	if s.Issuer.ID == 0 || !has(s.Accounts, name.Account) {
		return false
	}
	same := s.Trusts[name]
	same.ID, same.Description = t.ID, t.Description
	if has(s.Trusts, name) && reflect.DeepEqual(same, t) {
		t.ID = s.Trusts[name].ID
	}
	s.Trusts[name] = t
	return true
}

// DeleteTrust revokes what was obtained through the trust.
func (s *State) DeleteTrust(name Name) bool { return drop(s.Trusts, name) }

// CreateUser creates a local user.
func (s *State) CreateUser(name string, u User) bool {
	if has(s.Users, name) {
		return false
	}
	s.Users[name] = u
	return true
}

// EditUser changes a user who exists.
func (s *State) EditUser(name string, edit func(*User)) bool { return change(s.Users, name, edit) }

// DeleteUser deletes a local user.
func (s *State) DeleteUser(name string) bool { return drop(s.Users, name) }

// PutMapping creates a role mapping, or replaces it.
func (s *State) PutMapping(name string, m Mapping) bool {
	s.Mappings[name] = m
	return true
}

// DeleteMapping deletes a role mapping.
func (s *State) DeleteMapping(name string) bool { return drop(s.Mappings, name) }

// SignIn gives a session to somebody who has a role and is not disabled. Even if it is refused for lack of a
// role, a known person's groups are replaced.
func (s *State) SignIn(name string, groups []string, id ID, now time.Time) (Session, bool) {
	p, known := s.People[name]
	hasRole := len(s.rolesOf(groups)) > 0
	if p.Disabled || !hasRole && (!known || p.Deleted) {
		return Session{}, false
	}
	s.People[name] = Person{Groups: groups, FirstSession: cmp.Or(p.FirstSession, id)}
	if hasRole {
		s.Grants[id] = Grant{Owner: name, Access: true}
	}
	return Session{id, name, now.Add(sessionLifetime)}, hasRole
}

// SetPersonEnabled also works for a deleted person. Disabling ends all sessions for good.
func (s *State) SetPersonEnabled(name string, enabled bool) bool {
	if !enabled {
		s.endSessions(name)
	}
	return change(s.People, name, func(p *Person) { p.Disabled = !enabled })
}

// DeletePerson ends all sessions. A disabled person stays disabled.
func (s *State) DeletePerson(name string) bool {
	s.endSessions(name)
	return !s.People[name].Deleted && change(s.People, name, func(p *Person) { p.Deleted, p.Groups = true, nil })
}

func (s *State) endSessions(name string) {
	s.InvalidateAll(name)
	change(s.People, name, func(p *Person) { p.FirstSession = 0 })
}
