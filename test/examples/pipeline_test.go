package examples

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"jeton/internal/testing/testissuer"
)

func teamPipeline(t *testing.T, e *example) {
	// The test plays GitHub. Its key is pasted, so that the node fetches nothing.
	github := testissuer.Offline("https://token.actions.githubusercontent.com", "ES256")
	const platform = "examples/team-pipeline/platform.yml"
	text := strings.Replace(e.read(platform), "preset: github", "preset: github\n    jwks: '"+string(github.JWKS())+"'", 1)
	if err := os.WriteFile(filepath.Join(e.dir, platform), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	runner := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		claims := github.GitHub(r.FormValue("audience")).With("ref", r.FormValue("ref"))
		_ = json.NewEncoder(w).Encode(map[string]string{"value": github.Sign(claims)})
	}))
	defer runner.Close()
	e.run("jeton settings set oauth.issuer=${JETON_URL%%,*}") // as jeton dev does
	e.run(e.documented(0))

	var workflow struct {
		Env  map[string]string
		Jobs struct {
			Apply struct{ Steps []struct{ Run string } }
		}
	}
	if err := yaml.Unmarshal([]byte(e.read("examples/team-pipeline/workflow.yml")), &workflow); err != nil {
		t.Fatal(err)
	}
	push := func(branch string, succeeds bool, want string) {
		t.Helper()
		cmd := e.command(workflow.Jobs.Apply.Steps[1].Run)
		cmd.Env = []string{e.path, "ACTIONS_ID_TOKEN_REQUEST_URL=" + runner.URL + "?ref=refs/heads/" + branch, "ACTIONS_ID_TOKEN_REQUEST_TOKEN=job"}
		for name, value := range workflow.Env {
			cmd.Env = append(cmd.Env, name+"="+value)
		}
		if out, err := cmd.CombinedOutput(); (err == nil) != succeeds || !strings.Contains(string(out), want) {
			t.Errorf("a push to %s: %v, want %q in:\n%s", branch, err, want, out)
		}
	}
	e.run("mkdir jeton; cp examples/team-pipeline/shop.yml jeton; cp $JETON_CACERT jeton/ca.crt")
	push("feature", false, "ref")
	push("main", true, "Plan: 3 to create")
	push("main", true, "No changes")

	e.run("jeton account create shop/by-hand; jeton token create shop/by-hand/forgotten")
	push("main", true, "- token shop/by-hand/forgotten")
	e.run("echo 'accounts: {shop/root: {roles: [superuser]}}' >jeton/more.yml")
	push("main", false, "jeton/more.yml:1: account shop/root")
}
