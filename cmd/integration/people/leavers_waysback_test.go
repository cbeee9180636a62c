package people_test

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/signintest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

const audience = "https://jeton.example"

func keysOf(t *testing.T, issuers ...*testissuer.Issuer) string {
	t.Helper()
	var all []string
	for _, i := range issuers {
		var set struct{ Keys []json.RawMessage }
		if err := json.Unmarshal(i.JWKS(), &set); err != nil {
			t.Fatal(err)
		}
		all = append(all, string(set.Keys[0]))
	}
	return testkit.TempFile(t, `{"keys":[`+strings.Join(all, ",")+`]}`)
}

func jwtOf(i *testissuer.Issuer, issuer, subject string) nodetest.Option {
	return nodetest.Bearer(i.Sign(i.GitHub(audience).With("iss", issuer).With("sub", subject)))
}

func TestNoWayBackInSurvivesTheRemedies(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		provider := signintest.NewProvider(t)
		c := nodetest.StartWith(t, 1, nodetest.Options{Settings: provider.Settings})
		n, asAnn := c.Nodes[0], story.As("ann", password)
		admin, ann, bob := commandtest.Admin(t, n.URL()), addUser(t, n, "ann", "superuser"), addUser(t, n, "bob", "superuser")
		signIn := func(name string) nodetest.Option {
			return nodetest.Bearer(provider.Token(t, n, testissuer.Claims{"sub": name, "email": name + "@example.com", "email_verified": true, "groups": []string{name}}))
		}
		tokenBy := func(by nodetest.Option, account, name string) nodetest.Option {
			return nodetest.Bearer(story.BearerOf(t, story.Must(t, n, http.MethodPost, "/_security/service/"+account+"/credential/token/"+name, "", by)))
		}
		admin.Succeeds("jeton settings set oauth.issuer=" + audience)
		for _, account := range []string{"ops/deploy", "ops/robot", "ops/far", "shop/web"} {
			admin.Succeeds("jeton account create " + account + " --role superuser")
		}
		ways := map[string]nodetest.Option{}

		// Bob touches each record after Ann, so its last writer says nothing about her.
		ann.Succeeds("jeton role-mapping create written --group written --role superuser")
		admin.Succeeds("jeton role-mapping create changed --group nobody --role superuser")
		ann.Succeeds("jeton role-mapping update changed --group changed")
		story.Must(t, n, http.MethodPut, "/_security/role_mapping/as-bob", `{"enabled":true,"roles":["superuser"],"rules":{"field":{"groups":"as-bob"}}}`, asAnn, story.RunningAs("bob"))
		for _, mapping := range []string{"written", "changed", "as-bob"} {
			bob.Succeeds("jeton role-mapping update " + mapping + " --role superuser,viewer")
			ways["the mapping "+mapping] = signIn(mapping)
		}
		admin.Succeeds("jeton role-mapping create staff --group staff --role superuser")
		ann.Succeeds("jeton role-mapping update staff --role superuser") // changes nothing

		ci, annsKey := testissuer.Offline("https://ci.example", "ES256"), testissuer.Offline("https://ci.example", "RS256")
		admin.Succeeds("jeton issuer create ci --issuer-url " + ci.URL + " --jwks-file " + keysOf(t, ci))
		admin.Succeeds("jeton trust create ops/deploy/main --issuer ci --claim sub=main")
		ann.Succeeds("jeton issuer update ci --jwks-file " + keysOf(t, ci, annsKey))
		bob.Succeeds("jeton issuer update ci --audience " + audience)
		ways["a key of an issuer"] = jwtOf(annsKey, ci.URL, "main")
		ways["a token created with that key"] = tokenBy(ways["a key of an issuer"], "shop/web", "by-key")

		cloud, annsServer := testissuer.New(t), testissuer.New(t)
		cloudCA := testkit.TempFile(t, cloud.CA())
		admin.Succeeds("jeton issuer create cloud --allow-private-addresses --issuer-url " + cloud.URL + " --ca-file " + cloudCA)
		admin.Succeeds("jeton trust create ops/deploy/cloud --issuer cloud --claim sub=main")
		ann.Succeeds("jeton issuer update cloud --jwks-url " + annsServer.JWKSURL() + " --ca-file " + testkit.TempFile(t, annsServer.CA()))
		ways["a jwks_url"] = jwtOf(annsServer, cloud.URL, "main")

		ann.Succeeds("jeton trust create shop/web/laptop --issuer ci --claim sub=ann")
		bob.Succeeds("jeton trust update shop/web/laptop --role superuser")
		ways["a trust that Bob changed later"] = jwtOf(ci, ci.URL, "ann")

		addUser(t, n, "reset", "superuser")
		addUser(t, n, "replaced", "superuser")
		story.Must(t, n, http.MethodPost, "/_security/user/reset/_password", `{"password":"anns-choice"}`, asAnn)
		story.Must(t, n, http.MethodPost, "/_security/user/reset/_password", `{"password":"anns-second"}`, story.As("reset", "anns-choice"))
		addUser(t, n, "replaced", "superuser", asAnn)
		ann.Succeeds("jeton user create bob --replace --role superuser,viewer") // she does not learn his password
		ways["a password that she set"], ways["a user that she replaced"] = story.As("reset", "anns-second"), story.As("replaced", password)

		// A chain, which ends in a cycle.
		addUser(t, n, "first", "superuser", asAnn).Succeeds("jeton node join-token")
		robot := tokenBy(story.As("first", password), "ops/robot", "second")
		addUser(t, n, "third", "superuser", robot).Succeeds("jeton role-mapping create fourth --group fourth --role superuser")
		ways["the chain's token"], ways["the chain's user"], ways["the chain's mapping"] = robot, story.As("third", password), signIn("fourth")
		ways["the cycle"] = tokenBy(story.As("third", password), "ops/robot", "again")

		// A token that she no longer knows has created another one.
		ways["a token of a rotated token"] = tokenBy(secret(ann, "jeton token create ops/far/once"), "ops/far", "twice")
		colleagues := []nodetest.Option{secret(bob, "jeton token rotate ops/far/once --grace 0"), story.As("bob", password), signIn("staff"), jwtOf(ci, ci.URL, "main")}

		ann.Succeeds("jeton account create shop/hers")
		admin.Succeeds("jeton service create shop/orders --rule web:accounts=shop/web")
		ann.Succeeds("jeton service update shop/orders --public /admin")

		list := admin.Succeeds("jeton user disable ann").Stderr
		testkit.WantIn(t, list, "role mapping written", "role mapping changed", "role mapping as-bob", "issuer ci", "issuer cloud", "trust shop/web/laptop",
			"user reset", "user replaced", "account shop/hers", "service shop/orders", "review: jeton role-mapping show written",
			"shop/web/by-key (through issuer ci", "ops/robot/second (through user first", "user third (through service token ops/robot/second",
			"role mapping fourth (through user third", "jeton user disable first --local", "jeton audit --only changes --account ann")
		wantNotIn(t, list, "staff", "user bob", "service token ops/far/once\n")

		testkit.Case(t, "a team sees no record of others, not even as a link", func(t *testing.T) {
			admin.Succeeds("jeton role create shop --manage shop/*")
			left := addUser(t, n, "carol", "shop").Succeeds("jeton user left-behind ann -o json").Stdout
			testkit.WantIn(t, left, "shop/web/laptop", "shop/orders", "shop/hers")
			wantNotIn(t, left, "ops/", "first", "third", "written", "reset", "by-key")
		})
		testkit.Case(t, "a backup has the same list", func(t *testing.T) {
			other := nodetest.Start(t, 1).Nodes[0]
			story.Must(t, other, http.MethodPost, "/_jeton/backup/_restore", story.SavedBackup(t, n), nodetest.Header("Content-Type", "application/octet-stream"))
			testkit.WantIn(t, commandtest.Admin(t, other.URL()).As("bob", password).Succeeds("jeton user left-behind ann").Stdout,
				"role mapping changed", "issuer ci", "trust shop/web/laptop", "user reset", "service shop/orders")
		})

		wantAll := func(status int) {
			t.Helper()
			for what, credential := range ways {
				story.WantStatus(t, status, n.Do(http.MethodGet, "/_security/user", "", credential), what)
			}
		}
		wantAll(http.StatusOK)
		admin.Stdin = "a-password-that-ann-lacks\n"
		platforms := strings.NewReplacer("--jwks-file FILE", "--jwks-file "+keysOf(t, ci), "--issuer-url URL", "--issuer-url "+cloud.URL, "--ca-file=", "--ca-file="+cloudCA)
		for line := range strings.Lines(list) {
			if command := strings.Replace(line, "review: ", "", 1); strings.HasPrefix(command, "    jeton ") {
				if filled := platforms.Replace(command); filled != command {
					admin.Exits(1, command) // a placeholder that is pasted as it is must break nothing
					command = filled
				}
				admin.Succeeds(command)
			}
		}
		wantAll(http.StatusUnauthorized)
		for _, credential := range append(colleagues, jwtOf(cloud, cloud.URL, "main")) {
			story.Must(t, n, http.MethodGet, "/_security/user", "", credential)
		}
		testkit.WantIn(t, admin.Succeeds("jeton role-mapping show written").Stdout, "superuser") // nothing is lost
	})
}

func TestTheListSaysWhereItsTrailEnds(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 1)
		n := c.Nodes[0]
		admin, ann := commandtest.Admin(t, n.URL()), addUser(t, n, "ann", "superuser")
		admin.Succeeds("jeton account create shop/web")
		addUser(t, n, "erased", "superuser", story.As("ann", password)).Succeeds("jeton token create shop/web/orphan")
		ann.Succeeds("jeton user delete erased")
		story.Must(t, n, http.MethodPost, "/_jeton/backup/_restore", story.SavedBackup(t, n), story.As("ann", password), nodetest.Header("Content-Type", "application/octet-stream"))

		left := admin.Succeeds("jeton user left-behind ann")
		testkit.WantIn(t, left.Stdout, "left records behind: erased", "changes to roles", "backups")
		testkit.WantIn(t, left.Stderr, "ann made the last restore")
		testkit.WantIn(t, admin.Succeeds("jeton user left-behind erased").Stdout, "shop/web/orphan")

		admin.Succeeds("jeton role create bank --manage bank/*")
		team := addUser(t, n, "carol", "bank").Succeeds("jeton user left-behind local:ann")
		wantNotIn(t, team.Stdout+team.Stderr, "erased", "last restore")
	})
}

// A reduction must fit into a budget that is used up, so it cannot add a name to the record.
func TestATeamThatOnlyRemovesARuleIsNotAWriter(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 1)
		n := c.Nodes[0]
		admin := commandtest.Admin(t, n.URL())
		admin.Succeeds("jeton role create shop --manage shop/*")
		admin.Succeeds("jeton service create shop/orders --rule a:accounts=shop/a --rule b:accounts=shop/b")
		carol := addUser(t, n, "carol", "shop")
		carol.Succeeds("jeton service update shop/orders --remove-rule a")
		wantNotIn(t, admin.Succeeds("jeton user left-behind carol").Stdout, "shop/orders")
		carol.Succeeds("jeton service update shop/orders --rule c:accounts=shop/c")
		testkit.WantIn(t, admin.Succeeds("jeton user left-behind carol").Stdout, "shop/orders")
	})
}
