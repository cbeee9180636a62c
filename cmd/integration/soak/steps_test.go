//go:build linux && !race && !realtime

package soak_test

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"jeton/internal/testing/spec"
	"jeton/node/nodetest"
)

// Names are few, so that steps meet on the same records, and new records take the names of deleted ones.
var (
	teams    = []string{"shop", "billing"}
	accounts = []string{"shop/web", "shop/cron", "billing/report"}
	services = []string{"shop/orders", "shop/catalog", "billing/ledger"}
	roles    = []string{"reader", "writer"}
)

const publicURL = "https://jeton.example"

// userSteps are what administrators, teams, people and programs do in both drivers.
var userSteps = []step{
	{name: "put a role", weight: 2, do: putRole},
	{name: "delete a role", weight: 1, do: deleteRole, atOnce: true},
	{name: "put an account", weight: 4, do: putAccount, atOnce: true},
	{name: "describe an account", weight: 1, do: describeAccount},
	{name: "disable an account", weight: 1, do: disableAccount, atOnce: true, often: []string{"enable an account", "restore a backup"}},
	{name: "enable an account", weight: 3, do: enableAccount},
	{name: "delete an account", weight: 1, do: deleteAccount, atOnce: true, often: []string{"put an account", "restore a backup"}},
	{name: "edit a service", weight: 8, do: editService},
	{name: "delete a service", weight: 1, do: deleteService, atOnce: true},
	{name: "apply a file", weight: 2, do: applyFile},
	{name: "trespass", weight: 1, do: trespass},
	{name: "repeat a revocation", weight: 4, do: repeatRevocation},

	{name: "change tls", weight: 3, do: changeTLS, often: []string{"log in", "call as a person", "request certificates", "wait"}},
	{name: "print a root", weight: 1, do: printAnyRoot},
	{name: "rotate the roots", weight: 3, do: rotateSomeRoots, atOnce: true, often: []string{"restart a caller", "stop a guard", "restore a backup", "wait"}},

	{name: "create a token", weight: 7, do: createToken, often: []string{"partition a guard", "break all nodes"}},
	{name: "import a key", weight: 2, do: importKey},
	{name: "rotate a token", weight: 3, do: rotateToken, often: []string{"rotate a token", "revoke a value", "wait"}},
	{name: "replace a leaked value", weight: 1, do: replaceLeaked},
	{name: "renew a token", weight: 3, do: renewToken},
	{name: "invite a machine", weight: 2, do: inviteMachine, often: []string{"enroll a machine", "invite a machine", "rotate a token", "revoke a value", "save a backup", "rotate the CA"}},
	{name: "enroll a machine", weight: 3, do: enrollMachine, often: []string{"enroll a machine", "renew a token", "restore a backup"}},
	{name: "revoke a token", weight: 2, do: revokeToken, atOnce: true},
	{name: "revoke a value", weight: 2, do: revokeValue, atOnce: true},

	{name: "log in", weight: 8, do: logIn, often: []string{"log in", "invalidate a token", "revoke a value", "rotate a token", "refresh"}},
	{name: "refresh", weight: 2, do: refresh, often: []string{"invalidate a token", "wait"}},
	{name: "invalidate a token", weight: 2, do: invalidate, atOnce: true, often: []string{"invalidate an owner's tokens"}},
	{name: "invalidate an owner's tokens", weight: 1, do: invalidateAll, atOnce: true},

	{name: "put the issuer", weight: 1, do: putIssuer},
	{name: "delete the issuer", weight: 1, do: deleteIssuer},
	{name: "change the platform's keys", weight: 2, do: changeKeys},
	{name: "put a trust", weight: 3, do: putTrust},
	{name: "delete a trust", weight: 1, do: deleteTrust, atOnce: true},
	{name: "start a workload", weight: 4, do: startWorkload, often: []string{"log in", "put a trust", "delete a trust", "change the platform's keys"}},

	{name: "change a password", weight: 1, do: changePassword},
	{name: "change a user", weight: 2, do: changeUser},
	{name: "change a mapping", weight: 1, do: changeMapping},
	{name: "sign in", weight: 2, do: signIn, often: []string{"offboard a person", "change a mapping", "call as a person"}},
	{name: "call as a person", weight: 3, do: callAsPerson, often: []string{"open a stream", "log out", "offboard a person", "change a mapping", "sign in", "save a backup", "break all nodes"}},
	{name: "log out", weight: 1, do: logOut, atOnce: true, often: []string{"restore a backup"}},
	{name: "offboard a person", weight: 1, do: changePerson, often: []string{"offboard a person", "sign in"}},

	{name: "save a backup", weight: 2, do: saveBackup},
	{name: "restore a backup", weight: 1, do: restoreBackup},
}

// furnish gives a new cluster two teams and something of each kind, so that the first steps already matter.
func (r *run) furnish() {
	r.operate("settings", "set", "oauth.issuer="+publicURL, "oauth.audiences="+spec.ListedAudience)
	for _, team := range teams {
		r.operate("role", "create", team+"-admin", "--manage", team+"/*", "--may-grant", roles[0], "--may-grant", roles[1])
		r.operate("user", "create", team, "--role", team+"-admin", "--new-password-file", r.file("password", nodetest.Password))
	}
	for _, role := range roles {
		r.createRole(role)
	}
	for i, account := range accounts {
		r.setRoles("", account, roles[i%2:])
		r.createToken("", spec.Name{Account: account, Name: "a"}, spec.TokenOptions{})
	}
	r.createToken("", spec.Name{Account: accounts[0], Name: "b"}, spec.TokenOptions{Expires: slices.Max(r.scale.expires), Renewable: true})
	for i, service := range services {
		r.edit("", service, setRule("a", []spec.Rule{{Accounts: []string{"shop/*"}}, {Accounts: []string{"shop/web"}, Methods: []string{"GET"}, Paths: []string{"/orders/*"}}, {Roles: roles[:1]}}[i]))
		r.edit("", service, setOutage(r.scale.outage[(i+1)%len(r.scale.outage)]))
	}
	r.edit("", services[0], setRule("b", spec.Rule{People: roles[:1]}))
	r.keys = []spec.ID{r.newID()}
	r.putIssuer(publicURL)
	r.putTrust("", spec.Name{Account: accounts[0], Name: "a"}, spec.Trust{Subject: "job:web*"})
	r.putTrust("", spec.Name{Account: accounts[1], Name: "a"}, spec.Trust{Subject: "job:cron", SingleUse: true})
	r.createUser(users[0], roles)
	r.putMapping("a", spec.Mapping{Group: "staff", Roles: roles[:1]})
}

// owner chooses who changes a record: its team or the administrator.
func (r *run) owner(record string) string {
	team, _, _ := strings.Cut(record, "/")
	if team != r.overBudget && r.oneIn(2) {
		return ""
	}
	return team
}

func repeatRevocation(r *run) {
	if r.repeat != nil {
		r.repeat()
	}
}

// trespass lets a team try what only the other one may do.
func trespass(r *run) {
	args := pick(r,
		[]string{"token", "create", "shop/web/b"}, []string{"token", "revoke", "shop/web", "a"},
		[]string{"account", "disable", "shop/web"}, []string{"service", "delete", "shop/orders"},
		[]string{"service", "update", "shop/catalog", "--rule", "b: accounts=billing/*"},
		[]string{"account", "update", "billing/report", "--role", "shop-admin"},
		[]string{"role", "delete", "reader"}, []string{"service", "rotate-roots", "--yes"},
	)
	r.jeton(change{by: "billing", effect: func(*spec.State) bool { return false }}, args...)
}

// flagOf formats a time for the command line.
func flagOf(d time.Duration) string {
	switch {
	case d == 0:
		return "0"
	case d%time.Hour == 0:
		return fmt.Sprint(int64(d/time.Hour), "h")
	case d%time.Minute == 0:
		return fmt.Sprint(int64(d/time.Minute), "m")
	}
	return fmt.Sprint(int64(d/time.Second), "s")
}
