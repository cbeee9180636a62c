//go:build linux && !race && !realtime

package soak_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"jeton/client/sleep"
	"jeton/internal/testing/spec"
)

// tokenLifetime leaves a value three outage times when it is renewed.
const tokenLifetime = 20 * time.Minute

// repeatTime is more than a holder needs to notice a forgotten renewal, repeat it, and log in again.
const repeatTime = 2 * time.Minute

// A tokenFile has the renewable token of a guard or a caller. The model knows all its values as one that never
// expires, because its holder keeps renewing it.
type tokenFile struct {
	name    spec.Name
	path    string
	secret  spec.Credential
	earlier []spec.Credential // that a person has replaced
	value   string
	renewed []time.Time // when the file got each value
	repeats bool        // its holder repeats a forgotten renewal, which gives the same value a later expiry
	// repeatBy is when the value expires with which its holder must repeat that renewal.
	repeatBy time.Time
	// enrolled is set if the file is in the directory of an enrolled machine.
	enrolled bool
	// missedNodes is set if that directory may lack the addresses of all present nodes.
	missedNodes bool
	// unattended reports whether its holder is down, or reaches no node.
	unattended func() bool
	// readyAt is when its holder can be expected to work. It is forever if a person must deliver a new value.
	readyAt time.Time
}

func (e *estate) newTokenFile(name spec.Name, enrolled bool, unattended func() bool) *tokenFile {
	f := &tokenFile{name: name, secret: spec.Secret{}, enrolled: enrolled, unattended: unattended, path: filepath.Join(e.dir, fmt.Sprint(e.newID(), ".token"))}
	if enrolled {
		f.path = filepath.Join(e.dir, fmt.Sprint("machine-", e.newID()), "token")
	}
	e.deliver(f)
	e.calls.Go(func() {
		for hindered := time.Now(); sleep.For(e.ctx, 5*time.Second); {
			value, _ := os.ReadFile(f.path) // it is replaced in one step
			var overdue bool
			e.locked(func() {
				if string(value) != f.value {
					f.value, f.renewed, f.repeats = string(value), append(f.renewed, time.Now()), false
				}
				if !e.history.Present().Identifies(f.secret, time.Now()) || !e.hasMajority() || f.unattended() {
					if hindered = time.Now(); f.repeats && !f.readyAt.Equal(forever) {
						f.readyAt = time.Now().Add(repeatTime)
					}
				}
				age := time.Since(f.renewed[len(f.renewed)-1])
				expiring := age > tokenLifetime-time.Minute || f.repeats && time.Until(f.repeatBy).Abs() < 10*time.Second
				if expiring && time.Since(hindered) < 2*time.Minute {
					f.readyAt = forever // it could not renew in time
				}
				overdue = age > tokenLifetime/2+2*time.Minute && time.Since(hindered) > 2*time.Minute && !f.repeats && !f.readyAt.Equal(forever)
			})
			if overdue {
				e.fail("available: the token %s/%s is not renewed", f.name.Account, f.name.Name)
			}
		}
	})
	return f
}

// flags tell a guard or a proxy about the file.
func (f *tokenFile) flags() []string {
	if f.enrolled {
		return []string{"--identity", filepath.Dir(f.path)}
	}
	return []string{"--token-file", f.path}
}

// deliver gives a holder a new value, as a person does.
func (e *estate) deliver(f *tokenFile) {
	if account, exists := e.state().Accounts[f.name.Account]; !exists || account.Disabled && f.enrolled {
		return
	}
	id, now := e.newID(), time.Now()
	c := change{about: spec.Subject{Account: f.name.Account}, endsLogins: f.name.Account, effect: func(s *spec.State) bool {
		return s.RotateToken(f.name, id, spec.TokenOptions{}, now) || s.CreateToken(f.name, id, spec.TokenOptions{}, now)
	}}
	args := []string{"token", "rotate", "--grace=0"}
	if _, exists := e.state().Tokens[f.name]; !exists {
		args, c.effect = []string{"token", "create"}, func(s *spec.State) bool { return s.CreateToken(f.name, id, spec.TokenOptions{}, now) }
	}
	e.locked(func() { f.earlier, f.secret, f.readyAt = append(f.earlier, f.secret), spec.Secret{ID: id}, forever })
	args = append(args, f.name.Account+"/"+f.name.Name, "--renewable", "--expires", flagOf(tokenLifetime))
	if f.enrolled {
		e.perform("jeton "+strings.Join(args, " ")+" --enroll | jeton enroll", c, func() reply {
			got := e.command("", append(args, "--enroll")...)
			if got.ok {
				enrolled := e.enrollIn(filepath.Dir(f.path), got.out, fmt.Sprint("--replace=", f.missedNodes))
				f.missedNodes = f.missedNodes && !enrolled.ok
				got.ok, got.text = enrolled.ok, enrolled.text
			}
			return got
		})
	} else {
		e.jeton(c, append(args, "--output-file", f.path)...)
	}
	e.locked(func() { f.renewed, f.readyAt = append(f.renewed, now), time.Now().Add(settling) })
}

func (e *estate) needsPerson(f *tokenFile) (needs bool) {
	e.locked(func() { needs = f.readyAt.Equal(forever) || !e.history.Present().Identifies(f.secret, time.Now()) })
	return needs
}

func (e *estate) deliverToGuards() {
	for _, g := range e.guards {
		if e.needsPerson(g.token) {
			e.deliver(g.token)
		}
	}
}

func (e *estate) deliverToCaller() {
	needy := slices.DeleteFunc(slices.Clone(e.holders), func(h *holder) bool { return !e.needsPerson(h.token) })
	e.deliver(pick(e.run, append(needy, pick(e.run, e.holders...))...).token)
}

func (e *estate) revokeCallersToken() {
	name := pick(e.run, e.holders...).token.name
	e.jeton(change{about: spec.Subject{Account: name.Account}, revokes: true, effect: func(s *spec.State) bool { return s.RevokeToken(name) }},
		"token", "revoke", name.Account, name.Name)
}

// revokeGuardsToken leaves the guard without a token until the next step that waits for a steady cluster. So nobody
// repeats the command later.
func (e *estate) revokeGuardsToken(g *guard) {
	name := g.token.name
	e.locked(func() { g.token.readyAt = forever })
	e.jeton(change{about: spec.Subject{Account: name.Account}, effect: func(s *spec.State) bool { return s.RevokeToken(name) }}, "token", "revoke", name.Account, name.Name)
}

// goBack prepares for a cluster that forgets the renewals since a time. A holder overcomes that by itself while
// its value of that time is valid. The result has the others.
func (e *estate) goBack(to time.Time) (lockedOut []*tokenFile) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, f := range e.tokenFiles() {
		later := slices.IndexFunc(f.renewed, func(t time.Time) bool { return t.After(to.Add(-settling)) })
		switch {
		case later < 0 || f.readyAt.Equal(forever):
		case later > 0 && time.Since(f.renewed[later-1]) > tokenLifetime-3*time.Minute:
			if f.readyAt = forever; time.Since(f.renewed[later-1]) > tokenLifetime && f.renewed[later].After(to.Add(settling)) {
				lockedOut = append(lockedOut, f)
			}
		default:
			f.readyAt, f.repeats = time.Now().Add(repeatTime), true
			f.repeatBy = f.renewed[max(later-1, 0)].Add(tokenLifetime)
		}
	}
	return lockedOut
}

func (e *estate) tokenFiles() (files []*tokenFile) {
	for _, g := range e.guards {
		files = append(files, g.token)
	}
	for _, h := range e.holders {
		files = append(files, h.token)
	}
	return files
}

// restoring is called before a restore, and its result afterwards. A restore must name the tokens that it locks out.
func (e *estate) restoring(b backup, bringsBack bool) (restored func()) {
	var lockedOut []*tokenFile
	if e.logsLost = true; bringsBack {
		lockedOut = e.goBack(b.saved)
	}
	if b.saved.Before(e.founded) { // no node knows when the backup's cluster has stopped
		e.mayWarnOfCluster()
	}
	// Fetched keys are in no backup, and a guard may have lost its token.
	e.setReady(forever)
	return func() {
		for _, f := range lockedOut {
			if name := f.name.Account + "/" + f.name.Name; e.state().Identifies(f.secret, time.Now()) && !strings.Contains(e.lastRestore.text[len(e.lastRestore.out):], name) {
				e.fail("available: the restore locks out %s, and does not name it:\n%s", name, e.lastRestore.text)
			}
		}
		e.refreshKeys()
		e.deliverToGuards()
		e.setReady(time.Now().Add(settling))
	}
}
