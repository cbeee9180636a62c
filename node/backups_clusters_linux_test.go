package node_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
	"time"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

// startBackingUp starts a cluster that keeps two backups in dir.
func startBackingUp(t *testing.T, dir, passphraseFile string, log *logBook) *nodetest.Node {
	t.Helper()
	return nodetest.StartWith(t, 1, nodetest.Options{Tune: func(name string, o *node.Options) {
		log.tune(name, o)
		o.Settings.BackupPath, o.Settings.BackupKeep, o.Settings.BackupPassphraseFile = dir, 2, passphraseFile
	}}).Nodes[0]
}

// backUp makes scheduled backups, and returns the files of dir.
func backUp(t *testing.T, n *nodetest.Node, dir string, times int) []string {
	t.Helper()
	for range times {
		time.Sleep(time.Second) // a backup's name has its time
		n.BackUp(t.Context())
	}
	files, err := filepath.Glob(filepath.Join(dir, "*"))
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// renameAsRelease090 gives backups the names that release 0.9.0 gives them, and returns those names.
func renameAsRelease090(t *testing.T, files []string) (renamed []string) {
	t.Helper()
	afterIndex := regexp.MustCompile(`(\.\d{3}Z-\d+).*\.backup$`)
	for _, file := range files {
		name := afterIndex.ReplaceAllString(file, "$1.backup")
		if err := os.Rename(file, name); err != nil {
			t.Fatal(err)
		}
		renamed = append(renamed, name)
	}
	return renamed
}

func TestANewClusterKeepsTheBackupsOfALostCluster(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ encrypted, of090, restored bool }{
		"plain":            {},
		"encrypted":        {encrypted: true},
		"of release 0.9.0": {of090: true},
		"restored":         {restored: true},
	} {
		t.Run(name, func(t *testing.T) {
			testkit.Virtual(t, func(t *testing.T) {
				dir, passphraseFile := t.TempDir(), ""
				if c.encrypted {
					passphraseFile = filepath.Join(t.TempDir(), "passphrase")
					testkit.WriteFile(t, passphraseFile, "correct horse battery\n")
				}
				lost := startBackingUp(t, dir, passphraseFile, new(logBook))
				story.Create(t, lost, "precious")
				precious := backUp(t, lost, dir, 2)
				lost.Stop()
				if c.of090 {
					precious = renameAsRelease090(t, precious)
				}

				var log logBook
				n := startBackingUp(t, dir, "", &log)
				if c.restored {
					story.Must(t, n, "POST", "/_jeton/backup/_restore", testkit.ReadFile(t, precious[1]))
				}
				for _, token := range []string{"a", "b", "c"} { // the log index passes the lost cluster's
					story.Create(t, n, token)
				}
				files := backUp(t, n, dir, 3)
				if len(files) != 4 || !slices.Contains(files, precious[0]) || !slices.Contains(files, precious[1]) {
					t.Errorf("the directory has %q, want two new backups beside %q", files, precious)
				}
				if log.Count("other_backups=2") == 0 {
					t.Errorf("the log does not mention the lost cluster's backups:\n%s", &log.Log)
				}
			})
		})
	}
}

func TestAnUpgradedClusterDeletesItsBackupsOfRelease090(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		dir := t.TempDir()
		n := startBackingUp(t, dir, "", new(logBook))
		old := renameAsRelease090(t, backUp(t, n, dir, 2))
		if files := backUp(t, n, dir, 1); len(files) != 2 || files[0] != old[1] {
			t.Errorf("the directory has %q, want a new backup beside %s", files, old[1])
		}
		if files := backUp(t, n, dir, 1); len(files) != 2 || slices.Contains(files, old[1]) {
			t.Errorf("the directory has %q, want two new backups", files)
		}
	})
}
