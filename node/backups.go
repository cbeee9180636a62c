package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"jeton/internal/capacity"
	"jeton/internal/codes"
	"jeton/internal/system/localfile"
	"jeton/model/token"
	"jeton/node/settings"
	"jeton/ops/backup"
)

const (
	// backupName is the time to the millisecond, in UTC, the log index, and the cluster's UUID,
	// which an encrypted file does not show.
	backupName     = "jeton-%s-%d-%s.backup"
	backupNameTime = "20060102T150405.000Z"

	firstBackup = 10 * time.Second // after the start, when one is overdue
	retryBackup = time.Minute      // after a failure
)

// ownBackup matches the names of scheduled backups. Other files are never deleted.
// Up to 0.9.0, the names lack the UUID.
var ownBackup = regexp.MustCompile(`^jeton-(\d{8}T\d{6}\.\d{3}Z)-(\d+)(?:-([\w-]+))?\.backup$`)

// backups makes a backup at every interval and keeps the newest ones.
type backups struct {
	n *Node

	mu    sync.Mutex
	stats backupStats
}

// backupStats are the numbers of the backup metrics.
type backupStats struct {
	interval time.Duration // 0: there is none
	last     time.Time     // when the newest backup was made; zero: there is none
	failures uint64        // since the start
	size     int64         // of the newest one, in bytes; 0: not known since the start
	took     time.Duration // likewise
	noRoom   bool          // the latest attempt would have taken the disk's reserve
	failing  int           // how many of the latest attempts have failed
}

func (b *backups) read() backupStats {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.stats
}

// warning reports that scheduled backups fail. A single failure may come from an election.
func (b *backups) warning() codes.Problem {
	switch stats := b.read(); {
	case !stats.noRoom && stats.failing >= 2:
		return codes.ProblemBackupsFail.At(b.n.Name(), "scheduled backups fail at "+b.n.Name(), "look for the cause in that node's log")
	case !stats.noRoom:
		return codes.Problem{}
	}
	return codes.ProblemBackupsFail.At(b.n.Name(), "scheduled backups fail at "+b.n.Name()+": another backup would leave too little room on the disk of path.data",
		"enlarge the disk, move old backups off it, including any of a previous cluster, and lower backup.keep, or set backup.path to another disk")
}

// keep makes backups until the node stops. The interval starts at the end of the previous
// backup, so there is only one at a time.
func (b *backups) keep() {
	interval := b.n.opts.Settings.BackupInterval
	b.mu.Lock()
	b.stats.interval, b.stats.last = interval, newest(backupDir(b.n.opts.Settings), time.Now())
	wait := max(time.Until(b.stats.last.Add(interval)), min(interval, firstBackup))
	b.mu.Unlock()
	for {
		timer := time.NewTimer(min(wait, interval)) // wait is too long if the clock was set back
		select {
		case <-timer.C:
		case <-b.n.ctx.Done():
			timer.Stop()
			return
		}
		wait = interval
		if !b.one(b.n.ctx) {
			wait = min(interval, retryBackup)
		}
	}
}

// one makes a backup and deletes the surplus ones.
func (b *backups) one(ctx context.Context) bool {
	s := b.n.opts.Settings
	began := time.Now()
	name, size, err := b.write(ctx, s)
	sizeErr := backup.CheckSize(size)
	b.mu.Lock()
	_, b.stats.noRoom = errors.AsType[*capacity.DiskError](err)
	if err == nil && sizeErr == nil {
		b.stats.last, b.stats.size, b.stats.took = began, size, time.Since(began)
		b.stats.failing = 0
	} else {
		b.stats.failures++
		b.stats.failing++
	}
	b.mu.Unlock()
	if errors.Is(err, localfile.ErrNotDurable) { // without pruning, an attempt every minute would fill the disk
		b.n.log.Error("a backup was made, but its sync failed, so older backups are kept; check the disk", "error", err)
		return true
	}
	if err != nil {
		if b.n.ctx.Err() == nil {
			b.n.log.Error("cannot make a backup; trying again", "path", backupDir(s), "error", err)
		}
		return false
	}
	if sizeErr != nil { // another attempt would be as large, so it waits for the interval
		b.n.log.Error("a backup was made, but cannot be restored; delete records that are not needed", "file", name, "bytes", size, "error", sizeErr)
	} else {
		b.n.log.Info("a backup was made", "file", name, "bytes", size)
	}
	if others, err := prune(backupDir(s), s.BackupKeep, filepath.Base(name)); err != nil {
		b.n.log.Warn("cannot delete old backups", "path", backupDir(s), "error", err)
	} else if others > 0 {
		b.n.log.Info("this node keeps backups that may be of a different cluster; delete them when you no longer need them", "path", backupDir(s), "other_backups", others)
	}
	return true
}

func (b *backups) write(ctx context.Context, s settings.Settings) (path string, size int64, err error) {
	ctx, cancel := context.WithTimeout(ctx, s.RequestTimeout)
	defer cancel()
	passphrase, err := backupPassphrase(s)
	if err != nil {
		return "", 0, err
	}
	made, err := b.n.ops.SaveLocalBackup(ctx, passphrase)
	if err != nil {
		return "", 0, err
	}
	if err := localfile.MkdirPrivate(backupDir(s)); err != nil {
		return "", 0, err
	}
	stamp := time.UnixMilli(made.Made).UTC().Format(backupNameTime)
	path = filepath.Join(backupDir(s), fmt.Sprintf(backupName, stamp, made.State.Index(), made.State.Cluster().UUID))
	_, size, err = backup.WriteFile(path, false, passphrase.Reveal(), func(w io.Writer) error {
		_, err := made.WriteTo(b.n.reserve.Writer(capacity.ForBulkFiles, backupDir(s), w))
		return err
	})
	return path, size, err
}

// backupDir returns the directory of scheduled backups.
func backupDir(s settings.Settings) string {
	if s.BackupPath != "" {
		return s.BackupPath
	}
	return filepath.Join(s.PathData, "backups")
}

// backupPassphrase is read each time, so that it may be changed.
func backupPassphrase(s settings.Settings) (token.Secret, error) {
	if s.BackupPassphraseFile == "" {
		return token.Secret{}, nil
	}
	data, err := settings.ReadSecretFile(s.BackupPassphraseFile)
	if err != nil {
		return token.Secret{}, fmt.Errorf("setting [backup.passphrase_file]: %w", err)
	}
	text, err := localfile.Secret(data)
	if err != nil {
		return token.Secret{}, fmt.Errorf("setting [backup.passphrase_file]: %s: %w", s.BackupPassphraseFile, err)
	}
	if len(text) < backup.MinPassphrase {
		return token.Secret{}, fmt.Errorf("setting [backup.passphrase_file]: %s cannot be used: a passphrase needs at least %d bytes, and this one has %d", s.BackupPassphraseFile, backup.MinPassphrase, len(text))
	}
	return token.SecretFrom(text), nil
}

// ownFile is a scheduled backup.
type ownFile struct {
	name    string
	made    time.Time // by the clock at that time, which may have been wrong
	index   uint64
	cluster string // the UUID in the name, or ""
}

func parseOwn(name string) (ownFile, bool) {
	parts := ownBackup.FindStringSubmatch(name)
	if parts == nil {
		return ownFile{}, false
	}
	made, err := time.Parse(backupNameTime, parts[1])
	if err != nil {
		return ownFile{}, false
	}
	index, err := strconv.ParseUint(parts[2], 10, 64)
	return ownFile{name, made, index, parts[3]}, err == nil
}

// clusterUUID returns the UUID of the backup's cluster, or "" if neither its name nor its header shows that UUID.
func (f ownFile) clusterUUID(dir string) string {
	if f.cluster != "" {
		return f.cluster
	}
	file, err := os.Open(filepath.Join(dir, f.name))
	if err != nil {
		return ""
	}
	defer file.Close()
	r, err := backup.NewReader(file)
	if err != nil {
		return ""
	}
	return r.Meta().ClusterUUID
}

func ownBackups(dir string) ([]ownFile, error) {
	entries, err := os.ReadDir(dir)
	var files []ownFile
	for _, e := range entries {
		if f, own := parseOwn(e.Name()); own && e.Type().IsRegular() {
			files = append(files, f)
		}
	}
	return files, err
}

// newest is when the newest backup of the directory was made. It ignores times in the
// future: the clock was wrong then, and they must not delay the next backup.
func newest(dir string, now time.Time) time.Time {
	files, _ := ownBackups(dir) // an unreadable directory counts as empty
	var last time.Time
	for _, f := range files {
		if f.made.After(last) && !f.made.After(now) {
			last = f.made
		}
	}
	return last
}

// prune deletes all but the newest backups, and never the one that was just written. A
// backup that is too large to restore never displaces one that can be restored.
//
// It keeps the backups that may have records which the written backup's cluster never had, and returns their number.
// That includes an ancestor's backups, because a restore or a recovery may have used an older state. It also
// includes backups with a higher log index, because the index falls only if the cluster's disks were rolled back.
func prune(dir string, keep int, written string) (others int, err error) {
	all, err := ownBackups(dir)
	if err != nil {
		return 0, err
	}
	last, _ := parseOwn(written)
	files := slices.DeleteFunc(slices.Clone(all), func(f ownFile) bool { return f.index > last.index || f.clusterUUID(dir) != last.cluster })
	restorable := slices.DeleteFunc(slices.Clone(files), func(f ownFile) bool { return tooLarge(dir, f.name) })
	var replaced []string // by newer backups that can be restored
	if !tooLarge(dir, written) {
		replaced = superfluous(restorable, keep, written)
	}
	for _, name := range superfluous(files, keep, written) {
		if !tooLarge(dir, name) && !slices.Contains(replaced, name) {
			continue
		}
		if err := os.Remove(filepath.Join(dir, name)); err != nil {
			return 0, err
		}
	}
	return len(all) - len(files), nil
}

func tooLarge(dir, name string) bool {
	info, err := os.Stat(filepath.Join(dir, name))
	return err == nil && backup.CheckSize(info.Size()) != nil
}

// superfluous are the names of the backups to delete. Backups are ordered by log index,
// because a clock may be set back.
func superfluous(files []ownFile, keep int, written string) []string {
	files = slices.DeleteFunc(slices.Clone(files), func(f ownFile) bool { return f.name == written })
	slices.SortFunc(files, func(a, b ownFile) int {
		return cmp.Or(cmp.Compare(a.index, b.index), a.made.Compare(b.made), strings.Compare(a.name, b.name))
	})
	var names []string
	for _, f := range files[:max(len(files)-max(keep-1, 0), 0)] {
		names = append(names, f.name)
	}
	return names
}

// checkBackups finds errors at the start that would otherwise show at the first backup,
// which may be a day away. A member starts all the same, and tries again at each interval.
func (n *Node) checkBackups() error {
	s := n.opts.Settings
	if s.BackupInterval == 0 || n.repair != nil || n.supervisor.pausing() { // such a run must not depend on its disk
		return nil
	}
	err := checkBackups(s)
	if err == nil || n.id.Phase != phaseMember {
		return err
	}
	n.log.Error("cannot make backups with these settings; this node runs without them, and tries again", "error", err)
	n.backups.failed()
	return nil
}

func (b *backups) failed() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.stats.failures++
}

func checkBackups(s settings.Settings) error {
	if _, err := backupPassphrase(s); err != nil {
		return err
	}
	if err := writable(backupDir(s)); err != nil {
		return fmt.Errorf("setting [backup.path]: cannot write backups there: %w", err)
	}
	return nil
}

// writable creates the directory, if it does not exist, and writes a file to test it.
func writable(dir string) error {
	if err := localfile.MkdirPrivate(dir); err != nil {
		return err
	}
	f, err := os.CreateTemp(dir, ".check-*.tmp") // MkdirPrivate removes leftovers
	if err != nil {
		return err
	}
	if err := f.Close(); err != nil {
		return err
	}
	return os.Remove(f.Name())
}
