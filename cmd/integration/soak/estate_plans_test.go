//go:build linux && !race && !realtime

package soak_test

import (
	"time"

	"jeton/internal/testing/spec"
)

// directedPlans bring about crossings that need several rare steps in the right order, on the same guard and token.
// The model judges them like any other run.
var directedPlans = map[string]func(*estate){
	"only one of two guards is partitioned": func(e *estate) {
		e.callEverywhere()
		e.cutOff(e.guards[0], cut{fromNodes: true})
		e.revoke("shop/cron")
		e.edit("", services[0], removeRule("b"))
		e.callEverywhere()
		e.edit("", services[0], setOutage(0)) // the previous time applies to this change, and to the next one
		e.revoke("shop/web")
		e.callEverywhere()
		e.reconnect(e.guards[0])
		e.steady()
		e.callEverywhere()
	},
	"a forgotten guard returns and is lost again": func(e *estate) {
		e.callEverywhere()
		e.forgetGuard(e.guards[0])
		e.revoke("shop/cron")
		e.callEverywhere()
		e.reconnect(e.guards[0])
		e.pass(2 * settling)
		e.callEverywhere()
		e.cutOff(e.guards[0], cut{fromNodes: true, resets: true})
		e.revoke("shop/web")
		e.callEverywhere()
	},
	"a partitioned guard loses its token and is stopped": func(e *estate) {
		e.callEverywhere()
		e.cutOff(e.guards[1], cut{fromNodes: true, resets: true})
		e.pass(settling)
		e.revokeGuardsToken(e.guards[1])
		e.reconnect(e.guards[1])
		e.pass(2 * settling)
		e.callEverywhere()
		e.stopGuard(e.guards[1])
		e.revoke("shop/web")
	},
	"the survivor has missed that its guards have moved": func(e *estate) {
		for _, survivor := range e.nodes { // the guards choose their nodes at random
			e.callEverywhere()
			e.breakIn(survivor, hangsForAll)
			e.pass(settling)
			e.recoverFromSurvivor()
			e.forgetTheDead()
		}
		e.revoke("shop/web")
	},
	"a new cluster gets the wrong backup first": func(e *estate) {
		e.callEverywhere()
		e.rebuildFrom(e.backups[0], true, func() {
			e.revoke("shop/web")
			e.callEverywhere()
		})
	},
	"enrolled machines miss a CA rotation": func(e *estate) {
		e.callEverywhere()
		e.cutOff(e.guards[3], cut{fromNodes: true, resets: true})
		e.cutOffCaller(e.holders[len(e.holders)-1], cut{fromNodes: true, resets: true})
		e.rotateCA()
		e.heal()
		e.rollingRestart() // so that no connection is left from before
	},
	"every node is replaced at a new address": func(e *estate) {
		e.callEverywhere()
		e.replaceAllNodes()
		e.revoke("shop/web")
		e.callEverywhere()
	},
	"an outage follows the start of a CA rotation": func(e *estate) {
		e.signJWT("job:web", publicURL, time.Hour)
		e.pass(settling)
		e.callEverywhere()
		e.jeton(change{about: nobody, effect: (*spec.State).BeginCARotation}, "ca", "rotate", "--prepare")
		time.Sleep(5 * time.Second) // without a call, from which a guard would learn its callers again
		e.cutOff(e.guards[1], cut{fromNodes: true, resets: true})
		time.Sleep(5 * time.Second)
		e.callEverywhere()
	},
	"a person is offboarded while a node is partitioned": func(e *estate) {
		e.putMapping("b", spec.Mapping{Group: "ops", Except: true, Roles: roles[1:]})
		e.signInWith(people[1], []string{})
		e.signInWith(people[1], []string{"guests"})
		callAsPerson(e.run)
		e.callEverywhere()
		e.happen(e.nodes[0].name+" is partitioned from the other nodes", func() { e.nodes[0].host.setCut(cut{fromNodes: true}) }, func() {})
		e.jeton(change{about: nobody, effect: func(s *spec.State) bool { return s.SetPersonEnabled(people[0], false) }}, "user", "disable", people[0])
		e.revoke("shop/web")
		e.callEverywhere()
		e.pass(settling)
	},
}

// directedTLSPlans are played with guards that have --tls auto.
var directedTLSPlans = map[string]func(*estate){
	"a guard and a caller miss a rotation of the roots": func(e *estate) {
		e.callEverywhere()
		e.cutOff(e.guards[1], cut{fromNodes: true, resets: true})
		e.cutOffCaller(e.holders[0], cut{fromNodes: true, resets: true})
		time.Sleep(time.Second) // or the guard might have heard of the rotation
		rotateRoots(e.run)
		e.learnRoots()
		for _, h := range e.holders[1:3] { // they must now refuse the partitioned guard
			h.stop()
			e.startCaller(h)
		}
		e.stopGuard(e.guards[0]) // so that no connection is left from before
		e.startGuard(e.guards[0])
		e.pass(settling)
		e.heal()
		e.pass(catchingUp + time.Second)
	},
	"a service is recreated at a different host": func(e *estate) {
		e.jeton(change{effect: func(s *spec.State) bool { return s.DeleteService(services[0]) }}, "service", "delete", services[0])
		e.pass(settling)
		e.edit("", services[0], setRule("a", spec.Rule{Accounts: []string{"shop/*"}}))
		e.edit("", services[0], setRule("b", spec.Rule{People: roles}))
		e.pass(settling)
		e.edit("", services[0], encryptAt("https://api.example:8443"))
		e.learnRoots()
		e.pass(catchingUp + time.Second)
	},
}

// revoke revokes the token that furnish has given an account.
func (e *estate) revoke(account string) {
	name := spec.Name{Account: account, Name: "a"}
	e.jeton(change{about: spec.Subject{Account: account}, effect: func(s *spec.State) bool { return s.RevokeToken(name) }}, "token", "revoke", name.Account, name.Name)
}

// callEverywhere sends the usual request with each credential to every guard and node, and opens streams. A probe
// leaves to chance which callers a guard knows.
func (e *estate) callEverywhere() {
	s := e.state()
	for _, held := range e.issued {
		for _, g := range e.guards {
			who := caller{held: held, request: usualRequest(s, g.service)}
			e.calls.Go(func() { e.call(&g.entrance, who, e.clientOfGuards(), g.url, true) })
		}
		for _, m := range e.nodes {
			who := caller{held: held, request: usualRequest(s, services[0])}
			e.calls.Go(func() { e.call(&m.entrance, who, e.client.Load(), m.url+"/_jeton/check/"+services[0], false) })
		}
	}
	time.Sleep(time.Second)
}
