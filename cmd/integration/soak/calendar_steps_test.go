//go:build linux && !race && !realtime

package soak_test

import (
	"fmt"
	"strings"
	"time"

	"jeton/client"
	"jeton/internal/testing/servicetest"
	"jeton/internal/testing/spec"
)

// smallBudget gives the smallest limit of logins.
const smallBudget = "4mb"

func limitLifetimes(r *run) {
	limit := pick(r, 0, day, 45*day)
	r.jeton(change{about: nobody, effect: func(s *spec.State) bool { s.MaxLifetime = limit; return true }},
		"settings", "set", "service_token.max_lifetime="+strings.TrimPrefix(flagOf(limit), "0"))
}

// exceedBudget lets a team take some steps while its namespace is just over the budget.
func (c *calendar) exceedBudget() {
	for _, usage := range decode[client.Budgets](c.command("shop", "budget", "-o", "json")).Namespaces {
		if usage.Name == "shop" && usage.Stored > 2000 {
			c.operate("settings", "set", fmt.Sprintf("namespace.budget=%db", usage.Stored-10))
			c.overBudget = "shop"
			pick(c.run, editService, editService, editService, putAccount, disableAccount, rotateToken, renewToken, createToken, revokeToken, putTrust)(c.run)
			c.overBudget = ""
			c.operate("settings", "set", "namespace.budget="+smallBudget)
		}
	}
}

func (c *calendar) editTokenFile() { c.editFile("elastic/kibana") }
func (c *calendar) editUserFile()  { c.editFile("fay") }

// editFile adds a file token or a file user, or removes the one that is there.
func (c *calendar) editFile(name string) {
	id := c.newID()
	isAccount, password, old := name != "fay", passwordOf(id), c.fileSecrets[name]
	args := map[[2]bool][]string{
		{true, true}: {"service-tokens", "create", name, "a"}, {true, false}: {"service-tokens", "delete", name, "a"},
		{false, true}: {"users", "useradd", name, "-p", password}, {false, false}: {"users", "userdel", name},
	}[[2]bool{isAccount, old == 0}]
	got := c.jeton(change{about: nobody, effect: func(s *spec.State) bool {
		s.Files[old], s.Files[id] = false, old == 0
		return true
	}}, append(args, "--config", c.config)...)
	time.Sleep(5 * time.Second) // the node notices it within this time
	switch secret := (spec.FileSecret{ID: id, Name: name, IsAccount: isAccount}); {
	case old != 0:
		id = 0
	case isAccount:
		c.hand(secret, got.out[strings.LastIndex(got.out, " ")+1:], "file token")
	default:
		c.handPassword(secret, name, password)
	}
	c.fileSecrets[name] = id
}

// restart loses whatever the node has only in memory.
func (c *calendar) restart() {
	c.tell("the node restarts")
	c.node.Load().stop()
	c.start(c.node.Load().world)
}

func (c *calendar) moveToNewCluster() {
	c.rewind("the cluster is lost, and a new one is formed", c.newCluster())
	c.node.Load().stop()
	c.start(servicetest.New(c.t))
	c.streams = nil
	c.operate("settings", "set", "namespace.budget="+smallBudget)
	c.restore(c.lastBackup(), false, true)
}
