package auth

import (
	"encoding/json"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"weak"

	"jeton/fsm"
	"jeton/model/person"
	"jeton/model/rolemapping"
)

// signIn is a person.Session in JSON, which each request only compares. It is empty for a session
// that an earlier release began.
type signIn string

func signInOf(claims *person.Claims) signIn {
	text, _ := json.Marshal(claims.Session()) // Claims.Check has encoded the same values
	return signIn(text)
}

func (s signIn) session() *person.Session {
	if s == "" {
		return nil
	}
	session := new(person.Session)
	_ = json.Unmarshal([]byte(s), session) // with an empty one, every claim is unknown
	return session
}

// verdict is what the role mappings give a person in one session. Its users share it, and must not change it.
type verdict struct {
	roles    []string            // sorted
	mappings map[string][]string // for each role, the sorted names of the mappings that give it

	record    weak.Pointer[fsm.Person] // from which it follows; a sign-in replaces that record
	undecided atomic.Pointer[[]string] // set when it is first shown
}

func (all *parsedMappings) judge(claims *person.Claims, session *person.Session) *verdict {
	v, subject := &verdict{mappings: map[string][]string{}}, rolemapping.NewSubject(claims, session)
	for _, m := range all.list {
		if m.rule != nil && m.rule.Matches(subject) {
			for _, role := range m.roles {
				v.mappings[role] = append(v.mappings[role], m.record.Name)
			}
		}
	}
	v.roles = slices.Clip(slices.Sorted(maps.Keys(v.mappings)))
	return v
}

// maxVerdicts bounds a verdictCache, which begins again when it is full.
const maxVerdicts = 4096

// verdictCache keeps a request from evaluating every mapping. It belongs to one list of mappings.
type verdictCache struct {
	mu    sync.RWMutex
	known map[verdictKey]*verdict
}

type verdictKey struct {
	person string
	signIn signIn
}

// verdictOn is judge with a cache.
func (all *parsedMappings) verdictOn(p *fsm.Person, own signIn) *verdict {
	c, key := all.verdicts, verdictKey{p.ID, own}
	c.mu.RLock()
	v := c.known[key]
	c.mu.RUnlock()
	if v != nil && v.record.Value() == p {
		return v
	}
	v = all.judge(&p.Claims, own.session())
	v.record = weak.Make(p)
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.known == nil || len(c.known) == maxVerdicts {
		c.known = map[verdictKey]*verdict{}
	}
	c.known[key] = v
	return v
}
