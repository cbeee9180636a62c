//go:build linux && !race && !realtime

package soak_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/spec"
)

// A laptop is where a person runs `jeton proxy --as-me`. Its token is the stored session, and its stop is nil
// while the proxy does not run.
type laptop struct {
	holder
	session spec.Session
}

func (e *estate) openLaptop() {
	e.laptop = &laptop{holder: holder{
		name: "the proxy of " + people[0], guard: e.guards[0], isProxy: true, every: 6 * time.Second,
		token: &tokenFile{name: spec.Name{Account: people[0]}, secret: spec.AsMe{}},
	}}
	e.signInAtLaptop()
}

// signInAtLaptop replaces the stored session. A running proxy must follow, and one that does not run is started
// once its service admits the person.
func (e *estate) signInAtLaptop() {
	l, environ := e.laptop, append(e.allNodes(), "JETON_LOGIN_DIR="+filepath.Join(e.dir, "laptop"))
	name, in, id, now, previous := people[0], groups[:1], e.newID(), time.Now(), l.session
	session, accepted := e.state().Clone().SignIn(name, in, id, now)
	if accepted {
		e.locked(func() {
			l.session, l.token.earlier = session, append(l.token.earlier, l.token.secret)
			l.token.secret, l.token.readyAt = spec.AsMe{Session: session, Service: l.guard.service}, forever
		})
	}
	e.perform(fmt.Sprint(name, " runs jeton login with the groups ", in), change{about: nobody, effect: func(s *spec.State) bool {
		_, ok := s.SignIn(name, in, id, now)
		if ok {
			s.Invalidate(previous)
		}
		return ok
	}}, func() reply { return e.logInWithBrowser(environ, name, in) })
	if !accepted {
		return
	}
	e.locked(func() { l.token.readyAt = time.Now().Add(settling / 2) })
	if s := e.state(); l.stop == nil && s.Check(l.token.secret, usualRequest(s, l.guard.service), spec.At(time.Now())).As != "" {
		e.tell("%s starts", l.name)
		e.startProxy(&l.holder, environ, "--as-me")
	}
}

func (e *estate) logInWithBrowser(environ []string, name string, groups []string) reply {
	e.tally.saw("jeton login")
	login := commandtest.NewTerminal(e.t, environ...).Begin("login", "--no-browser")
	if _, query, ok := strings.Cut(login.AddressIfAny(), "?"); ok {
		login.Paste(e.browse(query, name, groups))
	}
	return reply{ok: login.Wait() == 0, text: login.Screen.String()}
}

// allHolders includes the laptop, once there is one.
func (e *estate) allHolders() []*holder {
	if e.laptop == nil {
		return e.holders
	}
	return append(slices.Clone(e.holders), &e.laptop.holder)
}

// leaveCluster stops the proxy, which stays with the cluster that it began with.
func (l *laptop) leaveCluster() {
	if l.stop != nil {
		l.stop()
		l.stop = nil
	}
}
