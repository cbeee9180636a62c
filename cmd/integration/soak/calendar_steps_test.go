//go:build linux && !race && !realtime

package soak_test

import (
	"fmt"
	"strings"
	"time"

	"jeton/client"
	"jeton/internal/testing/clustertest"
	"jeton/internal/testing/spec"
	"jeton/node/nodetest"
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
	c.start(clustertest.New(c.t))
	c.streams = nil
	c.restore("", c.lastBackup(), spec.RestoreOptions{})
	if settings := c.operate("settings", "list").out; !strings.Contains(settings, smallBudget) {
		c.fail("available: the new cluster must take the budget of the backup:\n%s", settings)
	}
}

// deputy is a second superuser.
const deputy = "root"

// restoreWithoutElastic restores a backup while the deputy is the only enabled superuser. The backup may lack the
// deputy, or have them without that role.
func (c *calendar) restoreWithoutElastic() {
	if _, exists := c.state().Users[deputy]; !exists {
		id := c.newID()
		c.jeton(change{about: nobody, effect: func(s *spec.State) bool { return s.CreateUser(deputy, spec.User{ID: id}) }},
			"user", "create", deputy, "--new-password-file", c.file("password", nodetest.Password))
	}
	for _, role := range []string{pick(c.run, roles[0], spec.Superuser), spec.Superuser} {
		c.jeton(change{about: nobody, effect: func(s *spec.State) bool {
			return s.EditUser(deputy, func(u *spec.User) { u.Roles = []string{role} })
		}}, "user", "create", deputy, "--replace", "--role", role)
		if c.oneIn(3) {
			saveBackup(c.run)
		}
	}
	setElastic := func(verb string) {
		c.jeton(change{by: deputy, about: nobody, effect: func(s *spec.State) bool { s.ElasticDisabled = verb == "disable"; return true }}, "user", verb, "elastic")
	}
	setElastic("disable")
	if c.restoreAs(deputy); c.state().ElasticDisabled {
		setElastic("enable")
	}
}
