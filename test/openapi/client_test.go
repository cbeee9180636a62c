package openapi

import (
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	_ "github.com/oapi-codegen/runtime" // the generated client needs it in go.mod

	"jeton/node/nodetest"
)

func TestAGeneratedClientCreatesUsesAndRevokesAToken(t *testing.T) {
	node := startNode(t)
	served := node.Do(http.MethodGet, "/_jeton/openapi.json", "")
	if served.Status != http.StatusOK {
		t.Fatal(served)
	}
	dir := t.TempDir()
	document, client, program := filepath.Join(dir, "openapi.json"), filepath.Join(dir, "client.go"), filepath.Join(dir, "main.go")
	for file, text := range map[string][]byte{document: []byte(served.Body), program: must(os.ReadFile("testdata/main.go"))} {
		if err := os.WriteFile(file, text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	runGo(t, "tool", "oapi-codegen", "-generate", "types,client", "-package", "main", "-o", client, document)

	t.Setenv("JETON_URL", node.URL())
	t.Setenv("JETON_PASSWORD", nodetest.Password)
	// Without optimizations, the long generated file compiles in a fraction of the time.
	got := runGo(t, "run", "-gcflags=-N -l", program, client)
	const want = `created build
the token is apps/ci with [read]
its access token has the scope read
role=read: 200 apps/ci
role=write: 403
revoked: true
role=read: 401
its access token: 401 security_exception
`
	if got != want {
		t.Errorf("the program printed\n%s\nwant\n%s", got, want)
	}
}

func runGo(t *testing.T, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "go", args...)
	cmd.Stderr = t.Output()
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("go %v: %v\n%s", args, err, out)
	}
	return string(out)
}
