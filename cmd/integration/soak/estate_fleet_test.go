//go:build linux && !race && !realtime

package soak_test

import (
	"slices"
	"strings"
	"time"

	"jeton/client"
	"jeton/internal/testing/spec"
)

// absentAfter is more than the cluster needs to report a service without a guard.
const absentAfter = 45 * time.Second

func (e *estate) fleet() client.Fleet {
	return decode[client.Fleet](e.consult("fleet", "list", "-o", "json"))
}

// holds reports whether a holder's token has been valid for some time.
func (e *estate) holds(f *tokenFile, since time.Duration) (holds bool) {
	e.locked(func() { holds = time.Since(f.readyAt) > since && e.history.Present().Identifies(f.secret, time.Now()) })
	return holds
}

// works reports whether a guard must have a session. A guard whose service was missing pauses between its attempts.
func (e *estate) works(g *guard) bool {
	var exists bool
	e.locked(func() { exists = e.history.HasServiceThroughout(g.service, time.Now().Add(-settling), time.Now()) })
	return exists && g.server != nil && g.alone.IsZero() && time.Now().After(g.readyAt) && e.holds(g.token, 0)
}

// is reports whether an instance is that of the guard, or of a predecessor at its address.
func (g *guard) is(i client.Instance) bool {
	return i.Kind == "guard" && strings.HasSuffix(i.Host, g.url[strings.LastIndex(g.url, ":"):])
}

// checkFleet expects no report about a guard that works, a cause for each lost one, and every proxy in a
// complete list.
func (e *estate) checkFleet(attention string) {
	list := e.fleet()
	connected := func(is func(client.Instance) bool) bool {
		return slices.ContainsFunc(list.Instances, func(i client.Instance) bool { return is(i) && i.State == "connected" })
	}
	for _, g := range e.guards {
		if e.works(g) && (!connected(g.is) || strings.Contains(attention, g.service+" has no guard")) {
			e.fail("truthful: %s works, but the fleet is %+v, and the status:%s", g.name, list.Instances, attention)
		}
		lacksCertificate := func(i client.Instance) bool {
			return g.is(i) && (i.Problem == "no_certificate" || i.Problem == "no_auto_tls")
		}
		if e.works(g) && e.serves(g, e.state().PeerOf(g.service)) == spec.MustPass && connected(lacksCertificate) {
			e.fail("truthful: %s needs no other certificate, but the fleet is %+v", g.name, list.Instances)
		}
		if g.host.cut.fromNodes && connected(g.is) {
			e.fail("truthful: %s is partitioned or gone, but listed as connected", g.name)
		}
	}
	for _, i := range list.Instances {
		// A survivor's state may be too old to know that a guard has ended.
		if i.OutageUntil != 0 && !slices.ContainsFunc(e.losses, func(l *spec.Loss) bool { return l.Service == i.Service || l.Cluster }) {
			e.fail("truthful: nothing was lost that explains %+v", i)
		}
	}
	for _, h := range e.holders {
		is := func(i client.Instance) bool {
			return i.Kind == "proxy" && i.Account == h.token.name.Account && i.Service == h.guard.service
		}
		if h.isProxy && list.Complete && h.cutAt.IsZero() && e.holds(h.token, repeatTime) && !connected(is) {
			e.fail("truthful: the fleet calls itself complete, but lacks %s: %+v", h.name, list.Instances)
		}
	}
}

// loseGuard kills a guard, and replaces it only after the status has named its service, if that has no other.
func (e *estate) loseGuard() {
	g := pick(e.run, e.guards...)
	if e.pass(settling / 2); !e.works(g) {
		return
	}
	for _, i := range e.fleet().Instances {
		if i.State == "connected" && e.command("", "fleet", "forget", i.ID).ok {
			e.fail("safe: %+v was forgotten although it is in contact", i)
		}
	}
	e.end(g, true)
	e.pass(absentAfter)
	got := e.consult("status")
	last := !slices.ContainsFunc(e.guards, func(other *guard) bool { return other.service == g.service && other.server != nil })
	if last && !strings.Contains(got.out, g.service+" has no guard") {
		e.fail("truthful: %s has vanished, but the status is:\n%s", g.name, got.text)
	}
	e.checkFleet(got.out)
}

func (e *estate) forgetAnyGuard() { withGuard((*estate).forgetGuard)(e.run) }

// forgetGuard declares a guard dead that is only partitioned. No change warns about that guard until it has returned.
func (e *estate) forgetGuard(g *guard) {
	e.partitionGuard(g)
	e.pass(settling)
	e.locked(func() {
		if current := g.gaps[len(g.gaps)-1]; current.forgotten.IsZero() {
			current.forgotten = time.Now()
		}
	})
	for _, i := range e.fleet().Instances {
		if g.is(i) && i.State == "lost" {
			e.operate("fleet", "forget", i.ID)
		}
	}
	e.locked(func() {
		if g.loss != nil {
			g.loss.Found, g.loss = time.Now(), nil
		}
	})
}

// forgetTheDead repairs everything, and declares dead what is still lost. Nothing may warn afterwards.
func (e *estate) forgetTheDead() {
	e.heal()
	e.steady()
	e.deliverToGuards()
	e.pass(max(settling, time.Until(e.suspended))) // a guard needs a lease to give up its previous session
	for began := time.Now(); slices.ContainsFunc(e.guards, func(g *guard) bool { return g.server != nil && !e.works(g) }); e.pass(settling) {
		if time.Since(began) > repeatTime { // its service was deleted
			return
		}
	}
	e.restartGuardsWithEarlierSessions()
	for _, i := range e.fleet().Instances {
		if i.State == "lost" && i.Kind != "proxy" {
			e.operate("fleet", "forget", i.ID)
		}
	}
	e.locked(func() {
		for _, l := range e.losses {
			if l.Found.IsZero() {
				l.Found = time.Now()
			}
		}
	})
	if got := e.request(administrator, "POST", "/_jeton/revocations/_confirm", `{"all":true}`); len(got.warned) > 0 {
		e.fail("truthful: revocations warn about %v, and the fleet has nothing left to forget: %+v", got.warned, e.fleet().Instances)
	}
}

// restartGuardsWithEarlierSessions follows the advice of `jeton status`.
func (e *estate) restartGuardsWithEarlierSessions() {
	instances := e.fleet().Instances
	for _, g := range e.guards {
		if g.server != nil && slices.ContainsFunc(instances, func(i client.Instance) bool { return g.is(i) && i.EarlierSession && i.State == "lost" }) {
			e.stopGuard(g)
			e.startGuard(g)
		}
	}
}

// checkReadiness expects that the running guards and proxies all lack the next CA, or all have it.
func (e *estate) checkReadiness(distributed bool) {
	lacking := decode[struct {
		Fleet struct {
			Lacking []client.Instance `json:"lacking_next_ca"`
		}
	}](e.operate("ca", "status", "-o", "json")).Fleet.Lacking
	for _, g := range e.guards {
		named := slices.ContainsFunc(lacking, func(i client.Instance) bool { return g.is(i) && i.State == "connected" })
		if e.works(g) && named == distributed && (distributed || !g.token.enrolled) { // an enrolled guard may be quick
			e.fail("truthful: %s has the next CA: %t, but these are said to lack it: %+v", g.name, distributed, lacking)
		}
	}
	if !distributed && len(lacking) > 0 && e.command("", "ca", "rotate").ok {
		e.fail("truthful: the CA was rotated although these lack the next one: %+v", lacking)
	}
}
