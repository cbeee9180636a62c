package spec

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"
	"time"
)

// A Credential is something that a caller presents.
type Credential interface {
	// callers returns whom it identifies. Only a JWT can identify several, the preferred one first.
	callers(s *State, at Moment) []Caller
}

// A Moment is when a credential is judged.
type Moment struct {
	Now time.Time
	// Confirmed is the time by which an access token expires. It is before Now only in an outage.
	Confirmed time.Time
	// Open is set for a request in progress, which outlasts its access token or JWT.
	Open bool
}

// At returns the Moment of a new request while the cluster works.
func At(now time.Time) Moment { return Moment{Now: now, Confirmed: now} }

// Caller is whom a credential identifies.
type Caller struct {
	Name      string
	IsAccount bool
	IsPerson  bool
	Roles     []string // the credential has these, whether or not they exist
	Audience  string   // the credential is bound to it
	Service   string   // the credential is confined to it

	ends time.Time  // no access token that is made from the credential lasts longer
	via  Credential // what such an access token depends on
	// disabled is set for an account that a JWT matches in vain. It still keeps the JWT from passing as another.
	disabled bool
	once     ID // a JWT that can only be exchanged, and only once
}

// Secret is a value of a service token, or an imported key.
type Secret struct{ ID ID }

func (c Secret) callers(s *State, at Moment) []Caller {
	for name, t := range s.Tokens {
		for _, value := range []Value{t.Value, t.Old} {
			if value.ID == c.ID && value.worksAt(at.Now) {
				return s.account(name.Account, t.Only, Caller{ends: value.Until, via: c})
			}
		}
	}
	return nil
}

// account completes a caller, unless the account is missing or disabled.
func (s *State) account(name string, only Narrowing, c Caller) []Caller {
	a, exists := s.Accounts[name]
	if !exists || a.Disabled {
		return nil
	}
	c.Name, c.IsAccount, c.Roles = name, true, only.Of(a.Roles)
	return []Caller{c}
}

// JWT is what a platform gives a workload.
type JWT struct {
	ID, Key           ID
	Subject, Audience string
	Expires           time.Time
}

func (c JWT) callers(s *State, at Moment) (all []Caller) {
	if c.Audience != s.Issuer.Audience || !slices.Contains(s.Issuer.Keys, c.Key) || !at.Open && !at.Now.Before(c.Expires) {
		return nil
	}
	for _, name := range slices.SortedFunc(maps.Keys(s.Trusts), func(a, b Name) int { return cmp.Compare(a.Name, b.Name) }) {
		t := s.Trusts[name]
		if matches, _ := path.Match(t.Subject, c.Subject); !matches {
			continue
		}
		a := s.Accounts[name.Account]
		caller := Caller{Name: name.Account, IsAccount: true, Roles: t.Only.Of(a.Roles), disabled: a.Disabled, via: trusted{name, t.ID, s.Issuer.ID, c.Key}}
		if t.SingleUse {
			caller.once = c.ID
		}
		all = append(all, caller)
	}
	// A trust with all roles comes first, then one that is not single-use, then the first name.
	limits := func(c Caller) int { return len(s.Trusts[c.via.(trusted).name].Only) }
	slices.SortStableFunc(all, func(a, b Caller) int { return cmp.Or(limits(a)-limits(b), int(a.once-b.once)) })
	return all
}

// trusted is a JWT that a trust has admitted. It lasts while the trust, the issuer and the key do.
type trusted struct {
	name               Name
	trust, issuer, key ID
}

func (c trusted) callers(s *State, _ Moment) []Caller {
	if s.Trusts[c.name].ID != c.trust || s.Issuer.ID != c.issuer || !slices.Contains(s.Issuer.Keys, c.key) {
		return nil
	}
	return s.account(c.name.Account, s.Trusts[c.name].Only, Caller{via: c})
}

// AccessToken depends on the credential that it was made from.
type AccessToken struct {
	ID                ID
	From              Credential
	Issued, Expires   time.Time
	Only              Narrowing
	Audience, Service string
}

func (c AccessToken) callers(s *State, at Moment) (all []Caller) {
	if isOfPerson(c) { // no outage extends it
		at.Confirmed = at.Now
	}
	if !s.Grants[c.ID].Access || !at.Open && !at.Confirmed.Before(c.Expires) {
		return nil
	}
	for _, caller := range c.From.callers(s, at) {
		caller.Roles, caller.Audience, caller.Service, caller.via = c.Only.Of(caller.Roles), c.Audience, c.Service, nil
		all = append(all, caller)
	}
	return all
}

// isOfPerson reports whether a credential is the token for which a person has exchanged a session.
func isOfPerson(c Credential) bool {
	token, _ := c.(AccessToken)
	_, exchanged := token.From.(Session)
	_, proxied := c.(AsMe)
	return exchanged || proxied
}

// narrowed stands for the access tokens, with only some roles, that a transport gets for a credential.
type narrowed struct {
	from Credential
	only Narrowing
}

func (c narrowed) callers(s *State, at Moment) (all []Caller) {
	for _, caller := range c.from.callers(s, at) {
		caller.Roles = c.only.Of(caller.Roles)
		all = append(all, caller)
	}
	return all
}

// RefreshToken only gets a new pair. It identifies nobody.
type RefreshToken struct{ Of AccessToken }

func (RefreshToken) callers(*State, Moment) []Caller { return nil }

// Password is that of a local user.
type Password struct {
	User string
	ID   ID
}

func (c Password) callers(s *State, _ Moment) []Caller {
	if u := s.Users[c.User]; u.Password == c.ID && !u.Disabled {
		return []Caller{{Name: c.User, Roles: u.Roles, via: c}}
	}
	return nil
}

// Session is what `jeton login` gives a person. Its roles follow the mappings and the last sign-in.
type Session struct {
	ID      ID
	Person  string
	Expires time.Time
}

func (c Session) callers(s *State, at Moment) []Caller {
	roles := s.rolesOf(s.People[c.Person].Groups)
	if !s.Grants[c.ID].Access || !at.Now.Before(c.Expires) || len(roles) == 0 {
		return nil
	}
	return []Caller{{Name: c.Person, IsPerson: true, Roles: roles}}
}

func (s *State) rolesOf(groups []string) (roles []string) {
	for _, m := range s.Mappings {
		if !m.Disabled && m.matches(groups) {
			roles = append(roles, m.Roles...)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(roles)))
}

// matches takes no risk with an exception, because a provider may spell a group differently.
func (m Mapping) matches(groups []string) bool {
	if !m.Except {
		return slices.Contains(groups, m.Group)
	}
	return !slices.ContainsFunc(groups, func(group string) bool { return strings.EqualFold(group, m.Group) })
}

// AsMe stands for the access tokens that `jeton proxy --as-me` gets for a session.
type AsMe struct {
	Session Session
	Service string
}

func (c AsMe) callers(s *State, at Moment) (all []Caller) {
	for _, caller := range c.Session.callers(s, at) {
		caller.Service = c.Service
		all = append(all, caller)
	}
	return all
}

// FileSecret is a file token of a built-in account, or the password of a file user.
type FileSecret struct {
	ID        ID
	Name      string
	IsAccount bool
}

func (c FileSecret) callers(s *State, _ Moment) []Caller {
	if !s.Files[c.ID] {
		return nil
	}
	return []Caller{{Name: c.Name, IsAccount: c.IsAccount}}
}

// Deadlines returns the times at which something happens to a credential by itself. For a service token, the
// second is when it may renew.
func (s *State) Deadlines(c Credential) []time.Time {
	switch c := c.(type) {
	case Secret:
		if name, exists := s.TokenOf(c); exists {
			t := s.Tokens[name]
			return []time.Time{t.Old.Until, s.due(t), t.Value.Until, t.Value.Until.Add(listedFor), s.Restored.Add(listedFor)}
		}
	case JWT:
		return []time.Time{c.Expires}
	case AccessToken:
		return []time.Time{c.Expires}
	case RefreshToken:
		return []time.Time{c.Of.Issued.Add(refreshLifetime)}
	case Session:
		return []time.Time{c.Expires}
	}
	return nil
}

// Identifies reports whether a credential is good for anything.
func (s *State) Identifies(c Credential, now time.Time) bool {
	if text, is := c.(EnrollmentString); is {
		return s.Clone().Enroll(text, 0, now)
	}
	if refresh, is := c.(RefreshToken); is {
		_, works := s.Clone().Refresh(refresh, 0, now)
		return works
	}
	return len(c.callers(s, At(now))) > 0
}
