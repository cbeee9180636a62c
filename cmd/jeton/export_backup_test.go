package main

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

	"jeton/fsm"
	"jeton/internal/testing/testkit"
)

func TestADeletedServiceReturnsFromABackupWhileALeakedTokenStaysRevoked(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := newOwner(newOperator(t), "shop/web", "shop/leaky", "shop/gone", "billing/api")
		w.must("service", "create", "shop/orders", "--rule", "shop: accounts=shop/*", "--public", "/healthz")
		file := filepath.Join(t.TempDir(), "monday.backup")
		w.must("backup", "save", file, "--passphrase-file", savedAs(t, "a long passphrase"))
		live, liveJSON := w.must("export", "shop"), w.must("export", "-o", "json")

		w.must("token", "revoke", "shop/leaky/t")
		w.must("service", "delete", "shop/orders")
		w.must("account", "delete", "shop/gone", "--force")
		w.prints(w.do("backup restore --dry-run", file), exitOK, "jeton export --from-backup")

		jeton(t, nil, "", "export", "--from-backup", file, "-o", "json").expect(t, exitOK, liveJSON, "keep only")
		jeton(t, nil, "", "export", "--from-backup", file, "mall").expect(t, exitFailed, "", "in the backup")
		exported := jeton(t, nil, "", "export", "--from-backup", file, "shop")
		exported.expect(t, exitOK, live, "keep only")
		w.prints(w.apply(exported.stdout), exitOK, "Applied")
		w.calls("shop/web", "GET /", http.StatusOK)
		w.calls("shop/leaky", "GET /", http.StatusUnauthorized)
		w.calls("shop/gone", "GET /", http.StatusUnauthorized)
	})
}

const goldenReleases = "../../node/testdata/releases/"

func TestTheBackupsOfEveryReleaseExportWhatARestoredClusterDoes(t *testing.T) {
	t.Parallel()
	files, _ := filepath.Glob(goldenReleases + "*/*.backup")
	if len(files) == 0 {
		t.Fatal("no golden backups")
	}
	for _, file := range files {
		t.Run(strings.TrimPrefix(file, goldenReleases), func(t *testing.T) {
			testkit.Virtual(t, func(t *testing.T) {
				o := newOperator(t)
				o.must("backup", "restore", file)
				o.env = append(o.env[:2:2], "JETON_PASSWORD=golden-elastic")
				jeton(t, nil, "", "export", "--from-backup", file).expect(t, exitOK, o.must("export"), "keep only")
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
		jeton(t, nil, text, "export", "--from-backup", "-").expect(t, exitFailed, "", problem)
	}
	jeton(t, nil, "", "export", "--from-backup", "").expect(t, exitUsage, "", "--from-backup is empty")
}
