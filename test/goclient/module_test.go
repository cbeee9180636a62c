package goclient

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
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

// onGitHub is the repository's address in the manual's recipe.
const onGitHub = "github.com/you/jeton"

// quoted returns what the pattern's group matches in a file of the repository.
func quoted(t *testing.T, file, pattern string) string {
	t.Helper()
	match := regexp.MustCompile(pattern).FindSubmatch(must(os.ReadFile(filepath.Join(root, file))))
	if match == nil {
		t.Fatalf("%s has nothing that matches %s", file, pattern)
	}
	return string(match[1])
}

// hosted is a published repository of Jeton, its maintainer's clone, and a user's module.
type hosted struct {
	clone, module string
	env           []string
}

// hostAt publishes the client in a local repository, to which git redirects the address.
func hostAt(t *testing.T, address string) hosted {
	t.Helper()
	server := t.TempDir()
	h := hosted{clone: t.TempDir(), module: t.TempDir(), env: []string{
		"GIT_ALLOW_PROTOCOL=https:file", "GIT_CONFIG_GLOBAL=" + os.DevNull, "GIT_CONFIG_COUNT=1",
		// Every HTTPS address is redirected, so a mistyped repository stays on this machine too.
		"GIT_CONFIG_KEY_0=url.file://" + server + "/.insteadOf", "GIT_CONFIG_VALUE_0=https://",
		"GOMODCACHE=" + t.TempDir(), "GOSUMDB=off", "GOTOOLCHAIN=local", "GOFLAGS=" + os.Getenv("GOFLAGS") + " -modcacherw",
		"PATH=" + filepath.Join(strings.TrimSpace(shell(t, ".", "go env GOROOT")), "bin") + string(os.PathListSeparator) + os.Getenv("PATH"),
	}}
	shell(t, server, "git init --quiet --bare --initial-branch main "+address, h.env...)
	shell(t, h.clone, `cp -R "$JETON/client" "$JETON/go.mod" "$JETON/LICENSE" .
		git init --quiet --initial-branch main; git config user.name test; git config user.email test@example.com
		git add .; git commit --quiet --message test
		git remote add origin https://`+address+`; git push --quiet origin main`, h.env...)
	shell(t, h.module, `cp "$JETON/examples/go-service/main.go" .; go mod init example.com/service`, h.env...)
	return h
}

// paste runs the manual's recipe after replacing pairs of strings. Like a terminal, it continues after an error.
func (h hosted) paste(t *testing.T, replacements ...string) {
	t.Helper()
	recipe := quoted(t, "docs/call/go-client.md", "(?s)```sh\n(.*?)```")
	t.Log(shell(t, h.module, "set +e\n"+strings.NewReplacer(replacements...).Replace(recipe)+"true", h.env...))
}

func (h hosted) dependsOnlyOn(t *testing.T, want string) {
	t.Helper()
	modules := shell(t, h.module, "go list -m all", h.env...)
	if lines := strings.Split(strings.TrimSpace(modules), "\n"); len(lines) != 2 || !strings.Contains(modules, "=> "+want) {
		t.Fatalf("the service should depend only on %s, but has:\n%s", want, modules)
	}
}

func TestAnotherModuleTakesTheClientFromGitHub(t *testing.T) {
	t.Parallel()
	h := hostAt(t, onGitHub)
	h.paste(t)
	h.dependsOnlyOn(t, onGitHub+"/client v0.0.0-")
	shell(t, h.module, "go build .; go mod vendor", h.env...)

	// A module with a vendor directory can update the client too.
	shell(t, h.clone, "git tag client/v1.2.3; git push origin client/v1.2.3", h.env...)
	h.paste(t)
	shell(t, h.module, "grep -F 'client v1.2.3' go.mod")
}

func TestAnotherModuleTakesTheClientFromAGitURL(t *testing.T) {
	t.Parallel()
	address := quoted(t, "docs/call/go-client.md", "`(git\\.example/\\S+\\.git)`")
	h := hostAt(t, address)
	h.paste(t, onGitHub, address)
	h.dependsOnlyOn(t, address+"/client v0.0.0-")
}

func TestAMistakeInTheRecipeLeavesGoModIntact(t *testing.T) {
	t.Parallel()
	h := hostAt(t, onGitHub)
	before := shell(t, h.module, "cat go.mod")
	for _, mistake := range [][]string{{onGitHub, onGitHub + ".git"}, {onGitHub, onGitHub + "-typo"}, {"@latest", "@v0.99.0"}, {"@latest", "@typo"}} {
		h.paste(t, mistake...)
		if after := shell(t, h.module, "cat go.mod"); after != before {
			t.Fatalf("with %s, go.mod became:\n%s", mistake[1], after)
		}
	}
}

func TestTheTagsOfAReleaseGiveTheClientItsVersion(t *testing.T) {
	t.Parallel()
	h := hostAt(t, onGitHub)
	version := "v" + quoted(t, "CONTRIBUTING.md", `these steps release (\S+):`)
	shell(t, h.clone, quoted(t, "CONTRIBUTING.md", "`(git tag [^`]+)`"), h.env...)
	shell(t, h.clone, "git commit --allow-empty --message later; git push origin main", h.env...)

	for _, query := range []string{"@latest", "@" + version} {
		h.paste(t, "@latest", query)
		h.dependsOnlyOn(t, onGitHub+"/client "+version+"\n")
		h.paste(t, "@latest", "@main")
		shell(t, h.module, `grep -F "$(git -C "$CLONE" rev-parse --short=12 HEAD)" go.mod`, append(h.env, "CLONE="+h.clone)...)
	}
}

func TestTheReleaseWorkflowDemandsTheClientTag(t *testing.T) {
	t.Parallel()
	h := hostAt(t, onGitHub)
	check := quoted(t, ".github/workflows/release.yml", `run: (.*client/.*)`)
	for _, step := range []struct{ change, want string }{
		{"git tag v1.2.3", "refused"},
		{"git tag --message release client/v1.2.3", "accepted"},
		{"git commit --allow-empty --message later; git tag --force v1.2.3", "refused"},
	} {
		got := shell(t, h.clone, step.change+"; GITHUB_REF_NAME=v1.2.3; "+check+" && echo accepted || echo refused", h.env...)
		if !strings.HasSuffix(got, step.want+"\n") {
			t.Errorf("after %q, the release should be %s:\n%s", step.change, step.want, got)
		}
	}
}

func TestAModuleImportsTheServerWithTwoReplaceLines(t *testing.T) {
	t.Parallel()
	shell(t, t.TempDir(), `cp "$JETON/go.mod" "$JETON/go.sum" .
		go mod edit -module example.com/embedded -require jeton@v0.0.0 -replace "jeton=$JETON" -replace "jeton/client=$JETON/client"
		echo 'package embedded; import (_ "jeton/node"; _ "jeton/node/nodetest")' >embedded.go
		go list -deps .`)
}
