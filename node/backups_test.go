package node

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/node/settings"
	"jeton/ops/backup"
)

func wantPruned(t *testing.T, files []string, keep int, written string, left ...string) {
	t.Helper()
	dir := t.TempDir()
	for _, name := range files {
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := prune(dir, keep, written); err != nil {
		t.Fatal(err)
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, e := range entries {
		names = append(names, e.Name())
	}
	if slices.Sort(left); !slices.Equal(names, left) {
		t.Errorf("left are\n%q, want\n%q", names, left)
	}
}

func TestBackupsFromAWrongClockDoNotReplaceNewerOnes(t *testing.T) {
	const (
		ahead1  = "jeton-20990101T000000.000Z-8-uuid.backup"
		ahead2  = "jeton-20990101T000100.000Z-9-uuid.backup"
		before  = "jeton-20260101T000000.000Z-10-uuid.backup"
		written = "jeton-20260101T000100.000Z-11-uuid.backup"
	)
	wantPruned(t, []string{ahead1, ahead2, before, written}, 2, written, before, written)
	wantPruned(t, []string{ahead1, ahead2, before, written}, 1, written, written)
	wantPruned(t, []string{ahead1, ahead2, before, written}, 3, written, ahead2, before, written)
}

func TestTheLatestBackupIsNeverDeleted(t *testing.T) {
	const (
		ahead1  = "jeton-20990101T000000.000Z-9-uuid.backup"
		ahead2  = "jeton-20990101T000100.000Z-9-uuid.backup"
		written = "jeton-20260101T000100.000Z-9-uuid.backup" // nothing has changed since
	)
	wantPruned(t, []string{ahead1, ahead2, written}, 1, written, written)
	wantPruned(t, []string{ahead1, ahead2, written}, 2, written, ahead2, written)
}

func TestBackupsOfADifferentOrUnknownHistoryAreKept(t *testing.T) {
	const (
		different  = "jeton-20260101T000000.000Z-5-other_-uuid.backup"
		unreadable = "jeton-20260101T000000.000Z-6.backup"
		copied     = "jeton-20260102T000000.000Z-7-uuid-copy.backup"
		rolledBack = "jeton-20260102T000000.000Z-9000-uuid.backup"
		oldest     = "jeton-20260103T000000.000Z-8-uuid.backup"
		before     = "jeton-20260103T000000.000Z-9-uuid.backup"
		written    = "jeton-20260104T000000.000Z-10-uuid.backup"
		mine       = "jeton-of-mine.backup"
	)
	kept := []string{different, unreadable, copied, rolledBack, before, written, mine}
	wantPruned(t, append(kept, oldest), 2, written, kept...)
}

func TestABackupTimeInTheFutureIsIgnored(t *testing.T) {
	dir := t.TempDir()
	now := time.Date(2026, 1, 2, 0, 0, 0, 0, time.UTC)
	for _, name := range []string{"jeton-20260101T000000.000Z-9-uuid.backup", "jeton-20990101T000000.000Z-8-uuid.backup"} {
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if last := newest(dir, now); !last.Equal(now.Add(-24 * time.Hour)) {
		t.Errorf("it was made at %s", last)
	}
}

// withBackups are settings whose schedule can work.
func withBackups(t *testing.T) settings.Settings {
	t.Helper()
	dir := t.TempDir()
	pass := filepath.Join(dir, "pass")
	if err := os.WriteFile(pass, []byte("\uFEFFtwelve bytes\r\n"), 0o600); err != nil { // as Windows' editors save it
		t.Fatal(err)
	}
	return settings.Settings{BackupInterval: time.Hour, BackupPath: filepath.Join(dir, "backups"), BackupPassphraseFile: pass}
}

func TestUnusableBackupSettingsAreReportedAtStartup(t *testing.T) {
	for about, c := range map[string]struct {
		spoil func(s *settings.Settings) error
		says  []string
	}{
		"no such file":  {func(s *settings.Settings) error { return os.Remove(s.BackupPassphraseFile) }, []string{"[backup.passphrase_file]", "no such file"}},
		"for everybody": {func(s *settings.Settings) error { return os.Chmod(s.BackupPassphraseFile, 0o644) }, []string{"[backup.passphrase_file]", "mode 0644", "chmod 600"}},
		"too short": {func(s *settings.Settings) error {
			return os.WriteFile(s.BackupPassphraseFile, []byte("eleven byte\n"), 0o600)
		}, []string{"[backup.passphrase_file]", "at least 12 bytes"}},
		"no directory": {func(s *settings.Settings) error { return os.WriteFile(s.BackupPath, nil, 0o600) }, []string{"[backup.path]"}},
	} {
		t.Run(about, func(t *testing.T) {
			s := withBackups(t)
			if err := checkBackups(s); err != nil {
				t.Fatalf("before it was spoilt: %v", err)
			}
			if passphrase, err := backupPassphrase(s); err != nil || passphrase.Reveal() != "twelve bytes" {
				t.Errorf("a passphrase of %d bytes, %v", len(passphrase.Reveal()), err)
			}
			if err := os.RemoveAll(s.BackupPath); err != nil {
				t.Fatal(err)
			}
			if err := c.spoil(&s); err != nil {
				t.Fatal(err)
			}
			err := checkBackups(s)
			for _, want := range c.says {
				if err == nil || !strings.Contains(err.Error(), want) {
					t.Errorf("%v does not say %q", err, want)
				}
			}
		})
	}
}

// A cluster must not lose a voter because of a file that only backups need.
func TestAMemberRunsWithoutBackupsAndReportsIt(t *testing.T) {
	s := withBackups(t)
	if err := os.Remove(s.BackupPassphraseFile); err != nil {
		t.Fatal(err)
	}
	var logged bytes.Buffer
	n := &Node{supervisor: new(supervisor), opts: Options{Settings: s}, log: slog.New(slog.NewTextHandler(&logged, nil)), id: &identity{}}
	n.backups = &backups{n: n}
	if err := n.checkBackups(); err == nil {
		t.Error("a node that is not a member yet starts")
	}
	n.id.Phase = phaseMember
	if err := n.checkBackups(); err != nil {
		t.Error(err)
	}
	if !strings.Contains(logged.String(), "level=ERROR") || n.backups.read().failures != 1 {
		t.Errorf("%d failures, and the log: %s", n.backups.read().failures, &logged)
	}
	n.opts.Settings.BackupInterval = 0
	n.id.Phase = ""
	if err := n.checkBackups(); err != nil {
		t.Errorf("without a schedule: %v", err)
	}
}

func TestCheckingTheBackupDirectoryLeavesNoFile(t *testing.T) {
	s := withBackups(t)
	if err := checkBackups(s); err != nil {
		t.Fatal(err)
	}
	if left, err := os.ReadDir(s.BackupPath); err != nil || len(left) != 0 {
		t.Errorf("%v, %v", left, err)
	}
}

func TestABackupThatIsTooLargeDisplacesNoneThatCanBeRestored(t *testing.T) {
	const small, large = 1, backup.MaxSize + 1
	dir := t.TempDir()
	for i, step := range []struct {
		size int64
		left []uint64
	}{
		{small, []uint64{0}},
		{large, []uint64{0, 1}},
		{large, []uint64{0, 1, 2}},
		{large, []uint64{0, 2, 3}},
		{small, []uint64{0, 3, 4}},
		{small, []uint64{4, 5}},
	} {
		name := fmt.Sprintf(backupName, "20260504T120000.000Z", i, "uuid")
		path := filepath.Join(dir, name)
		if err := errors.Join(os.WriteFile(path, nil, 0o600), os.Truncate(path, step.size)); err != nil {
			t.Fatal(err)
		}
		if _, err := prune(dir, 2, name); err != nil {
			t.Fatal(err)
		}
		files, err := ownBackups(dir)
		var left []uint64
		for _, f := range files {
			left = append(left, f.index)
		}
		if err != nil || !slices.Equal(left, step.left) {
			t.Fatalf("after backup %d, %v are left, want %v (%v)", i, left, step.left, err)
		}
	}
}
