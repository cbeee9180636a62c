package packaging_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestTheVersionAgreesWithTheChangelog(t *testing.T) {
	changelog := read(t, "..", "CHANGELOG.md")
	number, unreleased := strings.CutSuffix(strings.TrimSpace(read(t, "..", "cmd", "jeton", "VERSION")), "-dev")
	want := "## " + number
	if unreleased {
		if strings.Contains(changelog, "\n"+want+"\n") {
			t.Errorf("%s was released; write the next version into cmd/jeton/VERSION", number)
		}
		want = "## Unreleased"
	}
	if first := regexp.MustCompile(`(?m)^## .*`).FindString(changelog); first != want {
		t.Errorf("the changelog begins with %q, but cmd/jeton/VERSION calls for %q", first, want)
	}
}

func TestTheREADMENamesTheVersion(t *testing.T) {
	want := "This is version " + strings.TrimSpace(read(t, "..", "cmd", "jeton", "VERSION")) + "."
	if !strings.Contains(read(t, "..", "README.md"), want) {
		t.Errorf("the README must say %q", want)
	}
}

func TestOnlyTheCommitOfAReleaseIsPackagedUnderItsNumber(t *testing.T) {
	script, err := filepath.Abs(filepath.Join("scripts", "version.sh"))
	if err != nil {
		t.Fatal(err)
	}
	clone := t.TempDir()
	for _, step := range []struct{ change, want string }{
		{"git init -q; mkdir -p cmd/jeton; echo 1.0.0-dev >cmd/jeton/VERSION", `Run this in a clone`},
		{"commit", `^1\.0\.0-dev\.20300102030405\.g[0-9a-f]{8}\n$`},
		{"touch feature", `^1\.0\.0-dev\.20300102030405\.g[0-9a-f]{8}\.dirty\n$`},
		{`printf '1.0.0\r\n' >cmd/jeton/VERSION; commit`, `^1\.0\.0\n$`},
		{"touch fix", `^Files have changed since the commit of release 1\.0\.0`},
		{"commit", `^Files have changed since the commit of release 1\.0\.0`},
		{`git clone -q --depth 1 "file://$PWD" .git/copy; cd .git/copy`, `too shallow`},
		{"echo v1.1 >cmd/jeton/VERSION; commit", `must hold a version such as`},
	} {
		const commit = "commit() { git add .; git -c user.name=test -c user.email=test@example.com commit -qm test; }\n"
		cmd := exec.Command("sh", "-ec", commit+step.change+`; sh "$0"`, script)
		cmd.Dir = clone
		cmd.Env = append(os.Environ(), "GIT_CONFIG_GLOBAL="+os.DevNull, "GIT_COMMITTER_DATE=2030-01-02T04:04:05+01:00")
		out, err := cmd.CombinedOutput()
		if isVersion := strings.HasPrefix(step.want, "^1"); !regexp.MustCompile(step.want).Match(out) || isVersion != (err == nil) {
			t.Fatalf("after %q: %v, %q; want %s", step.change, err, out, step.want)
		}
	}
}
