package spec

import (
	"cmp"
	"maps"
	"reflect"
	"time"
)

// enrolledLifetime is that of an enrolled token, unless the command or the cluster says otherwise.
const enrolledLifetime = 30 * 24 * time.Hour

// EnrollmentString is what --enroll prints. It only lets one machine choose a token's value, and identifies nobody.
type EnrollmentString struct{ ID ID }

func (EnrollmentString) callers(*State, Moment) []Caller { return nil }

// enrolling returns the options that --enroll implies for a token with that lifetime, which is 0 unless it is renewable.
func (s *State) enrolling(o TokenOptions, lifetime time.Duration) TokenOptions {
	if o.EnrollWithin > 0 {
		o.Renewable = true
		if lifetime == 0 {
			o.Expires = cmp.Or(o.Expires, min(enrolledLifetime, cmp.Or(s.MaxLifetime, enrolledLifetime)))
		}
	}
	return o
}

// setValue stores a token that was created or rotated. With --enroll, id is that of the string, and nobody has the value.
func (s *State) setValue(name Name, t Token, o TokenOptions, now time.Time) {
	delete(s.Strings, name)
	if t.Awaited = o.EnrollWithin > 0; t.Awaited {
		s.Strings[name] = Value{t.Value.ID, now.Add(o.EnrollWithin)}
		t.Value.ID = -t.Value.ID
	}
	s.Tokens[name] = t
}

// AwaitingToken finds the token that an unused string is for, even if the string has expired.
func (s *State) AwaitingToken(c EnrollmentString) (Name, bool) {
	for name, issued := range s.Strings {
		if issued.ID == c.ID && s.Tokens[name].Value.ID == -c.ID {
			return name, true
		}
	}
	return Name{}, false
}

// Enroll gives a token the value that a machine has made, once. Its lifetime begins now, and the old value stays.
func (s *State) Enroll(c EnrollmentString, id ID, now time.Time) bool {
	name, awaits := s.AwaitingToken(c)
	if !awaits || !s.Strings[name].worksAt(now) || s.account(name.Account, nil, Caller{}) == nil {
		return false
	}
	return change(s.Tokens, name, func(t *Token) { t.Value, t.Awaited = Value{id, now.Add(t.Lifetime)}, false })
}

// BeginCARotation ends all unused strings.
func (s *State) BeginCARotation() bool {
	clear(s.Strings)
	return true
}

// keepStrings follows a restore. No backup has strings, and a present one stays only if its token does.
func (s *State) keepStrings(present *State) {
	s.Strings = copyOf(present.Strings)
	maps.DeleteFunc(s.Strings, func(name Name, _ Value) bool { return !reflect.DeepEqual(s.Tokens[name], present.Tokens[name]) })
}
