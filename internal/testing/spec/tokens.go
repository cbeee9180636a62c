package spec

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

const (
	listedFor       = 7 * 24 * time.Hour // an expired service token
	refreshLifetime = 24 * time.Hour
)

// TokenOptions are the flags of `jeton token create` and `rotate`.
type TokenOptions struct {
	Expires, Grace time.Duration
	Only           Narrowing
	Renewable      bool
	EnrollWithin   time.Duration // 0 without --enroll
}

// end returns when a new value expires, and false if the cluster does not allow that.
func (s *State) end(expires time.Duration, now time.Time) (time.Time, bool) {
	if life := cmp.Or(expires, s.MaxLifetime); life > 0 {
		return now.Add(life), s.MaxLifetime == 0 || life <= s.MaxLifetime
	}
	return time.Time{}, true
}

// CreateToken needs an account, and a name that is free. A renewable token must expire.
func (s *State) CreateToken(name Name, id ID, o TokenOptions, now time.Time) bool {
	o = s.enrolling(o, 0)
	until, allowed := s.end(o.Expires, now)
	if !has(s.Accounts, name.Account) || has(s.Tokens, name) || !allowed || o.Renewable && until.IsZero() {
		return false
	}
	t := Token{Value: Value{id, until}, Only: o.Only}
	if o.Renewable {
		t.Lifetime = until.Sub(now)
	}
	s.setValue(name, t, o, now)
	return true
}

// ImportKey skips a key that was imported before, unless revive is set and no token has it. Its earlier
// access tokens stay revoked.
func (s *State) ImportKey(name Name, id ID, o TokenOptions, revive bool, now time.Time) bool {
	if _, present := s.TokenOf(Secret{id}); present || s.Imported[id] && !revive {
		return has(s.Accounts, name.Account)
	}
	if !s.CreateToken(name, id, o, now) {
		return false
	}
	s.Imported[id] = true
	s.invalidateIf(func(g Grant) bool { return g.From == Secret{id} })
	return true
}

// TokenOf finds the token that has a value, valid or not.
func (s *State) TokenOf(c Secret) (Name, bool) {
	for name, t := range s.Tokens {
		if t.Value.ID == c.ID || t.Old.ID == c.ID {
			return name, true
		}
	}
	return Name{}, false
}

// RotateToken gives a token a new value. The old one works for the grace period, and never beyond the end of either.
// While a token awaits its enrollment, its old value is the one from before that.
func (s *State) RotateToken(name Name, id ID, o TokenOptions, now time.Time) bool {
	t, exists := s.Tokens[name]
	o = s.enrolling(o, t.Lifetime)
	if !t.Value.worksAt(now) && s.MaxLifetime > 0 {
		o.Expires = min(o.Expires, s.MaxLifetime)
	}
	until, allowed := s.end(o.Expires, now)
	switch {
	case o.Expires > 0:
	case t.Lifetime > 0:
		until = earlier(until, now.Add(t.Lifetime))
	default:
		until = earlier(until, t.Value.Until)
	}
	if !exists || !has(s.Accounts, name.Account) || !allowed || !(Value{id, until}).worksAt(now) {
		return false
	}
	if t.Awaited {
		t.Value = t.Old
	}
	if t.Lifetime > 0 || o.Renewable {
		t.Lifetime = until.Sub(now)
		o.Grace = min(o.Grace, t.Lifetime/2)
	}
	t.Value, t.Old = Value{id, until}, Value{t.Value.ID, earlier(earlier(t.Value.Until, until), now.Add(o.Grace))}
	if !t.Old.worksAt(now) {
		t.Old = Value{}
	}
	s.setValue(name, t, o, now)
	return true
}

// RenewToken replaces the present value of a renewable token, in the second half of its life. The old value
// works until its own end.
func (s *State) RenewToken(c Secret, id ID, now time.Time) bool {
	name, _ := s.TokenOf(c)
	t := s.Tokens[name]
	if c.callers(s, At(now)) == nil || t.Value.ID != c.ID || t.Lifetime == 0 || now.Before(s.due(t)) {
		return false
	}
	t.Lifetime = s.nextLifetime(t)
	t.Value, t.Old = Value{id, now.Add(t.Lifetime)}, t.Value
	s.Tokens[name] = t
	return true
}

func (s *State) nextLifetime(t Token) time.Duration {
	return min(t.Lifetime, cmp.Or(s.MaxLifetime, t.Lifetime))
}

func (s *State) due(t Token) time.Time { return t.Value.Until.Add(-s.nextLifetime(t) / 2) }

// RevokeToken deletes a token with both of its values.
func (s *State) RevokeToken(name Name) bool { return drop(s.Tokens, name) }

// RevokeValue deletes the token that has the value. If that is the old one, only it is revoked.
func (s *State) RevokeValue(c Secret) bool {
	name, exists := s.TokenOf(c)
	if exists && s.Tokens[name].Old.ID == c.ID {
		return change(s.Tokens, name, func(t *Token) { t.Old = Value{} })
	}
	return drop(s.Tokens, name)
}

// Purge forgets the tokens that expired over a week ago, which frees their names. Renewable ones also stay for a
// week after a restore.
func (s *State) Purge(now time.Time) {
	maps.DeleteFunc(s.Tokens, func(_ Name, t Token) bool {
		return !t.Value.worksAt(now.Add(-listedFor)) && (t.Lifetime == 0 || now.Sub(s.Restored) >= listedFor)
	})
}

// Login asks for an access token.
type Login struct {
	Account           string // empty with a password
	With              Credential
	Only              Narrowing
	Audience, Service string
	Outlast           bool          // it asks for a token that outlasts an outage of the service
	Lifetime          time.Duration // the node's setting
}

// LogIn exchanges a service token, a JWT or a password for an access token. A password also gets a refresh token.
func (s *State) LogIn(l Login, id ID, now time.Time) (AccessToken, bool) {
	l.Audience = normalAudience(l.Audience)
	known := l.Audience == "" || l.Audience == ListedAudience ||
		slices.ContainsFunc(slices.Collect(maps.Values(s.Services)), func(s Service) bool { return normalAudience(s.URL) == l.Audience })
	for _, c := range l.With.callers(s, At(now)) {
		if c.via == nil || c.disabled || c.IsAccount && c.Name != l.Account || !within(l.Only, s.existing(c.Roles)) {
			continue
		}
		expires := earlier(s.usualEnd(l, c, now), c.ends)
		if !known || s.UsedJWTs[c.once] || expires.Sub(now) < time.Second {
			break
		}
		if c.once != 0 {
			s.UsedJWTs[c.once] = true
		}
		s.Grants[id] = Grant{Owner: c.Name, From: c.via, Access: true, Refresh: !c.IsAccount, First: id}
		return AccessToken{id, c.via, now, expires, l.Only, l.Audience, l.Service}, true
	}
	return AccessToken{}, false
}

// usualEnd returns when an access token expires unless its service token does so earlier.
func (s *State) usualEnd(l Login, c Caller, now time.Time) time.Time {
	usual, service := now.Add(l.Lifetime), s.Services[l.Service]
	if c.Roles = l.Only.Of(c.Roles); !l.Outlast || service.Observed || !s.mayAdmit(service, c, now) {
		return usual
	}
	long := now.Add(2 * service.Outage)
	if jwt, is := l.With.(JWT); is {
		long = earlier(long, jwt.Expires)
	}
	return slices.MaxFunc([]time.Time{usual, long}, time.Time.Compare)
}

// ExchangeSession gives a person an access token that is confined to a service, whether or not that admits them.
// It depends on the session, and lasts no longer.
func (s *State) ExchangeSession(c Session, service string, lifetime time.Duration, id ID, now time.Time) (AccessToken, bool) {
	expires := earlier(now.Add(lifetime), c.Expires)
	if c.callers(s, At(now)) == nil || expires.Sub(now) < time.Second {
		return AccessToken{}, false
	}
	s.Grants[id] = Grant{Owner: c.Person, From: c, Access: true, First: id}
	return AccessToken{ID: id, From: c, Issued: now, Expires: expires, Service: service}, true
}

// Refresh exchanges a refresh token for a new pair, once. The old access token stays valid.
func (s *State) Refresh(c RefreshToken, id ID, now time.Time) (AccessToken, bool) {
	old, next := s.Grants[c.Of.ID], c.Of
	if !old.Refresh || old.Refreshed || !now.Before(c.Of.Issued.Add(refreshLifetime)) || c.Of.From.callers(s, At(now)) == nil {
		return AccessToken{}, false
	}
	change(s.Grants, c.Of.ID, func(g *Grant) { g.Refreshed = true })
	s.Grants[id] = Grant{Owner: old.Owner, Access: true, Refresh: true, First: old.First}
	next.ID, next.Issued, next.Expires = id, now, now.Add(c.Of.Expires.Sub(c.Of.Issued))
	return next, true
}

// Invalidate revokes one access token, refresh token or session.
func (s *State) Invalidate(c Credential) {
	switch c := c.(type) {
	case AccessToken:
		change(s.Grants, c.ID, func(g *Grant) { g.Access = false })
	case RefreshToken:
		change(s.Grants, c.Of.ID, func(g *Grant) { g.Refresh = false })
	case Session:
		change(s.Grants, c.ID, func(g *Grant) { g.Access = false })
	}
}

// RevokeGrant revokes all tokens from before and after a refresh token, unless that has expired.
func (s *State) RevokeGrant(c RefreshToken, now time.Time) {
	if g, exists := s.Grants[c.Of.ID]; exists && now.Before(c.Of.Issued.Add(refreshLifetime)) {
		s.invalidateIf(func(other Grant) bool { return other.First == g.First })
	}
}

// InvalidateAll revokes the OAuth tokens and sessions of an account, a user or a person.
func (s *State) InvalidateAll(owner string) {
	s.invalidateIf(func(g Grant) bool { return g.Owner == owner })
}

func (s *State) invalidateIf(matches func(Grant) bool) {
	for id, g := range s.Grants {
		if matches(g) {
			g.Access, g.Refresh = false, false
			s.Grants[id] = g
		}
	}
}
