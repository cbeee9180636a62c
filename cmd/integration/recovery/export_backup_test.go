package recovery_test

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/fsm"
	"jeton/internal/testing/testkit"
)

func TestADeletedServiceReturnsFromABackupWhileALeakedTokenStaysRevoked(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := commandtest.NewOperator(t).WithAccounts("shop/web", "shop/leaky", "shop/gone", "billing/api")
		w.Must("service", "create", "shop/orders", "--rule", "shop: accounts=shop/*", "--public", "/healthz")
		file := filepath.Join(t.TempDir(), "monday.backup")
		passphrase := "--passphrase-file=" + testkit.TempFile(t, "a long passphrase")
		w.Must("backup", "save", file, passphrase)
		live, liveJSON := w.Must("export", "shop"), w.Must("export", "-o", "json")

		w.Must("token", "revoke", "shop/leaky/t")
		w.Must("service", "delete", "shop/orders")
		w.Must("account", "delete", "shop/gone", "--force")
		w.Prints(w.Do("backup restore --dry-run", file, passphrase), exit.OK, "jeton export --from-backup")

		commandtest.Jeton(t, nil, "", "export", "--from-backup", file, passphrase, "-o", "json").Expect(t, exit.OK, liveJSON, "keep only")
		commandtest.Jeton(t, nil, "", "export", "--from-backup", file, passphrase, "mall").Expect(t, exit.Failed, "", "in the backup")
		exported := commandtest.Jeton(t, nil, "", "export", "--from-backup", file, passphrase, "shop")
		exported.Expect(t, exit.OK, live, "keep only")
		w.Prints(w.Apply(exported.Stdout), exit.OK, "Applied")
		w.Calls("shop/web", "GET /", http.StatusOK)
		w.Calls("shop/leaky", "GET /", http.StatusUnauthorized)
		w.Calls("shop/gone", "GET /", http.StatusUnauthorized)
	})
}

const goldenReleases = "../../../node/testdata/releases/"

func TestTheBackupsOfEveryReleaseExportWhatARestoredClusterDoes(t *testing.T) {
	t.Parallel()
	files, _ := filepath.Glob(goldenReleases + "*/*.backup")
	if len(files) == 0 {
		t.Fatal("no golden backups")
	}
	for _, file := range files {
		t.Run(strings.TrimPrefix(file, goldenReleases), func(t *testing.T) {
			testkit.Virtual(t, func(t *testing.T) {
				o := commandtest.NewOperator(t)
				o.Must("backup", "restore", file)
				commandtest.Jeton(t, nil, "", "export", "--from-backup", file).Expect(t, exit.OK, o.Must("export"), "keep only")
			})
		})
	}
}

func TestNothingIsExportedFromABackupThatCannotBeReadInFull(t *testing.T) {
	t.Parallel()
	intact, err := os.ReadFile(goldenReleases + "66b49c23/plain.backup")
	if err != nil {
		t.Fatal(err)
	}
	records := intact[:bytes.LastIndex(intact, []byte(`{"sha256"`))]
	newer := regexp.MustCompile(`"level":\d+`).ReplaceAll(records, fmt.Appendf(nil, `"level":%d`, fsm.Level+1))
	for problem, text := range map[string]string{
		"cut short":     string(records),
		"upgrade jeton": fmt.Sprintf("%s{\"sha256\":\"%x\"}\n", newer, sha256.Sum256(newer)),
	} {
		commandtest.Jeton(t, nil, text, "export", "--from-backup", "-").Expect(t, exit.Failed, "", problem)
	}
	commandtest.Jeton(t, nil, "", "export", "--from-backup", "").Expect(t, exit.Usage, "", "--from-backup is empty")
}
