package people_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestTheSuggestedCommandsEndAnnsAccess(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 1)
		n, asAnn := c.Nodes[0], story.As("ann", password)
		admin, ann, bob := commandtest.Admin(t, n.URL()), addUser(t, n, "ann", "superuser"), addUser(t, n, "bob", "superuser")
		issuer := testissuer.Offline("https://ci.example", "ES256")
		admin.Succeeds("jeton settings set oauth.issuer=https://jeton.example")
		story.Must(t, n, http.MethodPut, "/_jeton/issuer/ci", fmt.Sprintf(`{"url":"https://ci.example","jwks":%s}`, issuer.JWKS()))
		admin.Succeeds("jeton account create shop/web")
		admin.Succeeds("jeton account create bank/api")

		bob.Succeeds("jeton token create shop/web/rotated")
		ann.Succeeds("jeton token create shop/web/replaced")
		addUser(t, n, "backdoor", "superuser", asAnn)
		story.Must(t, n, http.MethodPut, "/_security/service/shop/web/credential/trust/laptop", `{"issuer":"ci","claims":{"sub":"ann"}}`, asAnn, story.RunningAs("bob"))
		annKnows := map[string]nodetest.Option{
			"a token that she created":         secret(ann, "jeton token create bank/api/created"),
			"a token that she rotated":         secret(ann, "jeton token rotate shop/web/rotated"),
			"an old value in its grace period": secret(ann, "jeton token create shop/web/grace"),
			"a token that she created as Bob": nodetest.Bearer(story.BearerOf(t,
				story.Must(t, n, http.MethodPost, "/_security/service/shop/web/credential/token/as-bob", "", asAnn, story.RunningAs("bob")))),
			"a user's password": story.As("backdoor", password),
			"a JWT":             nodetest.Bearer(issuer.Sign(issuer.GitHub("https://jeton.example").With("sub", "ann"))),
		}
		bobKnows := []nodetest.Option{secret(bob, "jeton token rotate shop/web/grace"), secret(bob, "jeton token rotate shop/web/replaced --grace 0")}
		ann.Succeeds("jeton node join-token")
		bob.Succeeds("jeton user create backdoor --replace --role superuser") // a change does not make the user Bob's

		testkit.WantIn(t, admin.Succeeds("jeton token list shop/web").Stdout, "GIVEN TO", "bob (previous secret: ann)", "ann (previous secret: bob)")
		testkit.WantIn(t, admin.Succeeds("jeton token list -o csv").Stdout, "imported_key_last_used,created_by,given_to,previous_secret_given_to\n", ",bob,ann,bob\n")
		wantNotIn(t, admin.Succeeds("jeton token list --created-by bob").Stdout, "as-bob", "created")
		wantNotIn(t, admin.Succeeds("jeton token list shop/web --created-by ann").Stdout, "bank/api", "replaced")
		testkit.WantIn(t, admin.Exits(1, "jeton token list --created-by anne -o json").Stderr, "did you mean ann?")

		disabled := admin.Succeeds("jeton user disable ann")
		if disabled.Stdout != "ann was disabled\n" {
			t.Errorf("scripts read %q", disabled.Stdout)
		}
		testkit.WantIn(t, disabled.Stderr, "only its previous secret", "join token", "This list cannot know", "jeton audit")
		testkit.WantIn(t, disabled.Stderr, "any rotation ends it at once", "--output-file FILE")
		wantNotIn(t, disabled.Stderr, "shop/web/replaced", "incomplete")
		if deleted := admin.Succeeds("jeton user delete ann -o json"); deleted.Stderr != disabled.Stderr {
			t.Errorf("after the deletion:\n%s\nafter the disabling:\n%s", deleted.Stderr, disabled.Stderr)
		}

		testkit.Case(t, "a team sees only its own accounts, and is told so", func(t *testing.T) {
			admin.Succeeds("jeton role create shop --manage shop/*")
			left := addUser(t, n, "carol", "shop").Succeeds("jeton user left-behind ann")
			testkit.WantIn(t, left.Stdout, "shop/web/rotated", "trust shop/web/laptop")
			wantNotIn(t, left.Stdout, "bank/api", "backdoor", "join token")
			testkit.WantIn(t, left.Stderr, "only the accounts that are delegated to you", "you may not list users")
		})
		testkit.Case(t, "a backup has the list", func(t *testing.T) {
			other := nodetest.Start(t, 1).Nodes[0]
			story.Must(t, other, http.MethodPost, "/_jeton/backup/_restore", story.SavedBackup(t, n), nodetest.Header("Content-Type", "application/octet-stream"))
			testkit.WantIn(t, commandtest.Admin(t, other.URL()).As("bob", password).Succeeds("jeton user left-behind ann").Stdout, "as-bob", "rotated", "grace", "laptop", "backdoor")
		})

		wantAll := func(status int) {
			t.Helper()
			for what, credential := range annKnows {
				story.WantStatus(t, status, n.Do(http.MethodGet, "/_security/_authenticate", "", credential), what)
			}
		}
		wantAll(http.StatusOK)
		admin.Stdin = "a-password-that-ann-lacks\n"
		for line := range strings.Lines(admin.Succeeds("jeton user left-behind ann").Stdout) {
			if strings.HasPrefix(line, "    jeton ") {
				admin.Succeeds(line)
			}
		}
		wantAll(http.StatusUnauthorized)
		for _, credential := range bobKnows {
			story.Must(t, n, http.MethodGet, "/_security/_authenticate", "", credential)
		}
		wantNotIn(t, admin.Succeeds("jeton user left-behind ann").Stdout, "service token", "trust shop")
		testkit.WantIn(t, admin.Succeeds("jeton user left-behind carol").Stdout, "found no credential", "This list cannot know")
	})
}

func TestDisablingSucceedsAtANodeThatCannotList(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		proxy := testkit.Serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			if !strings.HasPrefix(r.URL.Path, "/_security/user/ann") {
				w.WriteHeader(http.StatusForbidden)
				_, _ = fmt.Fprint(w, `{"error":"this path is closed"}`)
				return
			}
			_, _ = fmt.Fprint(w, "{}")
		}))
		admin := commandtest.Admin(t, proxy.URL).As("elastic", password)
		disabled := admin.Succeeds("jeton user disable ann")
		testkit.WantIn(t, disabled.Stdout, "ann was disabled")
		testkit.WantIn(t, disabled.Stderr, "this path is closed", "jeton user left-behind local:ann")
		testkit.WantIn(t, admin.Exits(1, "jeton user left-behind ann").Stderr, "this path is closed")
	})
}
