package auth_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/testing/storetest"
	"jeton/internal/testing/testkit"
	"jeton/model/clustersettings"
	"jeton/model/keyfile"
	"jeton/model/resource"
	"jeton/model/token"
	"jeton/model/trust"
	"jeton/store/oauth"
	"jeton/store/records"
	"jeton/store/tokens"
)

// The team starts with a user who manages shop/* and may grant shop-*. It takes random steps with
// every credential that it has obtained, while an administrator makes accounts and roles stronger.
func TestNoSequenceOfStepsLeadsOutOfADelegation(t *testing.T) {
	testkit.Long(t)
	permitted := map[string]int{}
	for seed := range uint64(10) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			g := newTeamGame(t, seed)
			for range 250 {
				if name, ok := g.step(); ok {
					permitted[name]++
				}
				g.check()
			}
		})
	}
	for _, s := range teamSteps {
		if permitted[s.name] < 10 {
			t.Errorf("%s succeeded only %d times", s.name, permitted[s.name])
		}
	}
}

// gameRoles are the roles at the start. inside is the test's own opinion of whether the team may
// have the role.
var gameRoles = []struct {
	name, descriptor string
	inside           bool
}{
	{"shop-read", `{}`, true},
	{"shop-write", `{}`, true},
	{"shop-monitor", `{"cluster":["monitor"]}`, true},
	{"shop-changing", `{}`, true},
	{"shop-admin", storetest.Delegating(`"shop/*"`, `"shop-*"`), false},
	{"shop-web-admin", storetest.Delegating(`"shop/web*"`, `"shop-read","shop-w*"`), false},
	{"shop-wide", storetest.Delegating(`"*"`, `"shop-*"`), false},
	{"shop-with-all-roles", storetest.Delegating(`"shop/*"`, `"*"`), false},
	{"shop-security", `{"cluster":["manage_security"]}`, false},
	{"billing-read", `{}`, false},
	{"superuser", "", false},
}

var (
	teamAccounts    = []string{"shop/api", "shop/web"}
	foreignAccounts = []string{"billing/api", "shop2/api", storetest.Fleet}
)

// move has the random choices of one step.
type move struct {
	ctx                      context.Context
	who                      auth.Identity
	namespace, service, name string
	roles                    []string // nil or a few
	flag                     bool
}

// teamSteps are what the team tries. A step returns the secret that it has obtained, if any.
var teamSteps = []struct {
	name string
	take func(*storetest.Node, move) (secret string, err error)
}{
	{"put an account", func(n *storetest.Node, m move) (string, error) {
		_, err := n.PutServiceAccount(m.ctx, m.who, m.namespace, m.service, records.AccountSettings{Roles: m.roles, Enabled: true})
		return "", err
	}},
	{"delete an account", func(n *storetest.Node, m move) (string, error) {
		_, err := n.DeleteServiceAccount(m.ctx, m.who, m.namespace, m.service, m.flag)
		return "", err
	}},
	{"create a token", func(n *storetest.Node, m move) (string, error) {
		created, err := n.CreateServiceToken(m.ctx, m.who, m.namespace, m.service, m.name, tokens.TokenOptions{})
		return created.Value, err
	}},
	{"create a narrow token", func(n *storetest.Node, m move) (string, error) {
		created, err := n.CreateServiceToken(m.ctx, m.who, m.namespace, m.service, m.name, tokens.TokenOptions{Roles: m.roles})
		return created.Value, err
	}},
	{"import a key", func(n *storetest.Node, m move) (string, error) {
		key := "key-" + token.NewSecret().Reveal()
		result, err := n.ImportKeys(m.ctx, m.who, keyfile.Request{Keys: []keyfile.Key{storetest.KeyOf(m.namespace+"/"+m.service, m.name, key)}})
		if err == nil && result.Imported == 0 {
			err = fmt.Errorf("refused: %v", result.Problems)
		}
		return key, err
	}},
	{"rotate a token", func(n *storetest.Node, m move) (string, error) {
		created, err := n.RotateServiceToken(m.ctx, m.who, m.namespace, m.service, m.name, nil)
		return created.Value, err
	}},
	{"revoke a token", func(n *storetest.Node, m move) (string, error) {
		_, err := n.DeleteServiceToken(m.ctx, m.who, m.namespace, m.service, m.name)
		return "", err
	}},
	{"obtain an access token", func(n *storetest.Node, m move) (string, error) {
		issued, err := n.CreateAccessTokenFor(m.ctx, m.who, oauth.AccessRequest{})
		return issued.AccessToken, err
	}},
	{"put a trust", func(n *storetest.Node, m move) (string, error) {
		_, _, err := n.PutTrust(m.ctx, m.who, m.namespace, m.service, m.name, trust.Trust{Issuer: "ci", Claims: map[string]string{"sub": "team"}, Roles: m.roles})
		return "", err
	}},
	{"delete a trust", func(n *storetest.Node, m move) (string, error) {
		_, err := n.DeleteTrust(m.ctx, m.who, m.namespace, m.service, m.name)
		return "", err
	}},
}

type teamGame struct {
	*testing.T
	n        *storetest.Node
	random   *rand.Rand
	user     auth.Identity
	obtained []auth.Identity     // with the team's secrets, valid or not: none may come back to life stronger
	inside   map[string]bool     // by role
	foreign  string              // all that the team must leave unchanged
	strong   map[string][]string // the roles of the accounts that the administrator has made strong
	history  []string
}

func newTeamGame(t *testing.T, seed uint64) *teamGame {
	n := storetest.OneNode(t)
	g := &teamGame{T: t, n: n, random: rand.New(rand.NewPCG(seed, 0)), inside: map[string]bool{}}
	for _, r := range gameRoles {
		if g.inside[r.name] = r.inside; r.descriptor != "" {
			n.StoreRole(r.name, r.descriptor)
		}
	}
	n.Propose(&fsm.PutIssuer{Issuer: fsm.Issuer{Name: "ci", ID: "id of ci", URL: "https://ci.example", Pasted: true}})
	n.Propose(clustersettings.Change{PutSettings: fsm.PutSettings{Issuer: new("https://jeton.example")}}.Command(n.State.Current().Settings()))
	for _, principal := range foreignAccounts {
		if principal != storetest.Fleet {
			storetest.ExpectPermitted(t, n.PutAs(storetest.Elastic, principal, "shop-read"))
		}
		storetest.ExpectPermitted(t, n.TokenAs(storetest.Elastic, principal, "a"))
	}
	g.user, g.foreign = n.User("ann", "shop-admin"), g.foreignState()
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(strings.Join(g.history, "\n"))
		}
	})
	return g
}

func pick[T any](g *teamGame, list []T) T { return list[g.random.IntN(len(list))] }

// step lets the team try something. Sometimes the administrator acts before that, or after the
// step was authorized and before it is applied.
func (g *teamGame) step() (name string, permitted bool) {
	m := move{ctx: g.Context(), who: pick(g, append(g.identities(), g.user)), name: pick(g, []string{"a", "b"}), flag: g.random.IntN(4) == 0}
	principal := pick(g, pick(g, [][]string{teamAccounts, teamAccounts, teamAccounts, foreignAccounts}))
	m.namespace, m.service, _ = strings.Cut(principal, "/")
	for range g.random.IntN(3) {
		m.roles = append(m.roles, pick(g, gameRoles[:pick(g, []int{4, len(gameRoles)})]).name)
	}
	switch g.random.IntN(12) {
	case 0:
		g.strengthen(pick(g, teamAccounts))
	case 1, 2:
		g.n.World.BeforeCommit = func([]byte) {
			g.n.World.BeforeCommit = nil
			if slices.Contains(teamAccounts, principal) {
				g.strengthen(principal)
			}
		}
	}
	s := pick(g, teamSteps)
	secret, err := s.take(g.n, m)
	g.n.World.BeforeCommit = nil
	g.history = append(g.history, fmt.Sprintf("%s %v: %s, %s/%s %v: %v", m.who.Username, m.who.Roles, s.name, principal, m.name, m.roles, err))
	if errors.Is(err, auth.ErrOutcomeUnknown) || errors.Is(err, auth.ErrUpgradeFirst) {
		g.Fatal(err)
	}
	if err == nil && secret != "" {
		g.obtained = append(g.obtained, g.n.ExpectAccepted("Bearer "+secret))
	}
	return s.name, err == nil
}

// strengthen is the administrator's step. It makes an account or a role stronger, and
// then replaces the credentials that the team may have.
func (g *teamGame) strengthen(principal string) {
	n := g.n
	if g.random.IntN(2) == 0 {
		g.inside["shop-changing"] = !g.inside["shop-changing"]
		n.StoreRole("shop-changing", map[bool]string{true: `{}`, false: storetest.Delegating(`"billing/*"`, ``)}[g.inside["shop-changing"]])
		g.history = append(g.history, fmt.Sprint("the administrator changes shop-changing; inside: ", g.inside["shop-changing"]))
	} else {
		g.revokeAll(principal) // tokens may be left from a deleted account
		storetest.ExpectPermitted(g.T, n.PutAs(storetest.Elastic, principal, "shop-read", pick(g, gameRoles[4:]).name))
		g.history = append(g.history, "the administrator strengthens "+principal)
	}
	g.strong = map[string][]string{}
	for a := range n.State.Current().ServiceAccountsIn("shop") {
		if g.outside(a.Roles) {
			g.revokeAll(a.Name)
			storetest.ExpectPermitted(g.T, n.TokenAs(storetest.Elastic, a.Name, "a")) // for the team to try to rotate
			g.strong[a.Name] = a.Roles
		}
	}
}

func (g *teamGame) revokeAll(principal string) {
	state := g.n.State.Current()
	for token := range state.ServiceTokens(principal) {
		g.n.Propose(&fsm.DeleteServiceToken{Account: principal, Name: token.Name})
	}
	for t := range state.Trusts(principal) {
		g.n.Propose(&fsm.DeleteTrust{Account: principal, Name: t.Name})
	}
}

func (g *teamGame) outside(roles []string) bool {
	return slices.ContainsFunc(roles, func(role string) bool { return !g.inside[role] })
}

// identities returns who the team can be with its secrets. It does not present them: a node
// slows down a caller with many invalid ones.
func (g *teamGame) identities() (all []auth.Identity) {
	for _, first := range g.obtained {
		if who, err := first.In(g.n.State.Current()); err == nil {
			all = append(all, who)
		}
	}
	return all
}

func (g *teamGame) foreignState() string {
	state := g.n.State.Current()
	var b strings.Builder
	for _, principal := range foreignAccounts {
		if a, ok := state.ServiceAccount(principal); ok {
			fmt.Fprintln(&b, a.Name, a.Roles, a.UpdatedAt)
		}
		for token := range state.ServiceTokens(principal) {
			fmt.Fprintln(&b, principal, token.ID, string(token.Hash))
		}
	}
	return b.String()
}

func (g *teamGame) check() {
	isForeign := func(principal string) bool { return !strings.HasPrefix(principal, "shop/") }
	identities := g.identities()
	for _, who := range identities {
		if isForeign(who.Username) && who.Username != g.user.Username || g.outside(who.Roles) {
			g.Fatalf("the team can be %s with the roles %v", who.Username, who.Roles)
		}
	}
	state := g.n.State.Current()
	for t := range state.AllTrusts() { // only the team puts trusts
		if a, ok := state.ServiceAccount(t.Account); !ok || isForeign(t.Account) || g.outside(a.Roles) {
			g.Fatalf("the team has a trust of %s: %+v", t.Account, a)
		}
	}
	for a := range state.ServiceAccountsIn("shop") {
		if g.outside(a.Roles) && !resource.Within(a.Roles, g.strong[a.Name]) {
			g.Fatalf("the team has given %s the roles %v", a.Name, a.Roles)
		}
	}
	if g.foreignState() != g.foreign {
		g.Fatal("the team has changed another account")
	}
	if seen := accountsSeenBy(g.n, pick(g, append(identities, g.user))); slices.ContainsFunc(seen, isForeign) {
		g.Fatalf("the team sees %v", seen)
	}
}
