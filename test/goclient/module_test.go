package goclient

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

const root = "../.."

// shell runs a script in dir, with the path of the repository in $JETON and no network.
func shell(t *testing.T, dir, script string, env ...string) string {
	t.Helper()
	cmd := exec.Command("sh", "-ec", script)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "JETON="+must(filepath.Abs(root)), "GOPROXY=off", "GOWORK=off")
	cmd.Env = append(cmd.Env, env...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s\n%v: %s", script, err, out)
	}
	return string(out)
}

func TestAnotherModuleTakesTheClientFromAGitURL(t *testing.T) {
	t.Parallel()
	_, documented, _ := strings.Cut(string(must(os.ReadFile(root+"/docs/call/go-client.md"))), "```sh\n")
	documented, _, _ = strings.Cut(documented, "```")

	repository, module := t.TempDir(), t.TempDir()
	env := []string{
		"GIT_ALLOW_PROTOCOL=https:file", // git replaces the HTTPS address by the local one
		"GIT_CONFIG_GLOBAL=" + os.DevNull, "GIT_CONFIG_COUNT=1",
		"GIT_CONFIG_KEY_0=url.file://" + repository + ".insteadOf", "GIT_CONFIG_VALUE_0=https://git.example/you/jeton",
		"GOMODCACHE=" + t.TempDir(), "GOTOOLCHAIN=local", "GOFLAGS=" + os.Getenv("GOFLAGS") + " -modcacherw",
		"PATH=" + filepath.Join(strings.TrimSpace(shell(t, ".", "go env GOROOT")), "bin") + string(os.PathListSeparator) + os.Getenv("PATH"),
	}
	shell(t, repository, `cp -R "$JETON/client" "$JETON/go.mod" "$JETON/LICENSE" .
		git init --quiet --initial-branch main; git add .
		git -c user.name=test -c user.email=test@example.com commit --quiet --message test`, env...)
	modules := shell(t, module, `cp "$JETON/examples/go-service/main.go" .; go mod init example.com/service
		`+documented+`go build .; echo; echo modules:; go list -m all`, env...)
	_, modules, _ = strings.Cut(modules, "modules:\n")
	if lines := strings.Split(strings.TrimSpace(modules), "\n"); len(lines) != 2 || !strings.Contains(lines[1], "=> git.example/you/jeton.git/client v0.0.0-") {
		t.Errorf("the service depends on:\n%s", modules)
	}
}

// The server's module requires jeton/client, which only a replace line can find. Programs that
// were written before must not need one.
func TestAModuleThatImportsTheServerNeedsNoReplaceLineForTheClient(t *testing.T) {
	t.Parallel()
	shell(t, t.TempDir(), `cp "$JETON/go.mod" "$JETON/go.sum" .
		go mod edit -module example.com/embedded -droprequire jeton/client -dropreplace jeton/client -require jeton@v0.0.0 -replace "jeton=$JETON"
		echo 'package embedded; import (_ "jeton/node"; _ "jeton/node/nodetest"; _ "jeton/security")' >embedded.go
		go list -deps .
		go list -deps -test jeton/node/... jeton/security/... jeton/cluster/... jeton/httpapi/... jeton/console/... jeton/admin/... jeton/fsm`)
}
