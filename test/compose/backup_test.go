package compose

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/testkit"
	"jeton/test/outgrow"
)

// joinSecret serves as the passphrase of scheduled backups, because each node can read it already.
const joinSecret = "/run/jeton/join_secret"

func TestEncryptedBackupsOnNodesOf256MiB(t *testing.T) {
	c := startLimited(t, limits{256, ""}, testkit.TempFile(t, `services:
  node0:
    environment: {JETON_BACKUP_INTERVAL: 1m, JETON_BACKUP_PASSPHRASE_FILE: `+joinSecret+`}
`))
	c.followTheManual()

	clients := c.clients()
	clients.GrowTo(0.315, outgrow.LargeToken) // the largest state without a warning
	c.awaitScheduledBackup(clients)
	if warnings := clients.Warnings(); warnings != nil {
		t.Errorf("at %.1f%%, the warnings are %q", 100*clients.Share(), warnings)
	}

	c.compose("stop", "node0") // so that its files do not change
	dir := t.TempDir()
	c.docker("cp", c.container(c.nodes[0])+":/var/lib/jeton/data/backups", dir)
	c.docker("cp", c.container(c.nodes[0])+":"+joinSecret, dir)
	files, _ := filepath.Glob(filepath.Join(dir, "backups", "jeton-*.backup"))
	if len(files) == 0 {
		t.Fatal("the node has kept no backup")
	}
	inspected := c.asElastic(dir, "backup", "inspect", "/work/backups/"+filepath.Base(files[len(files)-1]), "--passphrase-file", "/work/join_secret", "-o", "json")
	testkit.WantIn(t, inspected, `"encrypted": true`, `"ca_key": true`)
}

// awaitScheduledBackup waits until the first node has made a backup of the present state.
func (c *limited) awaitScheduledBackup(clients *outgrow.Cluster) {
	c.t.Helper()
	now := float64(time.Now().Unix())
	testkit.EventuallyWithin(c.t, time.Minute+patience, "a scheduled backup", func() bool {
		pause(c.ctx, time.Second)
		c.mustNotHaveBeenKilled()
		return clients.Metric(0, "jeton_backup_last_success_timestamp_seconds") > now // when the backup began
	})
}

var shellBlock = regexp.MustCompile("(?s)```sh\n(.*?)```")

// followTheManual types the Compose commands that save and restore a backup.
func (c *limited) followTheManual() {
	c.t.Helper()
	_, section, _ := strings.Cut(testkit.ReadFile(c.t, root+"/docs/reference/cluster.md"), "\n## Containers\n")
	blocks := shellBlock.FindAllStringSubmatch(section, 2)
	save, restore := blocks[0][1], blocks[1][1]
	shell := func(password, commands string) (string, error) {
		commands = strings.ReplaceAll(commands, "docker compose", "compose")
		script := fmt.Sprintf("repo=$PWD; compose() { (cd \"$repo\" && %s \"$@\"); }; cd %q; %s", strings.Join(c.program, " "), c.dir, commands)
		return run(c.ctx, append([]string{"JETON_PASSWORD=" + password}, c.env...), "", "sh", "-c", script)
	}
	testkit.WriteFile(c.t, filepath.Join(c.dir, "pass.txt"), "a long passphrase\n")
	file := filepath.Join(c.dir, "jeton.backup")

	c.must(shell(c.password, save))
	saved := testkit.ReadFile(c.t, file)
	if info, err := os.Stat(file); err != nil || info.Mode() != 0o600 || !strings.HasPrefix(saved, "age-encryption.org/") {
		c.t.Fatalf("the backup is %v, and begins with %.30q: %v", info, saved, err)
	}
	if _, err := shell("a wrong password", save); err == nil || testkit.ReadFile(c.t, file) != saved {
		c.t.Fatalf("a failed save must keep the previous backup: %v", err)
	}
	testkit.WantIn(c.t, c.must(shell(c.password, restore)), "no differences")
	c.mustNotHaveBeenKilled()
}
