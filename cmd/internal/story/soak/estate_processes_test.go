//go:build linux && !race && !realtime

package soak_test

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"jeton/client"
	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/spec"
	"jeton/internal/testing/testkit"
)

// tokenLifetime leaves a value three outage times when it is renewed.
const tokenLifetime = 20 * time.Minute

// repeatTime is more than a holder needs to notice a forgotten renewal, repeat it, and log in again.
const repeatTime = 2 * time.Minute

// forever stands for a time that is not yet known.
var forever = time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)

// A tokenFile has the renewable token of a guard or a caller. The model knows all its values as one that never
// expires, because its holder keeps renewing it.
type tokenFile struct {
	name    spec.Name
	path    string
	secret  spec.Secret
	earlier []spec.Secret // that a person has replaced
	value   string
	renewed []time.Time // when the file got each value
	repeats bool        // its holder repeats a forgotten renewal, which gives the same value a later expiry
	// unattended reports whether its holder is down, or reaches no node.
	unattended func() bool
	// readyAt is when its holder can be expected to work. It is forever if a person must deliver a new value.
	readyAt time.Time
}

type guard struct {
	entrance
	service string
	server  *commandtest.Server
}

// A holder is a program that calls one service, through jeton proxy or the Go transport.
type holder struct {
	name    string
	token   *tokenFile
	guard   *guard
	isProxy bool
	only    spec.Narrowing // of a transport
	every   time.Duration
	stop    func()
	// placeholder is set if the program behind a proxy insists on sending a credential.
	placeholder bool
}

func (e *estate) newTokenFile(account, name string, unattended func() bool) *tokenFile {
	f := &tokenFile{unattended: unattended, name: spec.Name{Account: account, Name: name}, path: filepath.Join(e.dir, fmt.Sprint(e.newID(), ".token"))}
	e.deliver(f)
	e.calls.Go(func() {
		for hindered := time.Now(); sleep(e.ctx, 5*time.Second); {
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
				if age > tokenLifetime-time.Minute && time.Since(hindered) < 2*time.Minute {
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

func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

// deliver gives a holder a new value, as a person does.
func (e *estate) deliver(f *tokenFile) {
	if _, exists := e.state().Accounts[f.name.Account]; !exists {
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
	e.jeton(c, append(args, f.name.Account, f.name.Name, "--renewable", "--expires", flagOf(tokenLifetime), "--output-file", f.path)...)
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

// replaceGuards starts a guard for each service that has none.
func (e *estate) replaceGuards() {
	for _, g := range e.guards {
		if _, exists := e.state().Services[g.service]; exists && g.server == nil {
			e.startGuard(g)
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

func (e *estate) startGuards() {
	for _, service := range services {
		e.setRoles("", service, nil)
		g := &guard{service: service}
		g.token = e.newTokenFile(service, "guard", func() bool { return g.process%2 == 1 || !g.alone.IsZero() })
		g.name, g.url, g.process = "the guard of "+service, "http://"+testkit.FreeAddress(e.t), 1
		e.guards = append(e.guards, g)
		e.startGuard(g)
	}
}

func (e *estate) startGuard(g *guard) {
	e.tell("%s starts", g.name)
	host := e.network.newHost(false)
	e.tally.saw("jeton guard")
	g.server = commandtest.StartOn(e.t, host.machine(), e.allNodes(),
		"guard", g.service, "--token-file", g.token.path, "--listen", strings.TrimPrefix(g.url, "http://"), "--upstream", e.upstream)
	g.server.Ready()
	e.locked(func() {
		g.entrance = entrance{name: g.name, url: g.url, host: host, token: g.token, process: g.process + 1}
	})
}

// startCallers starts busy callers, and idle ones whose access tokens expire between their calls.
func (e *estate) startCallers() {
	for i, h := range []*holder{
		{guard: e.guards[0], isProxy: true, every: 3 * time.Second, placeholder: true}, {guard: e.guards[1], isProxy: true, every: 70 * time.Second},
		{guard: e.guards[1], every: 4 * time.Second, only: roles[:1]}, {guard: e.guards[0], every: 80 * time.Second}, {guard: e.guards[2], isProxy: true, every: 11 * time.Second},
	} {
		account := accounts[i/3%2*(i%2)]
		h.name = fmt.Sprintf("the %s of %s that calls every %s", map[bool]string{true: "proxy", false: "transport"}[h.isProxy], account, h.every)
		h.token = e.newTokenFile(account, fmt.Sprint("host", i), func() bool { return false })
		e.holders = append(e.holders, h)
		e.startCaller(h)
	}
}

func (e *estate) startCaller(h *holder) {
	ctx, cancel := context.WithCancel(e.ctx)
	done, on := make(chan struct{}), e.network.newHost(false).machine()
	with, base, stop := &http.Client{Transport: testkit.Transport(e.t)}, h.guard.url, func() {}
	if h.isProxy {
		e.tally.saw("jeton proxy")
		environ := append(e.allNodes(), "JETON_TOKEN="+e.issued[0].value) // the flag takes precedence
		proxy := commandtest.StartOn(e.t, on, environ, "proxy", h.guard.service+"=0",
			"--account", h.token.name.Account, "--token-file", h.token.path, "--to", h.guard.service+"="+h.guard.url)
		base, stop = proxy.Ready(), func() { proxy.Stop() }
	} else {
		jeton, err := client.New(client.Config{URL: e.urls(), CAFile: e.caFile, Dialer: on, Logger: slog.New(slog.DiscardHandler)})
		e.must(err)
		with.Transport = jeton.Transport(client.Login{Account: h.token.name.Account, Token: client.File(h.token.path), Service: h.guard.service, Roles: h.only}, with.Transport)
		e.calls.Go(func() { // the timer of systemd
			for sleep(ctx, 30*time.Second) {
				commandtest.Run(e.t, []string{"jeton", "token", "renew", "--file", h.token.path}, nil, new(strings.Builder), new(strings.Builder), e.allNodes())
			}
		})
	}
	h.stop = func() {
		cancel()
		<-done
		stop()
	}
	e.calls.Go(func() {
		defer close(done)
		defer with.CloseIdleConnections()
		for who := (caller{holder: h, request: spec.Request{Service: h.guard.service, Method: http.MethodGet, Path: "/orders/7/invoice", Header: "Authorization"}}); ; {
			if e.call(&h.guard.entrance, who, with, base, false); !sleep(ctx, h.every) {
				return
			}
		}
	})
}

func (e *estate) restartCaller() {
	h := pick(e.run, e.holders...)
	if _, exists := e.state().Services[h.guard.service]; !exists || e.needsPerson(h.token) || time.Now().Before(h.token.readyAt) {
		return // a proxy exits if its first login is refused
	}
	e.tell("%s restarts", h.name)
	h.stop()
	e.locked(func() { clear(h.guard.known) })
	e.startCaller(h)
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

// setReady says when all entrances can be expected to work again.
func (e *estate) setReady(at time.Time) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, entrance := range e.entrances() {
		entrance.readyAt, entrance.known = at, nil
	}
}

func (e *estate) entrances() (all []*entrance) {
	for _, g := range e.guards {
		all = append(all, &g.entrance)
	}
	for _, m := range e.nodes {
		all = append(all, &m.entrance)
	}
	return all
}
