package console

import (
	"cmp"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"jeton/model/account"
	"jeton/model/person"
)

// people is the list of those who have signed in through the provider.
func (c *console) people(r *request) (view, error) {
	data := struct {
		Rows []person.Profile
		pager
	}{pager: pagerOf(r, "people")}
	found, err := c.findPeople(r, data.Text)
	data.Rows = pageOf(&data.pager, found, orders[person.Profile]{
		"roles":     by(func(p person.Profile) string { return formatNames(p.Roles) }),
		"signed-in": by(func(p person.Profile) int64 { return p.LastSignIn }),
	})
	return view{"people", "SSO users", data}, cmp.Or(err, c.loadRoles(r))
}

// findPeople returns the SSO users with the text in one of their names.
func (c *console) findPeople(r *request, text string) ([]person.Profile, error) {
	found, err := c.Store.SSO.People(r.Context(), r.who, "")
	if err == nil && text != "" { // a whole name also finds deleted people, so that they can be disabled
		var named []person.Profile
		named, err = c.Store.SSO.People(r.Context(), r.who, text)
		found = append(found, slices.DeleteFunc(named, func(p person.Profile) bool { return !p.Deleted })...)
	}
	return slices.DeleteFunc(found, func(p person.Profile) bool {
		names := p.Name + " " + p.Username + " " + strings.Join(p.EarlierNames, " ")
		return !p.Deleted && !strings.Contains(strings.ToLower(names), strings.ToLower(text))
	}), err
}

// personOf returns the person that a request names.
func (c *console) personOf(r *request) (person.Profile, error) {
	name := r.FormValue("user")
	found, err := c.Store.SSO.People(r.Context(), r.who, name)
	if err != nil || name == "" || len(found) == 0 {
		return person.Profile{}, cmp.Or(err, absent("person", name))
	}
	if len(found) == 1 && !found[0].OnlyClaimed {
		return found[0], nil
	}
	problem, usernames := "the name ["+name+"] is ambiguous", []string{}
	if len(found) == 1 {
		problem = "somebody has claimed the name [" + name + "], but the provider has not verified it"
	}
	for _, p := range found {
		usernames = append(usernames, p.Username)
	}
	return person.Profile{}, invalid(problem + ". Nothing was changed. Choose from the list of people: " + strings.Join(usernames, ", "))
}

func (c *console) person(r *request) (view, error) {
	p, err := c.personOf(r)
	return view{"person", p.Name, p}, cmp.Or(err, c.loadRoles(r))
}

func personLink(username string) string {
	return root + "person?" + url.Values{"user": {username}}.Encode()
}

// whoAmI is the page about the caller, who needs no privilege for it.
func (c *console) whoAmI(r *request) (view, error) {
	me, err := c.Store.SSO.Self(r.Context(), r.who)
	return view{"whoami", "Who you are", me}, err
}

func (c *console) enablePerson(r *request) (done, error) {
	enabled, err := strconv.ParseBool(r.PostForm.Get("enabled"))
	if err != nil {
		return done{}, errForm
	}
	p, err := c.personOf(r)
	if err != nil {
		return done{}, err
	}
	found, err := c.Store.SSO.SetPersonEnabled(r.Context(), r.who, p.Username, enabled)
	switch {
	case err != nil:
		return done{}, err
	case !found:
		return done{}, absent("person", p.Name)
	case enabled:
		return done{next: root + "users", notice: p.Name + " was enabled, and can sign in again."}, nil
	}
	return c.afterLeaving(r, p.Username, done{next: personLink(p.Username), notice: p.Name + " was disabled, and signed out everywhere."}), nil
}

func (c *console) askDeletePerson(r *request) (question, error) {
	p, err := c.personOf(r)
	detail := "Their groups are forgotten. They stay disabled."
	if p.Enabled {
		detail = "They are signed out everywhere, but can sign in again. To keep them out, disable them too."
	}
	return question{
		Text: "Delete " + p.Name + "?", Detail: detail,
		Button: "Delete person", Cancel: personLink(p.Username), Form: url.Values{"user": {p.Username}},
	}, err
}

func (c *console) deletePerson(r *request) (done, error) {
	p, err := c.personOf(r)
	if err != nil {
		return done{}, err
	}
	found, err := c.Store.SSO.DeletePerson(r.Context(), r.who, p.Username)
	switch {
	case err != nil:
		return done{}, err
	case !found:
		return done{}, absent("person", p.Name)
	}
	return c.afterLeaving(r, p.Username, done{next: root + "users", notice: p.Name + " was deleted."}), nil
}

// namesakes has the IDs of the SSO users with each name, as far as a page knows them.
type namesakes struct {
	ids map[string]map[string]bool
	// late is set if a name has turned out to be ambiguous, so the page may already show it without its ID.
	late bool
}

func (n *namesakes) add(name, id string) {
	if n.ids[name] == nil {
		n.ids[name] = map[string]bool{}
	}
	n.late = n.late || len(n.ids[name]) == 1 && !n.ids[name][id]
	n.ids[name][id] = true
}

// Named returns the name of a user of any kind. Only the whole principal of an SSO user gets the badge.
func (l layout) Named(username string) []linkedText {
	return l.NamedIn(username, []string{username})
}

// NamedIn gives the SSO users among usernames their names, where they are whole words of a sentence.
func (l layout) NamedIn(sentence string, usernames []string) (parts []linkedText) {
	for i, word := range strings.Split(sentence, " ") {
		if i > 0 {
			parts = append(parts, linkedText{Text: " "})
		}
		if name, id, isPerson := person.Parse(word); isPerson && slices.Contains(usernames, word) {
			parts = append(parts, l.personNamed(word, name, id))
		} else {
			parts = append(parts, linkedText{Text: word})
		}
	}
	return parts
}

// personNamed keeps the ID if somebody else has the name too: on this page, or among all SSO users if the caller
// may list them.
func (l layout) personNamed(principal, name, id string) linkedText {
	known := &l.r.namesakes
	if known.ids == nil {
		l.c.loadNamesakes(l.r)
	}
	part := linkedText{Text: name, Person: true}
	if known.add(name, id); len(known.ids[name]) > 1 {
		part.Text += " #" + id
	}
	if l.Offers("person") {
		part.Link = personLink(principal)
	}
	return part
}

func (c *console) loadNamesakes(r *request) {
	r.namesakes.ids = map[string]map[string]bool{}
	if r.may(account.ActionGetUser) {
		people, _ := c.Store.SSO.People(r.Context(), r.who, "") // without them, the page still tells its own names apart
		for _, p := range people {
			_, id, _ := person.Parse(p.Username)
			r.namesakes.add(p.Name, id)
		}
	}
	r.namesakes.late = false
}
