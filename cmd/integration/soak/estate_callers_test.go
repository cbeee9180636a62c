//go:build linux && !race && !realtime

package soak_test

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"time"

	"jeton/client"
	"jeton/client/sleep"
	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/spec"
	"jeton/internal/testing/testkit"
)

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
	host        *host
	contact     contact
	cutAt       time.Time // zero unless it is partitioned from the nodes
	deniedRoot  time.Time // when it has last refused a certificate while no login could return a root
	metOutage   time.Time // when it has last called a guard that may have reached no node
}

// startCallers starts busy callers, and idle ones whose access tokens expire between their calls. The last one
// is on an enrolled machine.
func (e *estate) startCallers() {
	holders := []*holder{
		{guard: e.guards[0], isProxy: true, every: 3 * time.Second, placeholder: true}, {guard: e.guards[1], isProxy: true, every: 70 * time.Second},
		{guard: e.guards[1], every: 4 * time.Second, only: roles[:1]}, {guard: e.guards[3], every: 80 * time.Second}, {guard: e.guards[2], isProxy: true, every: 11 * time.Second},
	}
	for i, h := range holders {
		account := accounts[i/3%2*(i%2)]
		h.name = fmt.Sprintf("the %s of %s that calls every %s", map[bool]string{true: "proxy", false: "transport"}[h.isProxy], account, h.every)
		h.token = e.newTokenFile(spec.Name{Account: account, Name: fmt.Sprint("host", i)}, i == len(holders)-1, func() bool { return !h.cutAt.IsZero() })
		e.holders = append(e.holders, h)
		e.startCaller(h)
	}
}

func (e *estate) startCaller(h *holder) {
	if h.isProxy {
		environ := append(e.allNodes(), "JETON_TOKEN="+e.issued[0].value) // the flag takes precedence
		e.startProxy(h, environ, append(h.token.flags(), "--account", h.token.name.Account)...)
		return
	}
	var log testkit.Log
	e.t.Cleanup(func() {
		if e.t.Failed() {
			testkit.ShowLog(e.t, h.name, log.String())
		}
	})
	h.host = e.network.hostOf(h.token)
	jeton, err := client.New(client.Config{URL: e.urls(), CAFile: e.caFile, Dialer: h.host.machine(), Logger: slog.New(slog.NewTextHandler(&log, nil))})
	e.must(err)
	login := client.Login{Account: h.token.name.Account, Token: client.File(h.token.path), Service: h.guard.service, Roles: h.only}
	timer, stopTimer := context.WithCancel(e.ctx)
	e.calls.Go(func() { // the timer of systemd
		for sleep.For(timer, 30*time.Second) {
			if !h.token.unattended() {
				commandtest.Run(e.t, []string{"jeton", "token", "renew", "--token-file", h.token.path}, nil, &log, &log, e.allNodes())
			}
		}
	})
	e.keepCalling(h, jeton.Transport(login, testkit.Transport(e.t)), h.guard.url, stopTimer)
}

func (e *estate) startProxy(h *holder, environ []string, flags ...string) {
	e.tally.saw("jeton proxy")
	h.host = e.network.hostOf(h.token)
	proxy := commandtest.StartOn(e.t, h.host.machine(), environ, append([]string{"proxy", h.guard.service + "=0", "--to", h.guard.service + "=" + h.guard.url}, flags...)...)
	e.keepCalling(h, testkit.Transport(e.t), proxy.Ready(), func() { proxy.Stop() })
}

// keepCalling calls the holder's service until h.stop is called, which then calls stopped.
func (e *estate) keepCalling(h *holder, transport http.RoundTripper, base string, stopped func()) {
	e.noteFirstLogin(h)
	ctx, cancel := context.WithCancel(e.ctx)
	done, with := make(chan struct{}), &http.Client{Transport: transport}
	h.stop = func() {
		cancel()
		<-done
		stopped()
		e.locked(func() { clear(h.guard.known) })
	}
	e.calls.Go(func() {
		defer close(done)
		defer with.CloseIdleConnections()
		for who := (caller{holder: h, request: usualRequest(spec.New(), h.guard.service)}); ; {
			if e.call(&h.guard.entrance, who, with, base, false); !sleep.For(ctx, h.every) {
				return
			}
		}
	})
}

func (e *estate) restartCaller() {
	h := pick(e.run, e.holders...)
	if _, exists := e.state().Services[h.guard.service]; !exists || e.needsPerson(h.token) || time.Now().Before(h.token.readyAt) || !h.cutAt.IsZero() {
		return // a proxy exits if its first login is refused
	}
	e.tell("%s restarts", h.name)
	h.stop()
	e.startCaller(h)
}

func (e *estate) partitionCaller() {
	e.cutOffCaller(pick(e.run, e.holders...), cut{fromNodes: true, resets: e.oneIn(2)})
}

// cutOffCaller partitions a proxy or a transport from the nodes. The caller still reaches its guard.
func (e *estate) cutOffCaller(h *holder, c cut) {
	e.tell("%s is partitioned%s", h.name, hangs(c))
	e.locked(func() { h.cutAt = cmp.Or(h.cutAt, time.Now()) })
	h.host.setCut(c)
}

func (e *estate) reconnectCallers() {
	for _, h := range e.holders {
		if h.cutAt.IsZero() {
			continue
		}
		e.tell("%s is reconnected", h.name)
		h.host.setCut(cut{})
		e.locked(func() { h.cutAt, h.token.readyAt = time.Time{}, latest(h.token.readyAt, time.Now().Add(settling)) })
	}
}

// stranded reports whether a holder may lack an access token because it is partitioned. A proxy replaces its token
// at half of the lifetime, so a proxy whose calls have just passed outlasts the first seconds.
func (e *estate) stranded(h *holder, lastPassed time.Time) bool {
	if h.cutAt.IsZero() {
		return false
	}
	justPassed := h.cutAt.Sub(lastPassed) < e.scale.access/6 && e.history.StateAt(lastPassed) == e.history.Present()
	return !h.isProxy || !justPassed || time.Since(h.cutAt) > e.scale.access/3
}

// mayUseOldToken reports whether a holder may still send the token to which it has returned in an outage, and calls
// too rarely to show the guard its next token before the old token expires. h may be nil.
func (e *estate) mayUseOldToken(h *holder) bool {
	return h != nil && h.every > 5*time.Second && time.Since(h.metOutage) < slices.Max(e.scale.outage)
}

func latest(times ...time.Time) time.Time { return slices.MaxFunc(times, time.Time.Compare) }
