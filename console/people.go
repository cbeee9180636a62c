package console

import (
	"cmp"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"jeton/internal/person"
)

// people is the list of those who have signed in through the provider.
func (c *console) people(r *request) (view, error) {
	data := struct {
		Rows []person.Profile
		pager
	}{pager: pagerOf(r, "people")}
	found, err := c.Security.People(r.Context(), r.who, "")
	if err == nil && data.Text != "" { // a whole name also finds deleted people, so that they can be disabled
		var named []person.Profile
		named, err = c.Security.People(r.Context(), r.who, data.Text)
		found = append(found, slices.DeleteFunc(named, func(p person.Profile) bool { return !p.Deleted })...)
	}
	found = slices.DeleteFunc(found, func(p person.Profile) bool {
		names := p.Name + " " + p.Username + " " + strings.Join(p.EarlierNames, " ")
		return !p.Deleted && !strings.Contains(strings.ToLower(names), strings.ToLower(data.Text))
	})
	data.Rows = pageOf(&data.pager, found, orders[person.Profile]{
		"roles":     by(func(p person.Profile) string { return formatNames(p.Roles) }),
		"signed-in": by(func(p person.Profile) int64 { return p.LastSignIn }),
	})
	return view{"people", "People", data}, cmp.Or(err, c.loadRoles(r))
}

// personOf returns the person that a request names.
func (c *console) personOf(r *request) (person.Profile, error) {
	name := r.FormValue("user")
	found, err := c.Security.People(r.Context(), r.who, name)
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
	me, err := c.Security.Self(r.Context(), r.who)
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
	found, err := c.Security.SetPersonEnabled(r.Context(), r.who, p.Username, enabled)
	switch {
	case err != nil:
		return done{}, err
	case !found:
		return done{}, absent("person", p.Name)
	case enabled:
		return done{next: root + "people", notice: p.Name + " was enabled, and can sign in again."}, nil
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
	found, err := c.Security.DeletePerson(r.Context(), r.who, p.Username)
	switch {
	case err != nil:
		return done{}, err
	case !found:
		return done{}, absent("person", p.Name)
	}
	return c.afterLeaving(r, p.Username, done{next: root + "people", notice: p.Name + " was deleted."}), nil
}
