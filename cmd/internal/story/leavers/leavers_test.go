package leavers

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"jeton/fsm"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

func TestTheSuggestedCommandsEndAnnsAccess(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 1)
		n, asAnn := c.Nodes[0], story.As("ann", password)
		admin, ann, bob := terminalOf(n, "elastic", c.Password), addUser(t, n, "ann", "superuser"), addUser(t, n, "bob", "superuser")
		issuer := testissuer.Offline("https://ci.example", "ES256")
		admin.run(t, "jeton settings set oauth.issuer=https://jeton.example")
		story.Must(t, n, http.MethodPut, "/_jeton/issuer/ci", fmt.Sprintf(`{"url":"https://ci.example","jwks":%s}`, issuer.JWKS()))
		admin.run(t, "jeton account create shop/web")
		admin.run(t, "jeton account create bank/api")

		bob.run(t, "jeton token create shop/web rotated")
		ann.run(t, "jeton token create shop/web replaced")
		addUser(t, n, "backdoor", "superuser", asAnn)
		story.Must(t, n, http.MethodPut, "/_security/service/shop/web/credential/trust/laptop", `{"issuer":"ci","claims":{"sub":"ann"}}`, asAnn, story.RunningAs("bob"))
		annKnows := map[string]nodetest.Option{
			"a token that she created":         ann.secret(t, "jeton token create bank/api created"),
			"a token that she rotated":         ann.secret(t, "jeton token rotate shop/web rotated"),
			"an old value in its grace period": ann.secret(t, "jeton token create shop/web grace"),
			"a token that she created as Bob": nodetest.Bearer(story.BearerOf(t,
				story.Must(t, n, http.MethodPost, "/_security/service/shop/web/credential/token/as-bob", "", asAnn, story.RunningAs("bob")))),
			"a user's password": story.As("backdoor", password),
			"a JWT":             nodetest.Bearer(issuer.Sign(issuer.GitHub("https://jeton.example").With("sub", "ann"))),
		}
		bobKnows := []nodetest.Option{bob.secret(t, "jeton token rotate shop/web grace"), bob.secret(t, "jeton token rotate shop/web replaced --grace 0")}
		ann.run(t, "jeton node join-token")
		bob.run(t, "jeton user create backdoor --replace --role superuser") // a change does not make the user Bob's

		wantIn(t, admin.run(t, "jeton token list shop/web").stdout, "GIVEN TO", "bob (previous secret: ann)", "ann (previous secret: bob)")
		wantIn(t, admin.run(t, "jeton token list -o csv").stdout, "imported_key_last_used,created_by,given_to,previous_secret_given_to\n", ",bob,ann,bob\n")
		wantNotIn(t, admin.run(t, "jeton token list --created-by bob").stdout, "as-bob", "created")
		wantNotIn(t, admin.run(t, "jeton token list shop/web --created-by ann").stdout, "bank/api", "replaced")
		wantIn(t, admin.exits(t, 1, "jeton token list --created-by anne -o json").stderr, "did you mean ann?")

		disabled := admin.run(t, "jeton user disable ann")
		if disabled.stdout != "ann was disabled\n" {
			t.Errorf("scripts read %q", disabled.stdout)
		}
		wantIn(t, disabled.stderr, "only its previous secret", "join token", "This list cannot know", "jeton audit")
		wantIn(t, disabled.stderr, "any rotation ends it at once", "--output-file FILE")
		wantNotIn(t, disabled.stderr, "shop/web/replaced", "incomplete")
		if deleted := admin.run(t, "jeton user delete ann -o json"); deleted.stderr != disabled.stderr {
			t.Errorf("after the deletion:\n%s\nafter the disabling:\n%s", deleted.stderr, disabled.stderr)
		}

		testkit.Case(t, "a team sees only its own accounts, and is told so", func(t *testing.T) {
			admin.run(t, "jeton role create shop --manage shop/*")
			left := addUser(t, n, "carol", "shop").run(t, "jeton user left-behind ann")
			wantIn(t, left.stdout, "shop/web/rotated", "trust shop/web/laptop")
			wantNotIn(t, left.stdout, "bank/api", "backdoor", "join token")
			wantIn(t, left.stderr, "only the accounts that are delegated to you", "you may not list users")
		})
		testkit.Case(t, "a backup has the list", func(t *testing.T) {
			other := nodetest.Start(t, 1).Nodes[0]
			story.Must(t, other, http.MethodPost, "/_jeton/backup/_restore", story.SavedBackup(t, n), nodetest.Header("Content-Type", "application/octet-stream"))
			wantIn(t, terminalOf(other, "bob", password).run(t, "jeton user left-behind ann").stdout, "as-bob", "rotated", "grace", "laptop", "backdoor")
		})

		wantAll := func(status int) {
			t.Helper()
			for what, credential := range annKnows {
				story.WantStatus(t, status, n.Do(http.MethodGet, "/_security/_authenticate", "", credential), what)
			}
		}
		wantAll(http.StatusOK)
		admin.stdin = "a-password-that-ann-lacks\n"
		for line := range strings.Lines(admin.run(t, "jeton user left-behind ann").stdout) {
			if strings.HasPrefix(line, "    jeton ") {
				admin.run(t, line)
			}
		}
		wantAll(http.StatusUnauthorized)
		for _, credential := range bobKnows {
			story.Must(t, n, http.MethodGet, "/_security/_authenticate", "", credential)
		}
		wantNotIn(t, admin.run(t, "jeton user left-behind ann").stdout, "service token", "trust shop")
		wantIn(t, admin.run(t, "jeton user left-behind carol").stdout, "found no credential", "This list cannot know")
	})
}

func TestTheListSaysWhatWasNotRecordedBeforeAnUpgrade(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		level := fsm.PeopleLevel - 1
		c := nodetest.StartWith(t, 1, nodetest.Options{Tune: func(_ string, o *node.Options) { o.Level = level }})
		n := c.Nodes[0]
		admin, ann := terminalOf(n, "elastic", c.Password), addUser(t, n, "ann", "superuser")
		admin.run(t, "jeton account create shop/web")
		admin.run(t, "jeton token create shop/web old")
		ann.run(t, "jeton token rotate shop/web old --grace 0")

		level = fsm.PeopleLevel
		n.Stop()
		n.RestartAtSameAddress()
		c.Eventually("the cluster's level rises", func() error {
			if got := n.Do(http.MethodGet, "/_jeton/nodes", "").JSON(t)["level"]; got != float64(level) {
				return fmt.Errorf("it is %v", got)
			}
			return nil
		})
		wantIn(t, admin.run(t, "jeton token list").stdout, "elastic?")
		wantIn(t, admin.run(t, "jeton user disable ann").stderr, "who rotates a token", "who creates a user")

		admin.run(t, "jeton token rotate shop/web old")
		wantIn(t, admin.run(t, "jeton token list --created-by ann").stderr, "who rotates a token") // she knows the old value
		admin.run(t, "jeton token rotate shop/web old")
		wantNotIn(t, admin.run(t, "jeton token list --created-by ann").stderr, "who rotates a token")
	})
}

func TestDisablingSucceedsAtANodeThatCannotList(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		old := testkit.Serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			if !strings.HasPrefix(r.URL.Path, "/_security/user/ann") {
				w.WriteHeader(http.StatusBadRequest)
				_, _ = fmt.Fprintf(w, `{"error":"no handler found for uri [%s] and method [GET]"}`, r.URL.Path)
				return
			}
			_, _ = fmt.Fprint(w, "{}")
		}))
		admin := terminal{environ: []string{"JETON_URL=" + old.URL, "JETON_USER=elastic", "JETON_PASSWORD=" + password}}
		disabled := admin.run(t, "jeton user disable ann")
		wantIn(t, disabled.stdout, "ann was disabled")
		wantIn(t, disabled.stderr, "upgrade the nodes", "jeton user left-behind local:ann")
		wantIn(t, admin.exits(t, 1, "jeton user left-behind ann").stderr, "upgrade the nodes")
	})
}
