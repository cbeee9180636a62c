package processes_test

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
)

func TestEveryShellTakesTheExportLine(t *testing.T) {
	t.Parallel()
	// PATH lacks the program, so the line also has to name it. The second run reads the password from a file.
	dir := filepath.Join(t.TempDir(), `ann's \\ $cluster`)
	startDev(t, dir, "", "--nodes", "1").stop()
	testkit.WriteFile(t, filepath.Join(dir, "node0", "data", "initial_password"), programtest.Password+"\n")
	dev := startDev(t, dir, "")
	script := dev.export + `
		curl -fsS -u "elastic:$JETON_PASSWORD" "$JETON_URL/_security/_authenticate"
		jeton whoami
		printenv no_proxy
		printenv DEV_DIR
	`
	for name, options := range map[string][]string{"sh": {"-u"}, "bash": {"-u", "-O", "expand_aliases"}, "zsh": {"-fu"}, "fish": {"--no-config"}} {
		t.Run(name, func(t *testing.T) {
			needPrograms(t, name, "curl")
			shell := exec.CommandContext(t.Context(), name, options...)
			shell.Stdin = strings.NewReader(script)
			shell.Env = append(bash.behindProxy().network(t), testkit.AsProgram(), "JETON_TOKEN=", "HOME="+t.TempDir())
			o := programtest.Finish(t, shell)
			o.Expect(t, exit.OK, o.Stdout, "")
			testkit.WantIn(t, o.Stdout, `"username":"elastic"`, "superuser\n", "localhost,127.0.0.1,intranet.example\n", dir+"\n")
		})
	}
}
