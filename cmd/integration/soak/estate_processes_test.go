//go:build linux && !race && !realtime

package soak_test

import (
	"time"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/spec"
	"jeton/internal/testing/testkit"
)

// forever stands for a time that is not yet known.
var forever = time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)

type guard struct {
	entrance
	service string
	address string
	contact contact
	server  *commandtest.Server
}

// replaceGuards starts a guard for each service that has none.
func (e *estate) replaceGuards() {
	for _, g := range e.guards {
		if _, exists := e.state().Services[g.service]; exists && g.server == nil {
			e.startGuard(g)
		}
	}
}

func (e *estate) startGuards() {
	for _, service := range services {
		e.setRoles("", service, nil)
		e.addGuard(service, "guard")
	}
	e.addGuard(services[0], "enrolled")
}

func (e *estate) addGuard(service, tokenName string) {
	g, enrolled := &guard{service: service, address: testkit.FreeAddress(e.t)}, tokenName == "enrolled"
	g.name, g.url, g.process = "the guard of "+service, "http://"+g.address, 1
	if e.autoTLS {
		g.url = "https://" + g.address
	}
	if enrolled {
		g.name = "the enrolled guard of " + service
	}
	g.token = e.newTokenFile(spec.Name{Account: service, Name: tokenName}, enrolled, func() bool { return g.process%2 == 1 || !g.alone.IsZero() })
	e.guards = append(e.guards, g)
	e.startGuard(g)
}

func (e *estate) startGuard(g *guard) {
	e.tell("%s starts", g.name)
	host := e.network.hostOf(g.token)
	e.tally.saw("jeton guard")
	args := append([]string{"guard", g.service, "--listen", g.address, "--upstream", e.upstream}, g.token.flags()...)
	if e.autoTLS {
		args = append(args, "--tls", "auto")
	}
	g.server = commandtest.StartOn(e.t, host.machine(), e.allNodes(), args...)
	g.server.Ready()
	e.locked(func() {
		g.entrance = entrance{name: g.name, url: g.url, host: host, token: g.token, process: g.process + 1}
		g.contact = contact{hindered: time.Now(), informed: time.Now()}
		if len(e.healthy()) < len(e.nodes) { // it may ask a partitioned node, however long that has been so
			g.gaps = []*gap{{from: e.troubled, until: forever}}
			g.contact.informed = e.troubled
		}
	})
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
