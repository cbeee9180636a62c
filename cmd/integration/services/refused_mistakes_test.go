package services_test

import (
	"net/http"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
)

func TestAServiceThatAdmitsMoreThanItSaysIsRefusedByTheCommandApplyAndTheAPI(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := commandtest.NewOperator(t).WithAccounts("shop/web")
		for _, mistake := range []struct {
			flags            []string
			settings, remedy string
		}{
			{[]string{"--public", "/"}, `{"public": ["/"]}`, "list only the paths that need none"},
			{
				[]string{"--public", "/api", "--rule", "admin: accounts=shop/web paths=/api/admin"},
				`{"public": ["/api"], "allow": {"admin": {"accounts": ["shop/web"], "paths": ["/api/admin"]}}}`, "narrow [public]",
			},
			{[]string{"--rule", "deny-guests: accounts=guests/*"}, `{"allow": {"deny-guests": {"accounts": ["guests/*"]}}}`, "list only what is allowed"},
			{[]string{"--service-url", "https://0.0.0.0:8443"}, `{"url": "https://0.0.0.0:8443"}`, "the host name or address that callers use"},
			{
				[]string{"--service-url", "http://127.0.0.1:8080", "--upstream", "http://127.0.0.1:8080"},
				`{"url": "http://127.0.0.1:8080", "upstream": "http://127.0.0.1:8080"}`, "callers would bypass the rules",
			},
			{[]string{"--public", "/docs/[id]"}, `{"public": ["/docs/[id]"]}`, "closest spelling is /docs/*"},
		} {
			w.Has(w.Do("service create shop/orders", mistake.flags...), exit.Failed, mistake.remedy)
			w.Has(w.Apply("services: {shop/orders: "+mistake.settings+"}", "--yes"), exit.Failed, mistake.remedy)
			if a := w.Node.Do(http.MethodPut, "/_jeton/service/shop/orders", mistake.settings); a.Status != http.StatusBadRequest || !strings.Contains(a.Body, mistake.remedy) {
				t.Errorf("PUT %s: %d %s", mistake.settings, a.Status, a.Body)
			}
		}
		w.Exits(exit.Failed, "service show shop/orders")

		// A service may have a method that Jeton does not know.
		w.Prints(w.Do("service create shop/orders --rule", "web: accounts=shop/web methods=MKDIR paths=/api/admin"), exit.OK, "no known HTTP method")
		w.Has(w.Do("service update shop/orders --public /api --yes"), exit.Failed, "does not protect [/api/admin]")
	})
}

func TestAStoredMistakeIsAFindingThatBlocksNoOtherChange(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := commandtest.NewOperator(t)
		story.RestoreServices(t, w.Node, map[string]string{"shop/orders": `{"mode":"enforce","public":["/"],"allow":{` +
			`"admin":{"accounts":["shop/web"],"paths":["/api/admin"]},"deny-guests":{"accounts":["guests/a","guests/b"]}}}`})
		w.Succeeds("status", "not protected: shop/orders", "named like a denial, or whose path is public: shop/orders")

		w.Succeeds("service update shop/orders --description Orders", "whatever its name says")
		w.Has(w.Do("service update shop/orders --rule", "deny-guests: accounts=guests/a,guests/b,guests/c"), exit.Failed, "admits [guests/c]")
		// One change takes a caller away, and admits a different one.
		w.Has(w.Do("service update shop/orders --yes --rule", "deny-guests: accounts=guests/a", "--rule", "cart: accounts=shop/cart"), exit.OK)
		// The narrower public path is a new mistake, but it only takes access away.
		w.Succeeds("service update shop/orders --public /api --yes", "does not protect [/api/admin]")

		w.Succeeds("service update shop/orders --public /api/docs --remove-rule deny-guests --yes")
		if status := w.Status(); strings.Contains(status, "like a denial") || strings.Contains(status, "not protected") {
			t.Errorf("after the corrections:\n%s", status)
		}
	})
}

func TestATrustThatAdmitsOthersWorkloadsIsRefused(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := commandtest.NewOperator(t).WithAccounts("shop/ci")
		w.Must("settings", "set", "oauth.issuer=https://jeton.example")
		issuers := "issuers:\n"
		for name, url := range map[string]string{
			"github": "https://token.actions.githubusercontent.com", "forgejo": "https://codeberg.org/api/actions",
			"gitlab": "https://gitlab.com", "terraform": "https://app.terraform.io", "own": "https://issuer.example",
		} {
			issuers += "  " + name + ": {url: '" + url + "', " + pastedKey() + "}\n"
		}
		w.Has(w.Apply(issuers), exit.OK)

		for _, trust := range []struct{ issuer, wrong, remedy, right string }{
			{"github", "repository_id=42 ref=refs/heads/main", "event_name=push", "repository_id=42 ref=refs/heads/main event_name=push"},
			{"forgejo", "repository_id=42 ref=refs/heads/main", "event_name=* for every event", "repository_id=42 ref=refs/heads/main event_name=*"},
			{"gitlab", "project_id=42 ref_path=refs/heads/main", "pipeline_source=push", "project_id=42 ref_path=refs/heads/main pipeline_source=push"},
			{"terraform", "sub=organization:acme*", "your organization's whole name", "sub=organization:acme:*"},
		} {
			flags := func(claims string) string {
				return " shop/ci/" + trust.issuer + " --issuer " + trust.issuer + " --claim " + strings.ReplaceAll(claims, " ", " --claim ")
			}
			w.Exits(exit.Failed, "trust create"+flags(trust.wrong), trust.remedy)
			w.Succeeds("trust create" + flags(trust.right))
			w.Exits(exit.Failed, "trust update --yes"+flags(trust.wrong), trust.remedy)
		}
		w.Exits(exit.Failed, "trust create shop/ci/two --issuer github --claim repository_id=42 --claim event_name=push,schedule", "a second trust")
		w.Has(w.Apply("accounts: {shop/job: {trusts: {main: {issuer: github, claims: {repository_id: 42}}}}}"), exit.Failed, "event_name=push")

		w.Succeeds("trust create shop/ci/own --issuer own --claim sub=organization:acme*", "if the issuer has other customers")
		w.Succeeds("issuer delete terraform --force --yes")
		w.Exits(exit.Failed, "issuer update own --issuer-url https://app.terraform.io", "first change or delete the trust [shop/ci/own]")
	})
}

func TestAMappingWhoseExceptionMatchesNobodyIsRefusedUnlessItNarrows(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := commandtest.NewOperator(t)
		put := func(want int, name, rules string) {
			t.Helper()
			body := `{"enabled": true, "roles": ["superuser"], "rules": ` + rules + `}`
			story.WantStatus(t, want, w.Node.Do(http.MethodPut, "/_security/role_mapping/"+name, body), rules)
		}
		const staff = `{"field": {"groups": "staff"}}`
		const mistaken = `{"all": [` + staff + `, {"except": {"field": {"groups": "contractors, interns"}}}]}`
		put(http.StatusBadRequest, "staff", mistaken)
		put(http.StatusOK, "staff", staff)
		put(http.StatusOK, "staff", mistaken)
		w.Succeeds("status", "role mappings with warnings: staff")
		wider := w.Node.Do(http.MethodPut, "/_security/role_mapping/staff", `{"enabled": true, "roles": ["superuser"], "rules": `+staff+`}`)
		testkit.WantIn(t, wider.Body, "no longer limited by the condition", "contractors, interns")

		w.Has(w.Do("role-mapping create sales --role superuser --group", "Sales; EMEA"), exit.Failed, "between slashes")
		w.Has(w.Do("role-mapping create sales --role superuser --group", "/Sales; EMEA/"), exit.OK)
	})
}
