//go:build linux

package ageing

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
	"time"
)

// size is a number of bytes.
type size int64

const mib size = 1 << 20

func (s size) String() string { return fmt.Sprintf("%.1f MiB", float64(s)/float64(mib)) }

// A bound returns the most that the directory raft may take, given the largest snapshot so far.
type bound func(snapshot size) size

func usualBound(snapshot size) size { return 3*snapshot + 4*max(snapshot, 16*mib) + 18*mib }
func floodBound(snapshot size) size { return 4*snapshot + 8*max(snapshot, 16*mib) + 18*mib }

// volume is the disk of one node. It samples its directory raft until the test ends.
type volume struct {
	t   *testing.T
	dir string

	mu             sync.Mutex
	raft, snapshot size // the largest so far
}

func mountVolume(t *testing.T, dir string, capacity size) *volume {
	must(t, os.MkdirAll(dir, 0o700))
	err := errNoMounts
	if err == nil {
		err = syscall.Mount("tmpfs", dir, "tmpfs", 0, fmt.Sprintf("size=%d,mode=0700", capacity))
	}
	if err != nil {
		t.Skipf("nothing can be mounted here: %v", err)
	}
	v := &volume{t: t, dir: dir}
	var sampling sync.WaitGroup
	sampling.Go(func() {
		for ; t.Context().Err() == nil; time.Sleep(100 * time.Millisecond) {
			v.peaks()
		}
	})
	t.Cleanup(func() {
		sampling.Wait()
		must(t, syscall.Unmount(dir, syscall.MNT_DETACH))
	})
	return v
}

// peaks takes a sample, and returns the largest sizes so far of the directory raft and of a snapshot.
func (v *volume) peaks() (raft, snapshot size) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.raft = max(v.raft, v.sizeOf("raft"))
	for _, file := range v.files("raft/snapshots/*/state.bin") {
		v.snapshot = max(v.snapshot, v.sizeOf(file))
	}
	return v.raft, v.snapshot
}

func (v *volume) files(pattern string) []string {
	files, _ := fs.Glob(os.DirFS(v.dir), pattern) // only a malformed pattern is an error
	return files
}

// sizeOf adds up the lengths of the files at or below a path. It skips files that the node deletes meanwhile.
func (v *volume) sizeOf(path string) (total size) {
	_ = filepath.Walk(filepath.Join(v.dir, path), func(_ string, info fs.FileInfo, err error) error {
		if err == nil && !info.IsDir() {
			total += size(info.Size())
		}
		return nil
	})
	return total
}

func (v *volume) free() size {
	var stat syscall.Statfs_t
	must(v.t, syscall.Statfs(v.dir, &stat))
	return size(stat.Bavail) * size(stat.Bsize)
}

// fillUntil writes a file that leaves only that much space.
func (v *volume) fillUntil(free size) {
	file, err := os.Create(filepath.Join(v.dir, "ballast"))
	must(v.t, err)
	defer file.Close()
	// The steps are small, because a signal undoes a whole call.
	for filled := size(0); v.free() > free; filled = v.sizeOf("ballast") {
		err := syscall.Fallocate(int(file.Fd()), 0, int64(filled), int64(mib/4))
		if !errors.Is(err, syscall.EINTR) {
			must(v.t, err)
		}
	}
}

func (v *volume) makeRoom() { must(v.t, os.Remove(filepath.Join(v.dir, "ballast"))) }
