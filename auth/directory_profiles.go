package auth

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"jeton/fsm"
	"jeton/model/person"
	"jeton/model/rolemapping"
)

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
func (d *Directory) sessionProfile(state *fsm.State, p *fsm.Person, own signIn) person.Profile {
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

// LastProfile describes a person as of their last sign-in. Explaining costs too much for a list of everybody.
func (d *Directory) LastProfile(state *fsm.State, p *fsm.Person, explain bool) person.Profile {
	if explain && !p.Deleted {
		return d.sessionProfile(state, p, signInOf(&p.Claims))
	}
	return profileOf(p, d.mappings.of(state).judge(&p.Claims, p.Claims.Session()))
}

func profileOf(p *fsm.Person, v *verdict) person.Profile {
	shown := person.Profile{
		Username: p.Principal(), Name: p.Claims.Name, Issuer: p.Claims.Issuer, Subject: p.Claims.Subject, Groups: p.Claims.Groups,
		Roles: []string{}, Mappings: map[string][]string{}, LastSignIn: p.LastSignIn, Enabled: !p.Disabled, Deleted: p.Deleted,
		EarlierNames: earlierNames(p), NameUnverified: p.Claims.NameUnverified,
	}
	if p.Claims.GroupsKnown && shown.Groups == nil {
		shown.Groups = []string{}
	}
	if !p.Deleted {
		maps.Copy(shown.Mappings, v.mappings)
		shown.Roles = append(shown.Roles, v.roles...)
	}
	return shown
}

func earlierNames(p *fsm.Person) (names []string) {
	for _, name := range p.Names() {
		if name != p.Claims.Name && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// Profile describes a caller who is a person, as their session has them.
func (id Identity) Profile() person.Profile {
	_, personID, _ := person.Parse(id.Username)
	p, _ := id.judgedIn.Person(personID)
	return id.directory.sessionProfile(id.judgedIn, p, id.signIn)
}

// WhyUndecided returns the first reasons why mappings can neither admit nor exclude somebody with these claims. The
// reasons do not name the mappings.
func (d *Directory) WhyUndecided(state *fsm.State, claims *person.Claims) (reasons []string) {
	all := d.mappings.of(state).doubts(claims, claims.Session())
	for _, doubt := range all[:min(len(all), maxDoubts)] {
		reasons = append(reasons, doubt.why)
	}
	return reasons
}
