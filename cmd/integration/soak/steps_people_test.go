//go:build linux && !race && !realtime

package soak_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"jeton/internal/testing/spec"
)

var (
	users  = []string{"joe", "kim"}
	people = []string{"pat", "sam"}
	groups = []string{"staff", "ops"}
	// nobody is the subject of changes to users and people, whom no outage time admits.
	nobody = spec.Subject{Nobody: true}
)

func changeUser(r *run) {
	name, given := pick(r, users...), pick(r, roles, r.some(roles...))
	edit := func(f func(*spec.User)) change {
		return change{about: nobody, effect: func(s *spec.State) bool { return s.EditUser(name, f) }}
	}
	switch _, exists := r.state().Users[name]; {
	case !exists:
		r.createUser(name, given)
	case r.oneIn(5):
		r.putWithoutEnabled(edit(func(u *spec.User) { u.Roles = given }), "/_security/user/"+name, map[string]any{"roles": append([]string{}, given...)})
	case r.oneIn(4):
		r.jeton(edit(func(u *spec.User) { u.Roles = given }), "user", "create", name, "--replace", "--role", strings.Join(given, ","))
	case r.oneIn(4):
		r.jeton(change{about: nobody, effect: func(s *spec.State) bool { return s.DeleteUser(name) }}, "user", "delete", name)
	default:
		disable := !r.state().Users[name].Disabled
		r.jeton(edit(func(u *spec.User) { u.Disabled = disable }), "user", map[bool]string{true: "disable", false: "enable"}[disable], name)
	}
}

func changePassword(r *run) {
	name, id := pick(r, users[0], pick(r, users...)), r.newID()
	c := change{about: nobody, effect: func(s *spec.State) bool { return s.EditUser(name, func(u *spec.User) { u.Password = id }) }}
	if r.jeton(c, "user", "password", name, "--new-password-file", r.file("password", passwordOf(id))).ok {
		r.handPassword(spec.Password{User: name, ID: id}, name, passwordOf(id))
	}
}

func passwordOf(id spec.ID) string { return fmt.Sprint("a password, number ", id) }

func (r *run) createUser(name string, roles []string) {
	id := r.newID()
	r.jeton(change{about: nobody, effect: func(s *spec.State) bool { return s.CreateUser(name, spec.User{ID: id, Password: id, Roles: roles}) }},
		"user", "create", name, "--role", strings.Join(roles, ","), "--new-password-file", r.file("password", passwordOf(id)))
	r.handPassword(spec.Password{User: name, ID: id}, name, passwordOf(id))
}

func (r *run) handPassword(c spec.Credential, user, password string) {
	held := r.hand(c, password, "password of "+user)
	r.mu.Lock()
	defer r.mu.Unlock()
	held.user = user
}

func changeMapping(r *run) {
	name := pick(r, "a", "b")
	if r.oneIn(3) {
		r.jeton(change{about: nobody, effect: func(s *spec.State) bool { return s.DeleteMapping(name) }}, "role-mapping", "delete", name)
		return
	}
	r.putMapping(name, spec.Mapping{Group: pick(r, groups...), Except: r.oneIn(3), Roles: []string{pick(r, roles...)}, Disabled: r.oneIn(4)})
}

func (r *run) putMapping(name string, m spec.Mapping) {
	rules := fmt.Sprintf(`{"field":{"groups":%q}}`, m.Group)
	if m.Except {
		rules = `{"all":[{"field":{"username":"*"}},{"except":` + rules + `}]}`
	}
	r.tell("%s", rules)
	present, exists := r.state().Mappings[name]
	if exists && present.Disabled == m.Disabled && r.oneIn(2) {
		r.putWithoutEnabled(change{about: nobody, effect: func(s *spec.State) bool { return s.PutMapping(name, m) }},
			"/_security/role_mapping/"+name, map[string]any{"roles": m.Roles, "rules": json.RawMessage(rules)})
		return
	}
	r.jeton(change{about: nobody, effect: func(s *spec.State) bool { return s.PutMapping(name, m) }},
		append(put("role-mapping", name, exists), "--rules-file", r.file("rules.json", rules), "--role", strings.Join(m.Roles, ","), fmt.Sprint("--enabled=", !m.Disabled))...)
}

func signIn(r *run) {
	r.signInWith(pick(r, people...), pick(r, groups, r.some(groups...), r.some("staff", "OPS", "guests")))
}

func (r *run) signInWith(name string, in []string) {
	id, now := r.newID(), r.now()
	session, _ := r.state().Clone().SignIn(name, in, id, now)
	got := r.perform(fmt.Sprint(name, " signs in with the groups ", in), change{about: nobody, effect: func(s *spec.State) bool {
		_, ok := s.SignIn(name, in, id, now)
		return ok
	}}, func() reply {
		value := r.signIn(name, in)
		return reply{ok: value != "", out: value}
	})
	if got.ok {
		r.hand(session, got.out, "session of "+name)
	}
}

// callAsPerson exchanges a session for a token, as `jeton login --service` and `jeton proxy --as-me` do.
func callAsPerson(r *run) {
	if held := r.held(is[spec.Session]); held == nil || !r.state().Identifies(held.Credential, r.now()) {
		r.signInWith(pick(r, people...), groups)
	}
	held := r.held(is[spec.Session])
	if held == nil {
		return
	}
	session, service := held.Credential.(spec.Session), pick(r, services[0], pick(r, services...))
	if r.calendar != nil && r.oneIn(4) { // the session then ends before the token would
		r.calendar.passUntil(session.Expires.Add(-r.scale.access / 2))
	}
	id, now := r.newID(), r.now()
	token, _ := r.state().Clone().ExchangeSession(session, service, r.scale.access, id, now)
	form := url.Values{"grant_type": {"client_credentials"}, "service": {service}}
	got := r.perform(fmt.Sprint("an exchange of ", held.label, " for ", service), change{about: nobody, effect: func(s *spec.State) bool {
		_, ok := s.ExchangeSession(session, service, r.scale.access, id, now)
		return ok
	}}, func() reply { return r.request(held, http.MethodPost, "/oauth2/token", form.Encode()) })
	if !got.ok {
		return
	}
	r.checkRootAtLogin(token, got)
	issued := r.hand(token, decode[pair](got).Access, "token for "+service+" from "+held.label)
	if r.calendar != nil && r.oneIn(2) {
		request := drawRequest(r.random, r.state(), service)
		r.tell("a stream with %s: %+v", issued.label, request)
		r.calendar.open(issued, request)
	}
}

// logOut also revokes a session that is refused at present.
func logOut(r *run) {
	if held := r.held(is[spec.Session]); held != nil {
		r.perform("a logout of "+held.label, change{about: nobody, anyStatus: !r.state().Identifies(held.Credential, r.now()), effect: func(s *spec.State) bool {
			s.Invalidate(held.Credential)
			return true
		}}, func() reply { return r.request(held, http.MethodPost, "/_jeton/logout", "") })
	}
}

func changePerson(r *run) {
	name, verb := pick(r, people...), pick(r, "disable", "enable", "enable", "delete")
	r.jeton(change{about: nobody, anyStatus: r.state().People[name].Deleted, effect: func(s *spec.State) bool {
		if verb == "delete" {
			return s.DeletePerson(name)
		}
		return s.SetPersonEnabled(name, verb == "enable")
	}}, "user", verb, name)
}
