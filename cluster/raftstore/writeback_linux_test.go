package raftstore

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"golang.org/x/sys/unix"

	"jeton/internal/testing/disktest"
	"jeton/internal/testing/testkit"
)

// After a failed writeback, ext4 keeps the new page in its cache and marks it clean. So reads return the page, and
// the next sync succeeds, although the device lacks the page.

func TestAnAppendOutlastsAFailedWritebackOfItsMetaPage(t *testing.T) {
	onExt4(t, func(t *testing.T, w *failedWriteback) {
		syncs := 0
		err := w.appendEntry(func(op disktest.Op) unix.Errno {
			if op == disktest.Pwrite {
				return 0
			}
			if syncs++; syncs == 2 { // the first retry fails too
				w.repair()
			}
			return 0
		})
		if err != nil {
			t.Fatalf("the append fails, although it has taken effect: %v\n%s", err, &w.output)
		}
		if last := w.lastOnDevice(); last != appendedEntry {
			t.Errorf("entry %d is confirmed, but the log on the device ends at %d", appendedEntry, last)
		}
	})
}

// A start that trusted the cache would reuse pages that the device's log still needs.
func TestAStartIgnoresACachedMetaPageThatTheDeviceLacks(t *testing.T) {
	onExt4(t, func(t *testing.T, w *failedWriteback) {
		err := w.appendEntry(func(disktest.Op) unix.Errno {
			_ = w.writer.Process.Kill() // the exit status shows whether that has worked
			return unix.EIO
		})
		if w.writer.ProcessState.Exited() {
			t.Errorf("the writer does not wait for the device: %v\n%s", err, &w.output)
		}
		w.repair()
		if last := w.lastOnDevice(); last != appendedEntry-1 {
			t.Fatalf("the writeback has not failed: the log on the device ends at %d", last)
		}
		if last := held(t, openDisk(t, w.disk.Dir).Log)[1]; last != appendedEntry-1 {
			t.Errorf("the store starts with entry %d, which the device lacked", last)
		}
	})
}

const (
	appendedEntry = 11
	// writerVariable has the store's directory, in the process that appends the entry.
	writerVariable = "TEST_APPEND_TO"
)

// failedWriteback is a store on ext4, and a process whose append to that store meets a failing device.
type failedWriteback struct {
	t      *testing.T
	disk   disktest.Disk
	writer *exec.Cmd
	output testkit.Log
	repair func() // nil until the device fails
}

// onExt4 runs a test with a stopped store whose log ends before appendedEntry.
func onExt4(t *testing.T, test func(*testing.T, *failedWriteback)) {
	if dir := os.Getenv(writerVariable); dir != "" {
		appendEach(t, openDisk(t, dir), appendedEntry, appendedEntry)
		return
	}
	t.Parallel()
	disktest.InNamespace(t, func(t *testing.T) {
		w := &failedWriteback{t: t, disk: disktest.Ext4(t)}
		s := openWithChecksums(t, w.disk.Dir)
		appendEach(t, s, 1, appendedEntry-1)
		must(t, s.Close())
		test(t, w)
	})
}

// appendEntry runs the writer, and returns how it has exited. The device fails just before the sync of the append's
// meta page. The writer's later writes and syncs of the log go to decide.
func (w *failedWriteback) appendEntry(decide func(disktest.Op) unix.Errno) error {
	t, path := w.t, filepath.Join(w.disk.Dir, logFile)
	w.writer = exec.CommandContext(testkit.Within(t, testkit.Patience), os.Args[0], "-test.run=^"+t.Name()+"$")
	w.writer.Env = append(os.Environ(), writerVariable+"="+w.disk.Dir)
	w.writer.Stdout, w.writer.Stderr = &w.output, &w.output

	var before uint64 // the last transaction without the entry
	var mu sync.Mutex // the race detector cannot see that the writer's calls follow each other
	thread := disktest.NewThread(t, func(call disktest.Call) unix.Errno {
		mu.Lock()
		defer mu.Unlock()
		if filepath.Base(call.Path) != logFile {
			return 0
		}
		if w.repair != nil {
			return decide(call.Op)
		}
		cached := []byte(testkit.ReadFile(t, path))
		meta, err := readBoltMeta(bytes.NewReader(cached))
		must(t, err)
		if !bytes.Contains(cached, entryOf(appendedEntry, 0).Data) {
			before = meta.Transaction
		} else if meta.Transaction > before {
			w.repair = w.disk.FailWriteback(t, path, int64(meta.Transaction%2)*int64(os.Getpagesize()))
		}
		return 0
	}, disktest.Pwrite, disktest.Fdatasync, disktest.Fsync)
	thread.Do(func() {
		mu.Lock()
		defer mu.Unlock()
		must(t, w.writer.Start())
	})
	err := w.writer.Wait()
	mu.Lock()
	defer mu.Unlock()
	if w.repair == nil {
		t.Fatalf("the writer has synced no meta page: %v\n%s", err, &w.output)
	}
	t.Cleanup(w.repair)
	return err
}

// lastOnDevice returns the last index that a start would find after a power cut.
func (w *failedWriteback) lastOnDevice() uint64 {
	return held(w.t, openDisk(w.t, w.disk.AfterPowerCut(w.t).Dir).Log)[1]
}
