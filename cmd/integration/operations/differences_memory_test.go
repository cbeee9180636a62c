package operations_test

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	system "jeton/internal/system/machine"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

// crowded is a cluster whose state is mostly the tokens of bulk/keys. The test chooses the memory of node0.
type crowded struct {
	*world
	n     *nodetest.Node
	limit atomic.Int64
}

func startCrowded(t *testing.T, nodes int, refuses bool) *crowded {
	c := new(crowded)
	c.limit.Store(gib)
	c.world = start(t, nodes, func(name string, o *node.Options) {
		o.RefuseGrowth, o.Timing.SnapshotThreshold = refuses, 1
		if name == "node0" {
			o.Machine.MeasureMemory = func() system.Memory { return system.Memory{Limit: c.limit.Load(), High: system.Unlimited} }
		}
	})
	c.n = c.Nodes[0]
	story.AccountWithTokens(t, c.n, "bulk/keys", 2000)
	story.Must(t, c.n, http.MethodPut, shopAccount, `{"roles":["a","b"]}`)
	return c
}

// resize changes the limit so that the state takes that percentage of it.
func (c *crowded) resize(percent float64) {
	limit := int64(story.Numbers(c.t, c.n)["jeton_state_size_bytes"] * 100 / percent)
	c.limit.Store(limit)
	c.measures(c.n, "jeton_memory_limit_bytes", float64(limit), float64(limit))
}

func (c *crowded) refuses(method, path, body string, caller nodetest.Option) {
	c.t.Helper()
	wantRefusal(c.t, c.n, method, path, body, caller, "cluster_block_exception", "the memory of node0 is nearly full", "give node0 at least 256mb of memory")
}

// awaitRefusals waits until the running nodes refuse new records, or until they accept them.
func (c *crowded) awaitRefusals(want bool) {
	c.t.Helper()
	full := map[bool]float64{true: 1}[want]
	for _, n := range c.Running() {
		c.measures(n, "jeton_memory_full", full, full)
	}
}

func (c *crowded) admin() nodetest.Option { return story.As("elastic", c.Password) }

func TestANodeWarnsThenRefusesUntilAnAccountIsDeleted(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := startCrowded(t, 3, true)
		other := c.Nodes[1]
		c.measures(c.n, "jeton_memory_low", 0, 0)

		c.resize(50)
		c.prints(other, "status", "is green", "warning: the state is large for the memory of node0", "the namespace [bulk]", "give node0 at least 256mb of memory")
		c.logs(c.n, "installing a snapshot may stall or kill node0")
		c.measures(c.n, "jeton_memory_low", 1, 1)
		c.measures(c.n, "jeton_memory_full", 0, 0)
		story.Must(t, c.n, http.MethodPost, shopTokens+"first", "")
		c.refuses(http.MethodPost, story.BackupPath, `{"passphrase":"a long enough passphrase"}`, c.admin())
		story.SavedBackup(t, c.n)

		c.resize(68)
		c.refuses(http.MethodPost, shopTokens+"second", "", c.admin())
		c.prints(other, "status", "is green", "critical: the state has filled the memory of node0")
		c.says("the console", func() string { return c.overview(other) }, "The state has filled the memory of node0")
		c.logs(c.n, "so node0 refuses new tokens")
		c.measures(c.n, "jeton_memory_full", 1, 1)
		c.measures(other, "jeton_memory_low", 0, 0)

		c.command(c.n, "", "account", "delete", "bulk/keys", "--force")
		story.Must(t, c.n, http.MethodPost, shopTokens+"third", "")
		c.limit.Store(gib)
		c.logs(c.n, "fits this node's memory again")
		c.prints(other, "status -o json", `"attention": []`)
	})
}

func TestEveryNodeJudgesByTheSmallestVoter(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		const refusal, finding = "the memory of node0 is nearly full", "the state has filled the memory of node0"
		c := startCrowded(t, 4, true)
		large := c.Nodes[1]
		c.command(large, "", "node", "demote", "node3")
		allRefuse := func() {
			t.Helper()
			c.awaitRefusals(true)
			for _, n := range c.Running() {
				wantRefusal(t, n, http.MethodPost, shopTokens+"new", "", c.admin(), refusal, "give node0 at least 256mb of memory")
				plan := story.Must(t, n, http.MethodPost, "/_jeton/config/_check", `{"changes":[{"kind":"service","name":"shop/new","body":{}}]}`)
				testkit.WantIn(t, plan.Body, refusal)
				if status := c.command(n, "", "status"); strings.Count(status, finding) != 1 {
					t.Errorf("the status at %s must name the cause once: %s", n.Name, status)
				}
			}
		}

		c.resize(68)
		allRefuse()

		// The small node leads and fails, so the next leader never hears from it.
		c.n.Drop()
		for _, n := range c.Running() {
			c.measures(n, "jeton_failure_tolerance", 0, 0) // from the next leader's overview
		}
		allRefuse()

		c.command(large, "", "node", "remove", "node0")
		c.awaitRefusals(false)
		story.Must(t, large, http.MethodPost, shopTokens+"new", "")
	})
}

func TestOnlyTheKnownLimitOfAVoterStopsOtherNodes(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := startCrowded(t, 3, true)
		large := c.Nodes[1]
		c.resize(68)
		c.awaitRefusals(true)

		small := c.limit.Swap(system.Unlimited)
		c.awaitRefusals(false)
		story.Must(t, large, http.MethodPost, shopTokens+"first", "")

		c.limit.Store(small)
		c.awaitRefusals(true)
		c.command(large, "", "node", "demote", "node0")
		c.measures(large, "jeton_memory_full", 0, 0)
		story.Must(t, large, http.MethodPost, shopTokens+"second", "")
		c.refuses(http.MethodPost, shopTokens+"third", "", c.admin())
	})
}

func TestACrowdedNodeDerivesNoKeyForARestore(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := startCrowded(t, 1, true)
		admin, passphrase := commandtest.OperatorAt(t, c.n), testkit.TempFile(t, "a long enough passphrase")
		restoreOf := func(cluster commandtest.Operator) string {
			backup := testkit.TempFile(t, cluster.Must("backup", "save", "-", "--passphrase-file", passphrase))
			return "backup restore --dry-run --passphrase-file " + passphrase + " " + backup
		}
		own, unrelated := restoreOf(admin), restoreOf(commandtest.NewOperator(t))
		c.resize(50)

		admin.Succeeds(own, "no differences") // the cluster has that CA's key already
		admin.Exits(exit.Failed, unrelated, "the memory of node0 is nearly full", "jeton backup decrypt")
	})
}

func TestAFullNodeRefusesGrowthAndNothingElse(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		const trustPath, rolePath = shopAccount + "/credential/trust/ci", "/_security/role/ops"
		c := startCrowded(t, 1, true)
		trust := func(claims string) string { return `{"issuer":"ci","claims":{"sub":"web"` + claims + `}}` }
		longClaim := func(name string) string { return `,"` + name + `":"` + strings.Repeat("x", 1000) + `"` }
		c.command(c.n, "", "settings", "set", "oauth.issuer=https://jeton.example")
		story.Must(t, c.n, http.MethodPut, "/_jeton/issuer/ci", `{"url":"https://ci.example","jwks":`+string(testissuer.Offline("https://ci.example", "ES256").JWKS())+`}`)
		story.Must(t, c.n, http.MethodPut, trustPath, trust(longClaim("a")))
		story.Must(t, c.n, http.MethodPut, shopService, `{"allow":{"all":{"accounts":["shop/*"]}}}`)
		story.Must(t, c.n, http.MethodPut, rolePath, `{"cluster":["all"]}`)
		story.Must(t, c.n, http.MethodPost, shopTokens+"old", `{"expiration":"30d","renewable":true}`)
		team := story.Holder(t, c.n, "shop", `{"global":{"service_account":{"manage":{"names":["shop/*"],"roles":["a","b"]}}}}`)
		c.resize(68)

		for _, caller := range []nodetest.Option{team, c.admin()} {
			c.refuses(http.MethodPost, shopTokens+"new", "", caller)
			c.refuses(http.MethodPost, shopTokens+"old/_rotate", `{"enroll_within":"1h"}`, caller)
			c.refuses(http.MethodPost, importPath, oneKey, caller)
			c.refuses(http.MethodPost, importPath, strings.Replace(oneKey, "{", `{"dry_run":true,`, 1), caller)
			c.refuses(http.MethodPut, shopAccount+"2", `{"roles":[]}`, caller)
			c.refuses(http.MethodPut, shopAccount, `{"roles":["a","b"],"description":"longer"}`, caller)
			c.refuses(http.MethodPut, trustPath+"2", trust(""), caller)
			c.refuses(http.MethodPut, shopService+"2", `{}`, caller)
			c.refuses(http.MethodPut, shopService, `{"allow":{"all":{"accounts":["shop/*","bank/*"]}}}`, caller)
		}
		c.refuses(http.MethodPut, rolePath+"2", `{}`, c.admin())
		c.refuses(http.MethodPut, rolePath, `{"cluster":["all"],"run_as":["alice"]}`, c.admin())
		c.refuses(http.MethodPut, "/_security/role/shop", `{"global":{"service_account":{"manage":{"names":["shop/*","bank/*"],"roles":["a","b"]}}}}`, c.admin())
		for change, refused := range map[string]bool{`"service","name":"shop/new"`: true, `"role","name":"new"`: true, `"role","name":"ops"`: false} {
			plan := story.Must(t, c.n, http.MethodPost, "/_jeton/config/_check", `{"changes":[{"kind":`+change+`,"body":{}}]}`)
			if strings.Contains(plan.Body, "the memory of node0 is nearly full") != refused {
				t.Errorf("the dry run of %s says %s", change, plan.Body)
			}
		}

		// These edits enlarge their records, but take access away.
		story.Must(t, c.n, http.MethodPut, shopService, `{"allow":{"all":{"accounts":["shop/*"],"methods":["GET"]}}}`, team)
		story.Must(t, c.n, http.MethodPut, shopService, `{"allow":{"all":{"accounts":["shop/*"],"methods":["GET"],"paths":["/orders"]}}}`)
		story.Must(t, c.n, http.MethodPut, trustPath, trust(longClaim("a")+longClaim("b")), team)
		story.Must(t, c.n, http.MethodPut, rolePath, `{"cluster":["monitor","read_security"]}`)
		// This edit gives access, but takes no more room.
		story.Must(t, c.n, http.MethodPut, shopService, `{"allow":{"all":{"accounts":["*/*"]}}}`, team)

		c.resize(80)
		wantRefusal(t, c.n, http.MethodPut, trustPath, trust(longClaim("a")+longClaim("b")+longClaim("c")), team, "to take access away, remove a rule, delete the trust")
		story.Must(t, c.n, http.MethodPut, trustPath, trust(longClaim("a")+longClaim("b")+longClaim("c")))
		story.Must(t, c.n, http.MethodDelete, trustPath, "", team)
		story.Must(t, c.n, http.MethodPost, shopTokens+"old/_rotate", "", team)
		story.Must(t, c.n, http.MethodPut, shopAccount, `{"roles":["a","b"],"enabled":false}`, team)
		story.Must(t, c.n, http.MethodDelete, shopTokens+"old", "", team)
		story.Must(t, c.n, http.MethodPost, story.OAuth, story.PasswordGrant("elastic", c.Password))
		story.Must(t, c.n, http.MethodPut, "/_security/user/shop/_password", `{"password":"another-long-password"}`)
		story.Must(t, c.n, http.MethodPost, "/_jeton/join_token", "")
	})
}

func TestAFullNodeRefusesTheGrowthOfRecordsOutsideTheBudgets(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		const users, privileges, mappings, issuers = "/_security/user/", "/_security/privilege", "/_security/role_mapping/", "/_jeton/issuer/"
		c := startCrowded(t, 1, true)
		note := func(bytes int) string { return `"metadata":{"note":"` + strings.Repeat("x", bytes) + `"}` }
		user := func(fields string, bytes int) string { return `{` + fields + `,` + note(bytes) + `}` }
		privilege := func(name, actions string, bytes int) string {
			return `{"shop":{"` + name + `":{"actions":[` + actions + `],` + note(bytes) + `}}}`
		}
		mapping := func(roles string, bytes int) string {
			return `{"enabled":true,"roles":[` + roles + `],"rules":{"field":{"groups":"ops"}},` + note(bytes) + `}`
		}
		issuer := func(i *testissuer.Issuer) string { return `{"url":"` + i.URL + `","jwks":` + string(i.JWKS()) + `}` }
		ci := testissuer.Offline("https://ci.example", "ES256")
		put := func(path, body string) {
			t.Helper()
			story.Must(t, c.n, http.MethodPut, path, body)
		}
		c.command(c.n, "", "settings", "set", "oauth.issuer=https://jeton.example")
		put(users+"large", user(`"password":"a-long-password","roles":["a","b"]`, 10_000))
		put(privileges, privilege("read", `"data:read","data:list"`, 0))
		put(mappings+"ops", mapping(`"a","b"`, 0))
		put(issuers+"ci", issuer(ci))
		ci.Rotate()
		put("/_security/role/ops", `{}`)
		c.resize(80)

		for _, growth := range [][2]string{
			{users + "new", user(`"password":"a-long-password","roles":[]`, 400_000)},
			{users + "large", user(`"roles":["a","b"]`, 11_000)},
			{users + "large", user(`"password":"another-long-password","roles":["a","b"]`, 11_000)},
			{privileges, privilege("write", `"data:write"`, 0)},
			{privileges, privilege("read", `"data:read","data:list"`, 1000)},
			{mappings + "new", mapping(`"a"`, 0)},
			{mappings + "ops", mapping(`"a","b","c"`, 0)},
			{issuers + "new", issuer(testissuer.Offline("https://other.example", "ES256"))},
			{issuers + "ci", issuer(ci)},
		} {
			c.refuses(http.MethodPut, growth[0], growth[1], c.admin())
		}
		for _, change := range []string{
			`"role_mapping","name":"new","body":` + mapping(`"a"`, 0),
			`"role","name":"ops","body":{"cluster":["monitor"]}`,
		} {
			plan := story.Must(t, c.n, http.MethodPost, "/_jeton/config/_check", `{"changes":[{"kind":`+change+`}]}`)
			testkit.WantIn(t, plan.Body, "the memory of node0 is nearly full")
		}

		put(users+"small", user(`"password":"a-long-password","roles":["superuser"]`, 100))
		rescuer := story.As("small", "a-long-password")
		story.Must(t, c.n, http.MethodPut, users+"large", user(`"password":"another-long-password","roles":["a","b"]`, 10_000), rescuer)
		// These edits enlarge their records, but take access away.
		put(users+"large", user(`"roles":["a"]`, 11_000))
		put(users+"large", user(`"roles":["a"],"enabled":false`, 12_000))
		put(privileges, privilege("read", `"data:read"`, 1000))
		put(mappings+"ops", mapping(`"a"`, 1000))
		put(issuers+"ci", issuer(testissuer.Offline(ci.URL, "RS256")))
	})
}

func TestAFullNodeCountsNewCallersTogether(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := startCrowded(t, 1, true)
		story.Must(t, c.n, http.MethodPut, "/_jeton/service/shop/api", `{"allow":{"all":{"accounts":["shop/*"]}}}`)
		caller := nodetest.Bearer(story.BearerOf(t, story.Must(t, c.n, http.MethodPost, shopTokens+"host", "")))
		callers := func() string {
			story.Must(t, c.n, http.MethodGet, "/_jeton/check/shop/api/", "", caller)
			return story.Must(t, c.n, http.MethodGet, "/_jeton/service/shop/api/_callers", "").Body
		}

		c.resize(68)
		if report := callers(); strings.Contains(report, "shop/web") || !strings.Contains(report, `"account":"*"`) {
			t.Errorf("the callers are %s", report)
		}
		c.resize(50)
		testkit.WantIn(t, callers(), "shop/web")
	})
}

func TestANodeRefusesNothingIfItIsEmbeddedOrDoesNotKnowItsLimit(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		embedded := startCrowded(t, 1, false)
		embedded.resize(90)
		embedded.prints(embedded.n, "status", "warning: the state is large for the memory of node0")
		story.Must(t, embedded.n, http.MethodPost, shopTokens+"new", "")
	})
	testkit.Virtual(t, func(t *testing.T) {
		c := startCrowded(t, 1, true)
		c.resize(90)
		c.limit.Store(system.Unlimited)
		c.measures(c.n, "jeton_memory_low", 0, 0)
		story.Must(t, c.n, http.MethodPost, shopTokens+"new", "")
		if limit, exists := story.Numbers(t, c.n)["jeton_memory_limit_bytes"]; exists {
			t.Errorf("the unknown limit is reported as %v", limit)
		}
	})
}

func TestAStartWarnsBeforeItLoadsASnapshotThatMayNotFit(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := startCrowded(t, 1, true)
		for _, start := range []struct {
			limit   int64
			warning string
		}{
			{2 * mib, "judging by the snapshot that this node is about to load, the cluster's state takes"},
			{mib / 2, "this node may hang or be killed while it loads its snapshot"},
		} {
			c.n.Stop()
			c.limit.Store(start.limit)
			c.n.Restart()
			c.logs(c.n, start.warning)
		}
	})
}

func TestAStartCountsTheLogAfterItsSnapshot(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		var limit atomic.Int64
		limit.Store(gib)
		w := start(t, 1, func(_ string, o *node.Options) {
			o.Machine.MeasureMemory = func() system.Memory { return system.Memory{Limit: limit.Load(), High: system.Unlimited} }
		})
		n := w.Nodes[0]
		story.Must(t, n, http.MethodPut, "/_security/role/large", story.RoleOfSize(900_000)) // too little for a snapshot
		n.Stop()
		limit.Store(mib)
		n.Restart()
		w.logs(n, "this node may hang or be killed while it loads its snapshot and log")
	})
}

func TestTheWarningSaysIfNoNamespaceIsToBlame(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := startCrowded(t, 1, true)
		story.Must(t, c.n, http.MethodPut, "/_security/role/large", story.RoleOfSize(900_000))
		c.resize(50)
		c.prints(c.n, "status", "the largest part is outside the budgets (1.7mb): built-in accounts, users, roles and SSO users")
	})
}
