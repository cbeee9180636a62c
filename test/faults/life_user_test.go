//go:build linux

package faults

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"jeton/internal/testing/history"
)

// login is a user with one password. In the history, the two together are created and revoked.
func (t *traffic) login(user, password string) credential {
	return credential{Op: history.Op{Key: user + ":" + password}, user: user, password: password}
}

// step is a change to the valid credentials. It may create some and revoke some.
type step struct {
	r            request
	makes, takes []credential
}

// attempt sends the step's request once, to any node. It returns false if the era has ended.
func (t *traffic) attempt(client string, era int, s step) (history.Outcome, bool) {
	s.r.node = t.any()
	var calls []*history.Call
	begin := func(kind history.Kind, all []credential) {
		for _, c := range all {
			op := history.Op{Kind: kind, Key: c.Key, Name: c.Name, Client: client, Node: s.r.node.name}
			calls = append(calls, t.recorder.Begin(op))
		}
	}
	if !t.eras.within(era, func() {
		begin(history.Create, s.makes)
		begin(history.Delete, s.takes)
	}) {
		return history.CannotKnow, false
	}
	a := s.r.send(context.Background())
	outcome := t.outcomeOf(s.r, a)
	for _, c := range calls {
		c.Finish(outcome)
	}
	switch {
	case outcome == history.Refused:
		t.refusedElastic(s.r, a)
	case outcome == history.NotFound && t.eras.sure(era):
		t.note(fmt.Sprintf("what a client has made was not found: %s %s", s.r.method, s.r.path))
	}
	return outcome, true
}

// take repeats a step until its outcome is known, and then presents the changed credentials to
// all nodes. It returns false if the outcome stays unknown, or if a restore has started.
func (t *traffic) take(client string, era int, s step) bool {
	for t.ctx.Err() == nil {
		outcome, same := t.attempt(client, era, s)
		if !same {
			return false
		}
		switch outcome {
		case history.OK:
			for _, c := range append(s.makes, s.takes...) {
				t.everywhere(client, c)
				t.recent.add(c)
			}
			t.rest(300 * time.Millisecond)
			return true
		case history.CannotKnow: // nothing was changed
			t.rest(200 * time.Millisecond)
		default:
			return false
		}
	}
	return false
}

// live takes one step after the other until one fails.
func (t *traffic) live(client string, steps ...step) {
	era := t.eras.current()
	for _, s := range steps {
		if !t.take(client, era, s) {
			return
		}
	}
}

func put(path string, body any) request {
	return request{method: http.MethodPut, path: path, body: body}
}

// userLife creates a user, changes the password, disables, enables and deletes the user.
func (t *traffic) userLife(client string, n int) {
	name := fmt.Sprintf("%s-%d", client, n)
	path := "/_security/user/" + name
	first, second := t.login(name, "first-password"), t.login(name, "second-password")
	t.live(client,
		step{put(path, newUser(first)), []credential{first}, nil},
		step{put(path+"/_password", map[string]any{"password": second.password}), []credential{second}, []credential{first}},
		step{put(path+"/_disable", nil), nil, []credential{second}},
		step{put(path+"/_enable", nil), []credential{second}, nil},
		step{request{method: http.MethodDelete, path: path}, nil, []credential{second}},
	)
}

func newUser(c credential, roles ...string) map[string]any {
	return map[string]any{"password": c.password, "roles": append([]string{}, roles...)}
}

// roleLife creates a role with a privilege, removes the privilege and adds it again, and removes
// the role from its user. In the history, the user's permission is what is created and revoked.
func (t *traffic) roleLife(client string, n int) {
	name := fmt.Sprintf("%s-%d", client, n)
	role, user := "/_security/role/"+name, "/_security/user/"+name
	who := t.login(name, "first-password")
	may := who
	may.Key, may.action = name+" may", "/_security/service"
	// Of any two versions, one includes the other, so a restore always leaves the narrower version.
	grants := func(privileges ...string) map[string]any {
		return map[string]any{"cluster": append([]string{"monitor"}, privileges...)}
	}
	t.live(client,
		step{put(role, grants()), nil, nil},
		step{put(user, newUser(who, name)), []credential{who}, nil},
		step{put(role, grants("manage_service_account")), []credential{may}, nil},
		step{put(role, grants()), nil, []credential{may}},
		step{put(role, grants("manage_security")), []credential{may}, nil},
		step{put(user, newUser(who)), []credential{who}, []credential{may}}, // and the same password again
		step{request{method: http.MethodDelete, path: role}, nil, nil},
		step{request{method: http.MethodDelete, path: user}, nil, []credential{who}},
	)
}
