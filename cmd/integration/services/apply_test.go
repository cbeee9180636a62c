package services_test

import (
	"crypto/ed25519"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"jeton/cmd/internal/apply"
	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// applying runs commands in this process against one node.
type applying struct {
	commandtest.Terminal
	url string
}

// at returns the same caller at a different URL.
func (a applying) at(url string) applying { return applying{a.With("JETON_URL=" + url), url} }

func (a applying) accepts(token string) bool {
	a.Helper()
	status, _, err := testkit.Get(a.T, a.url+story.WhoAmI, token)
	if err != nil {
		a.Fatal(err)
	}
	return status == http.StatusOK
}

// as returns a caller that is a new account with the role.
func (a applying) as(account, role string) applying {
	a.Must("account", "create", account, "--role", role)
	a.Env = []string{"JETON_URL=" + a.url, "JETON_TOKEN=" + a.Value("token", "create", account+"/t")}
	return a
}

// through puts a proxy before the node. It gives each change to intercept, which may pass it on.
func (a applying) through(intercept func(w http.ResponseWriter, r *http.Request, node http.Handler)) applying {
	node := testkit.ReverseProxy(a.T, a.url)
	proxy := testkit.Serve(a.T, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, "/_jeton/config") {
			node.ServeHTTP(w, r)
		} else {
			intercept(w, r, node)
		}
	}))
	return a.at(proxy.URL)
}

// pastedKey keeps a node from fetching an issuer's keys.
func pastedKey() string {
	key, _, _ := ed25519.GenerateKey(nil)
	return `jwks: {keys: [{kty: OKP, crv: Ed25519, kid: 1, x: "` + base64.RawURLEncoding.EncodeToString(key) + `"}]}`
}

const unchanged = "No changes: the cluster matches the files.\n"

// The stories share a node, and each has its namespace.
func TestApply(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		url := nodetest.Start(t, 1).Nodes[0].URL()
		admin := applying{commandtest.Admin(t, url), url}
		admin.Must("settings", "set", "oauth.issuer=https://jeton.example")
		first := "issuers: {github: {preset: github, " + pastedKey() + "}}\naccounts: {first/ci: {trusts: {main: {issuer: github, claims: {repository: acme/ci, event_name: push, ref: refs/heads/main}}}}}"
		admin.Has(admin.Apply(first), exit.OK, `url: "https://token.actions.githubusercontent.com"`, "warning: stdin:2: trust first/ci/main: [repository] matches by a name")
		admin.Apply(first).Expect(t, exit.OK, unchanged, "")

		for _, story := range []struct {
			name string
			tell func(applying)
		}{
			{"drift is found and undone", driftIsUndone},
			{"one refused change prevents all", refusalPreventsAll},
			{"pruning asks first", pruningAsksFirst},
			{"a team has only its namespace", aTeamHasItsNamespace},
			{"a failure half-way is repeated", aFailureIsRepeated},
			{"no update is lost", noUpdateIsLost},
			{"other commands lose no update either", commandsLoseNoUpdate},
			{"they also work without conditions", commandsWorkWithoutConditions},
			{"more accounts than one request checks", manyAccounts},
			{"skipped input deletes nothing", skippedInputDeletesNothing},
			{"a missing value deletes nothing", aMissingValueDeletesNothing},
			{"any JSON is read", anyJSONIsRead},
			{"numbers keep their digits", numbersKeepTheirDigits},
			{"a busy node is asked again", aBusyNodeIsAskedAgain},
			{"a dry run counts its issuers", aDryRunCountsItsIssuers},
			{"a team takes rights away", aTeamTakesRightsAway},
			{"large roles do not overload a node", largeRolesDoNotOverload},
		} {
			testkit.Case(t, story.name, func(t *testing.T) { story.tell(admin) })
		}

		exported := admin.Value("export")
		admin.Apply(exported, "--prune").Expect(t, exit.OK, unchanged, "")
		if strings.Contains(exported, "AAEAA") || strings.Contains(exported, "superuser") || !strings.Contains(exported, "\n  github:\n") {
			t.Errorf("the export:\n%s", exported)
		}
	})
}

func driftIsUndone(a applying) {
	const file = `
roles:
  drift: {cluster: monitor, index: [{names: logs, privileges: read, query: {term: {a: 1}}}], metadata: {n: 1.0}}
accounts:
  drift/ci:
    roles: [viewer, drift, viewer]
    trusts:
      main: {issuer: github, claims: {repository_id: 42, event_name: push, ref: refs/heads/main}, roles: [viewer, drift]}`
	a.Has(a.Apply(file, "--dry-run"), exit.OK, "Plan: 3 to create")
	a.Has(a.Apply(file, "--check"), exit.Drift, "Plan: 3 to create")
	a.Has(a.Apply(file), exit.OK, "Plan: 3 to create", "Applied.")
	a.Apply(file, "--check").Expect(a.T, exit.OK, unchanged, "")

	trust := a.Value("trust", "show", "drift/ci/main", "-o", "json")
	a.Must("account", "update", "drift/ci", "--description", "by hand")
	a.Must("trust", "create", "drift/ci/by-hand", "--issuer", "github", "--claim", "repository_id=7", "--claim", "event_name=push")
	a.Has(a.Apply("roles: {auditor: {cluster: [read_security]}}"), exit.OK)
	auditor := a.as("audit/ci", "auditor")
	a.Has(auditor.Apply(file, "--check"), exit.Drift, `description: "by hand" -> `, "- trust drift/ci/by-hand")
	a.Has(auditor.Apply(file, "--dry-run"), exit.Failed, "stdin:5: account drift/ci: action [")
	a.Has(a.Apply(file), exit.OK, "Plan: 0 to create, 1 to update, 1 to delete.")
	if now := a.Value("trust", "show", "drift/ci/main", "-o", "json"); now != trust {
		a.Errorf("an unchanged trust was replaced:\n%s\n%s", trust, now)
	}
}

func refusalPreventsAll(a applying) {
	a.Has(a.Apply(`
issuers:
  plain: {url: "ftp://issuer.example"}
accounts:
  refused/good:
    trusts:
      everybody: {issuer: github, claims: {ref: refs/heads/main}}
      typo:
        claims: {repository_id: 42, event_name: push}
        issuer: gitub
  refused/bad name: {}
  elastic/mine: {}
  refused/typo: {enbled: false}`), exit.Failed, "nothing was changed, because of 6 errors:", `stdin:13: account refused/typo: unknown key "enbled"`,
		"stdin:3: issuer plain: [url] must", "stdin:7: trust refused/good/everybody: this trust would admit strangers",
		"stdin:10: trust refused/good/typo: issuer [gitub] does not exist", "stdin:11: account refused/bad name", "stdin:12: account elastic/mine")
	a.Has(a.Jeton("export", "refused"), exit.Failed, "has no accounts")
	a.Has(a.Apply("accounts:\n  refused/good:\n    roles:\n      - veiwer", "--dry-run"), exit.OK, "warning: stdin:4: account refused/good: role veiwer does not exist")
}

func pruningAsksFirst(a applying) {
	a.Has(a.Apply("accounts: {prune/a: {}, prune/b: {trusts: {t: {issuer: github, claims: {repository_id: 1, event_name: push}}}}, prune-not/c: {}}"), exit.OK)
	pruned, kept := a.Value("token", "create", "prune/b/old"), a.Value("token", "create", "prune-not/c/t")
	dir := a.TempDir()
	testkit.WriteFile(a.T, filepath.Join(dir, "a.yml"), "accounts: {prune/a: {}}")
	testkit.WriteFile(a.T, filepath.Join(dir, "b.yml"), "")
	a.Has(a.Jeton("apply", "-f", dir), exit.OK, unchanged)
	a.Has(a.Jeton("apply", "-f", dir, "--prune", "--yes"), exit.Failed, "b.yml: the file is empty")
	a.Has(a.Jeton("apply", "-f", filepath.Join(dir, "a.yml"), "-f", filepath.Join(dir, "gone.yml"), "--prune", "--yes"), exit.Failed, "gone.yml", "nothing was changed")
	testkit.WriteFile(a.T, filepath.Join(dir, "b.yml"), "accounts: {}")
	for _, answer := range []string{"", "n\n"} {
		a.Has(a.Input(answer).Jeton("apply", "-f", dir, "--prune"), exit.Failed, "- token prune/b/old (is revoked)", "skip the question with --yes")
	}

	// Somebody changes the account while the question is open.
	answer := io.MultiReader(readerFunc(func([]byte) (int, error) {
		a.Must("account", "update", "prune/b", "--description", "still needed")
		return 0, io.EOF
	}), strings.NewReader("y\n"))
	var out strings.Builder
	code := commandtest.Run(a.T, []string{"jeton", "apply", "-f", dir, "--prune"}, answer, &out, &out, a.Env)
	a.Has(commandtest.Outcome{Code: code, Stdout: out.String()}, exit.Failed, "stopped after 0 of 3 changes", "failed: delete account prune/b: somebody else changed it")
	if !a.accepts(pruned) {
		a.Error("the token was revoked without consent")
	}

	a.Has(a.Input("y\n").Jeton("apply", "-f", dir, "--prune"), exit.OK, "Applied.")
	if a.accepts(pruned) || !a.accepts(kept) {
		a.Error("pruning must revoke the tokens of its namespace, and no others")
	}
	a.Must("account", "create", "prune/b") // no token is left over
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }

func aTeamHasItsNamespace(a applying) {
	a.Has(a.Apply(`
roles:
  team-admin: {global: {service_account: {manage: {names: team/*, roles: team-*}}}}
  team-read: {}
accounts:
  team/special: {roles: viewer}`), exit.OK)
	team := a.as("team/pipeline", "team-admin")
	exported := team.Value("export")
	if want := "accounts:\n  team/pipeline:\n    roles: [team-admin]\n  team/special:\n    roles: [viewer]"; exported != want {
		a.Errorf("the team's export:\n%s", exported)
	}
	team.Apply(exported, "--prune").Expect(a.T, exit.OK, unchanged, "")

	const trusts = "trusts: {main: {issuer: github, claims: {repository_id: 42, event_name: push, ref: refs/heads/main}}}"
	a.Has(team.Apply(`
roles: {team-more: {}}
issuers: {mine: {preset: gitlab, `+pastedKey()+`}}
accounts:
  team/good: {roles: team-read}
  team/greedy: {roles: superuser}
  team/special: {roles: viewer, `+trusts+`}
  other/a: {}`), exit.Failed, "because of 5 errors", "stdin:2: role team-more", "stdin:3: issuer mine",
		"stdin:6: account team/greedy", "may not grant the role [superuser]", "stdin:7: trust team/special/main", "stdin:8: account other/a")
	a.Has(team.Apply("accounts: {team/good: {}}", "--prune", "--yes"), exit.Failed, "--prune would delete account team/pipeline")
	// The trust is allowed because the account loses the role that the team may not grant.
	a.Has(team.Apply("accounts: {team/good: {roles: team-read}, team/special: {"+trusts+"}}"), exit.OK, "Plan: 2 to create, 1 to update", "Applied.")
}

func aFailureIsRepeated(a applying) {
	const file = "roles: {half: {}}\naccounts: {half/a: {trusts: {t: {issuer: github, claims: {repository_id: 1, event_name: push, ref: refs/heads/main}}}}, half/b: {}}"
	var both sync.WaitGroup
	both.Add(2)
	broken := a.through(func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		if strings.Contains(r.URL.Path, "/role/") {
			node.ServeHTTP(w, r)
			return
		}
		both.Done()
		if both.Wait(); strings.HasSuffix(r.URL.Path, "/b") {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		node.ServeHTTP(httptest.NewRecorder(), r)
		panic(http.ErrAbortHandler) // the response is lost
	})
	o := broken.Apply(file, "-o", "json")
	a.Has(o, exit.Failed, "stopped after 1 of 4 changes: 1 failed, 1 unknown, 1 not tried",
		"\ndone: create role half\n", "\nunknown: create account half/a: ", "\nfailed: create account half/b: ")
	var plan apply.Plan
	if err := json.Unmarshal([]byte(o.Stdout), &plan); err != nil || len(plan.Steps) != 4 || plan.Steps[1].Outcome != apply.Unknown {
		a.Errorf("%v\n%s", err, o.Stdout)
	}
	a.Has(a.Apply(file), exit.OK, "+ account half/b", "+ trust half/a/t", "Plan: 2 to create")
}

func noUpdateIsLost(a applying) {
	// race runs the second file after the first has been planned.
	race := func(first, second string) commandtest.Outcome {
		var once sync.Once
		return a.through(func(w http.ResponseWriter, r *http.Request, node http.Handler) {
			once.Do(func() { a.Has(a.Apply(second), exit.OK, "Applied.") })
			node.ServeHTTP(w, r)
		}).Apply(first)
	}
	for record, form := range map[string]string{
		"role race":      "roles: {race: {description: %s}}",
		"issuer race":    "issuers: {race: {preset: gitlab, audience: %s, " + pastedKey() + "}}",
		"account race/a": "accounts: {race/a: {description: %s}}",
		"trust race/b/t": "accounts: {race/b: {trusts: {t: {issuer: github, claims: {repository_id: 1, event_name: push, environment: %s}}}}}",
	} {
		for _, action := range []string{"create", "update"} {
			theirs := fmt.Sprintf(form, "their-"+action)
			a.Has(race(fmt.Sprintf(form, "mine"), theirs), exit.Failed, "failed: "+action+" "+record+": somebody else changed it")
			a.Apply(theirs, "--check").Expect(a.T, exit.OK, unchanged, "")
		}
		a.Has(race(fmt.Sprintf(form, "same"), fmt.Sprintf(form, "same")), exit.OK, "Applied.")
	}
}

func manyAccounts(a applying) {
	file := "x-trusts: &trusts {t: {issuer: github, claims: {repository_id: 1, event_name: push, ref: refs/heads/main}}}\n" + accountsFile("many", 300, "trusts: *trusts")
	a.Has(a.Apply(file), exit.OK, "Plan: 600 to create")
	a.Apply(file).Expect(a.T, exit.OK, unchanged, "")
}

func accountsFile(namespace string, n int, keys string) string {
	var b strings.Builder
	b.WriteString("accounts:\n")
	for i := range n {
		fmt.Fprintf(&b, "  %s/s%d: {%s}\n", namespace, i, keys)
	}
	return b.String()
}
