package fsm

import (
	"iter"
	"log/slog"
	"slices"

	"jeton/internal/person"
)

// MaxPeople bounds the people that a cluster remembers.
const MaxPeople = 10_000

// kindPerson is a value of Listing.Kind.
const kindPerson = "person"

// Disabled: the person is disabled; nothing changed.
const Disabled Code = "disabled"

// Person is somebody who has signed in through the OpenID Connect provider.
type Person struct {
	ID     string        `json:"id"` // Claims.ID
	Claims person.Claims `json:"claims"`
	// Generation is random, and is part of each session. Changing it ends them all. It is empty from
	// the moment when the person is disabled until their next sign-in.
	Generation string `json:"generation,omitempty"`
	LastSignIn int64  `json:"last_sign_in,omitempty"` // Unix milliseconds
	Disabled   bool   `json:"disabled,omitempty"`
	// Deleted is set if the person was deleted while disabled. The record then only keeps them out,
	// and Claims has nothing but their name.
	Deleted bool `json:"deleted,omitempty"`
}

func (p *Person) key() string { return p.ID }

// Principal returns the person's name in the form oidc:NAME#ID.
func (p *Person) Principal() string { return person.Principal(p.Claims.Name, p.ID) }

// Person returns the person with that id.
func (s *State) Person(id string) (*Person, bool) { return get(s.people, id) }

// People yields all people in the order of their ids.
func (s *State) People() iter.Seq[*Person] { return walk(s.people, "") }

// SignInPerson records what the provider has said about a person. It is a revocation even if the claims are
// the stored ones, because the sign-in that stored them may not have been acknowledged.
type SignInPerson struct {
	Claims person.Claims `json:"claims"`
	// At is the time of the sign-in, in Unix milliseconds. It is 0 if the person gets no session,
	// and the command then adds no record.
	At int64 `json:"at,omitempty"`
	// Generation is used if the person has none, or has a new name. A session never changes its name.
	Generation string `json:"generation"`
}

func (c *SignInPerson) apply(next *State) Code {
	p := Person{ID: c.Claims.ID(), Claims: c.Claims, Generation: c.Generation, LastSignIn: c.At}
	switch known, there := next.Person(p.ID); {
	case !there && c.At == 0:
		return NotFound
	case !there && next.people.Len() >= MaxPeople:
		return Full
	case !there:
	case known.Disabled:
		return Disabled
	default:
		p.LastSignIn = max(c.At, known.LastSignIn)
		if known.Generation != "" && known.Claims.Name == c.Claims.Name {
			p.Generation = known.Generation
			break
		}
		// These sessions have ended. The limit on sessions is for each name, so they must not pile up.
		for t := range next.OAuthTokensOf(known.Principal(), person.Realm) {
			next.removeOAuthToken(t)
		}
	}
	next.people = put(next.people, &p)
	return OK
}

// SetPersonEnabled enables a person, or disables them and ends their sessions.
type SetPersonEnabled struct {
	Principal string `json:"principal"` // only its id selects the person
	Enabled   bool   `json:"enabled"`
}

func (c *SetPersonEnabled) apply(next *State) Code {
	known, there := next.personOf(c.Principal)
	switch {
	case !there:
		return NotFound
	case !c.Enabled:
		next.people = put(next.people, known.disabled())
	case known.Deleted:
		next.people = remove(next.people, known.ID)
	default:
		enabled := *known
		enabled.Disabled = false
		next.people = put(next.people, &enabled)
	}
	return OK
}

func (s *State) personOf(principal string) (*Person, bool) {
	_, id, _ := person.Parse(principal)
	return s.Person(id)
}

func (p Person) disabled() *Person {
	p.Disabled, p.Generation = true, ""
	return &p
}

// DeletePerson forgets a person, which ends their sessions. One who is disabled stays so.
type DeletePerson struct {
	Principal string `json:"principal"` // as in SetPersonEnabled
}

func (c *DeletePerson) apply(next *State) Code {
	known, there := next.personOf(c.Principal)
	switch {
	case !there || known.Deleted:
		return NotFound
	case known.Disabled:
		next.people = put(next.people, &Person{ID: known.ID, Claims: person.Claims{Name: known.Claims.Name}, Disabled: true, Deleted: true})
	default:
		next.people = remove(next.people, known.ID)
	}
	return OK
}

// RedeemLoginCode replaces the record of a login code by that of a session. Of several attempts with
// one code, only the first finds it.
type RedeemLoginCode struct {
	ID      string     `json:"id"` // of the code
	Session OAuthToken `json:"session"`
}

// LogValue implements slog.LogValuer.
func (c RedeemLoginCode) LogValue() slog.Value { return printed(c) }

func (c *RedeemLoginCode) apply(next *State) Code {
	if _, done := next.OAuthToken(c.Session.ID); done {
		return Exists
	}
	code, there := next.OAuthToken(c.ID)
	if !there || code.AccessInvalidatedBy != "" {
		return NotFound
	}
	next.removeOAuthToken(code)
	next.addOAuthToken(&c.Session)
	return OK
}

// people restores people. The present claims are newer than the backup's, so they stay. A person who is
// disabled in either state is disabled afterwards, also with BringBack.
func (p *planner) people(after *State) {
	after.people = merged(&p.report, p.present.people, p.backup.people, merge[*Person]{
		kind: kindPerson, name: (*Person).Principal,
		both: func(present, backup *Person) (*Person, string) {
			switch {
			case present.Disabled == backup.Disabled:
				return present, ""
			case present.Disabled:
				return present, StaysAsIs
			}
			return present.disabled(), Overwritten
		},
		gone: func(backup *Person) (*Person, string) {
			if backup.Disabled {
				return backup, Returned
			}
			return goneCredential(p, backup, 0)
		},
		stays: func(present *Person) bool { return present.Disabled },
	})
}

// restoresPeople reports whether a command is part of the restore of a backup that has people.
func restoresPeople(c Command) bool {
	switch c := c.(type) {
	case *StageRestore:
		return slices.ContainsFunc(c.Records, func(r Restorable) bool { return r.Person != nil })
	case *CommitRestore:
		return c.Records.People != 0
	}
	return false
}
