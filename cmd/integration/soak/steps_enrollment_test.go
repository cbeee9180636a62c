//go:build linux && !race && !realtime

package soak_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/spec"
)

// inviteMachine creates or rotates a token with --enroll.
func inviteMachine(r *run) {
	rotates := r.oneIn(2)
	name, id, now := r.tokenName(rotates), r.newID(), r.now()
	o := spec.TokenOptions{Expires: pick(r, 0, pick(r, r.scale.expires...)), EnrollWithin: 7 * day}
	if r.calendar != nil {
		o.EnrollWithin = pick(r, 10*time.Minute, time.Hour, 7*day)
	}
	c := change{by: r.owner(name.Account), about: spec.Subject{Nobody: true}, effect: func(s *spec.State) bool { return s.CreateToken(name, id, o, now) }}
	args := []string{"token", "create", name.Account + "/" + name.Name}
	if rotates {
		o.Grace = pick(r, r.scale.grace...)
		c.about, c.reduces, c.effect = spec.Subject{Account: name.Account}, true, func(s *spec.State) bool { return s.RotateToken(name, id, o, now) }
		args = []string{"token", "rotate", name.Account + "/" + name.Name, "--yes", "--grace", flagOf(o.Grace)}
	}
	got := r.jeton(c, append(append(args, "--enroll", "--enroll-within", flagOf(o.EnrollWithin)), flagsOf(o)...)...)
	if !got.ok {
		return
	}
	text := r.hand(spec.EnrollmentString{ID: id}, got.out, "enrollment string of "+name.Account+"/"+name.Name)
	if c.by != "" && r.oneIn(4) {
		r.operate("user", "disable", c.by)
		r.enroll(text, func(*spec.State, spec.ID) bool { return false })
		r.operate("user", "enable", c.by)
	}
}

// enrollMachine pastes any string on a new machine. So it is also the second machine of a used one.
func enrollMachine(r *run) {
	if text := r.held(is[spec.EnrollmentString]); text == nil || !r.state().Identifies(text.Credential, r.now()) && r.oneIn(2) {
		inviteMachine(r)
	}
	text := r.held(is[spec.EnrollmentString])
	if text == nil {
		return
	}
	c := text.Credential.(spec.EnrollmentString)
	if name, awaits := r.state().AwaitingToken(c); awaits && r.calendar != nil && r.oneIn(3) { // until just before or after it expires
		r.calendar.passUntil(r.state().Strings[name].Until.Add(pick(r, -time.Second, -time.Second, time.Second)))
	}
	now := r.now()
	r.enroll(text, func(s *spec.State, id spec.ID) bool { return s.Enroll(c, id, now) })
}

func (r *run) enroll(text *credential, effect func(*spec.State, spec.ID) bool) {
	id, began := r.newID(), r.now()
	dir := filepath.Join(r.dir, fmt.Sprint("machine-", id))
	got := r.perform("jeton enroll, with "+text.label, change{about: spec.Subject{Nobody: true}, effect: func(s *spec.State) bool { return effect(s, id) }}, func() reply {
		got := r.enrollIn(dir, text.value)
		if r.estate != nil && r.estate.namesReplacedNode(text.value) && strings.Contains(got.text, "name a current node with --url") {
			return r.enrollIn(dir, text.value, "--url", r.estate.urls())
		}
		return got
	})
	// After a wait for a partitioned node, the model does not know when the value's lifetime has begun.
	if got.ok && r.now().Sub(began) < time.Second {
		value, err := os.ReadFile(filepath.Join(dir, "token"))
		r.must(err)
		r.hand(spec.Secret{ID: id}, string(value), "token of the machine with "+text.label)
	}
}

func (r *run) enrollIn(dir, text string, flags ...string) reply {
	o := commandtest.Jeton(r.t, nil, text, append([]string{"enroll", dir}, flags...)...)
	r.tally.saw("jeton enroll")
	return reply{ok: o.Code == 0, text: o.Text()}
}
