package security

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"weak"

	"jeton/fsm"
	"jeton/internal/person"
	"jeton/internal/rolemapping"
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

// doubt is a reason why mappings can neither admit nor exclude a person, and so give no role.
type doubt struct {
	why      string
	mappings []string
}

// maxDoubts bounds the doubts that one response shows.
const maxDoubts = 10

func (all *parsedMappings) doubts(claims *person.Claims, session *person.Session) (doubts []doubt) {
	subject, byReason := rolemapping.NewSubject(claims, session), map[string][]string{}
	for _, m := range all.list {
		if m.rule == nil {
			continue
		}
		if why := m.rule.Doubt(subject); why != "" {
			byReason[why] = append(byReason[why], m.record.Name)
		}
	}
	for _, why := range slices.Sorted(maps.Keys(byReason)) {
		doubts = append(doubts, doubt{why, byReason[why]})
	}
	return doubts
}

func (d doubt) String() string {
	const most = 3
	switch n := len(d.mappings); {
	case n == 1:
		return fmt.Sprintf("the role mapping %s gives no role, because %s", d.mappings[0], d.why)
	case n > most:
		return fmt.Sprintf("the role mappings %s and %d more give no role, because %s", strings.Join(d.mappings[:most], ", "), n-most, d.why)
	}
	return fmt.Sprintf("the role mappings %s give no role, because %s", strings.Join(d.mappings, ", "), d.why)
}

// sessionProfile describes a person as one of their sessions has them.
func (d *directory) sessionProfile(state *fsm.State, p *fsm.Person, own signIn) person.Profile {
	all := d.mappings.of(state)
	v := all.verdictOn(p, own)
	if v.undecided.Load() == nil {
		var sentences []string
		for i, doubt := range all.doubts(&p.Claims, own.session()) {
			if i == maxDoubts {
				sentences = append(sentences, "further role mappings are undecided for other reasons")
				break
			}
			sentences = append(sentences, doubt.String())
		}
		v.undecided.Store(&sentences)
	}
	shown := profileOf(p, v)
	shown.Undecided = *v.undecided.Load()
	return shown
}

// lastProfile describes a person as of their last sign-in. Explaining costs too much for a list of everybody.
func (d *directory) lastProfile(state *fsm.State, p *fsm.Person, explain bool) person.Profile {
	if explain && !p.Deleted {
		return d.sessionProfile(state, p, signInOf(&p.Claims))
	}
	return profileOf(p, d.mappings.of(state).judge(&p.Claims, p.Claims.Session()))
}
