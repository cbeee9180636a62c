package raftstore

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"testing"

	"github.com/hashicorp/raft"
)

func TestAnUnlockedReadReturnsNoDamagedEntry(t *testing.T) {
	t.Parallel()
	s := openWithChecksums(t, t.TempDir())
	appendEach(t, s, 1, 3)
	flipText(t, s.file.path, "entry 2;")
	for index, want := range []bool{false, true, false, true, false} {
		if got := s.file.readUnlocked(uint64(index), new(raft.Log)); got != want {
			t.Errorf("entry %d was found: %t", index, got)
		}
	}
}

// interruptedFile calls a function before each read beyond the meta pages.
type interruptedFile struct {
	file      io.ReaderAt
	interrupt func()
}

func (f interruptedFile) ReadAt(p []byte, offset int64) (int, error) {
	if offset >= 2*int64(os.Getpagesize()) {
		f.interrupt()
	}
	return f.file.ReadAt(p, offset)
}

func TestALookupNoticesAConcurrentCommit(t *testing.T) {
	t.Parallel()
	s := openWithChecksums(t, t.TempDir())
	appendEach(t, s, 1, 3)
	file := interruptedFile{s.file.file, sync.OnceFunc(func() { must(t, s.Log.DeleteRange(3, 3)) })}
	if value, err := getFromBolt(file, logsBucket, binary.BigEndian.AppendUint64(nil, 3)); !errors.Is(err, errBoltChanged) {
		t.Fatalf("the lookup returned %q, %v", value, err)
	}
}

// BenchmarkCatchUp reads old entries in order, as a leader does for a member that is behind.
func BenchmarkCatchUp(b *testing.B) {
	const behind, batch = 20_000, 16
	for _, writing := range []bool{false, true} {
		b.Run(fmt.Sprintf("writing=%t", writing), func(b *testing.B) {
			log, last := openWithChecksums(b, b.TempDir()).file, uint64(0)
			add := func(count int) {
				entries := make([]*raft.Log, count)
				for i := range entries {
					last++
					entries[i] = entryOf(last, 300)
				}
				if err := log.StoreLogs(entries); err != nil {
					b.Error(err)
				}
			}
			add(behind)
			ctx, stop := context.WithCancel(b.Context())
			var writer sync.WaitGroup
			writer.Go(func() {
				for writing && ctx.Err() == nil {
					add(batch)
				}
			})
			for i := uint64(0); b.Loop(); i++ {
				if err := log.GetLog(1+i%behind, new(raft.Log)); err != nil {
					b.Error(err)
				}
			}
			stop()
			writer.Wait()
			b.ReportMetric(float64(last-behind)/b.Elapsed().Seconds(), "appended/s")
		})
	}
}
