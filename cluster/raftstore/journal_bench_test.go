package raftstore

import (
	"fmt"
	"testing"
	"time"
)

// BenchmarkJournal appends single entries to a store with a journal and to a store without one, in turns. The times
// include the moves into bbolt. "of-bolt" is the ratio of the rates.
func BenchmarkJournal(b *testing.B) {
	for _, size := range []int{300, 30_000, maxJournaled - 100} {
		b.Run(fmt.Sprintf("bytes=%d", size), func(b *testing.B) {
			stores := [2]*Store{openWithChecksums(b, b.TempDir()), openWithChecksums(b, b.TempDir())}
			stores[1].UseJournal()
			var took [2]time.Duration
			for index := uint64(1); b.Loop(); index++ {
				for i, s := range stores {
					entry, began := entryOf(index, size), time.Now()
					must(b, s.Log.StoreLog(entry))
					took[i] += time.Since(began)
				}
			}
			b.ReportMetric(took[0].Seconds()/took[1].Seconds(), "of-bolt")
			b.ReportMetric(float64(took[1].Microseconds())/float64(b.N), "µs/append")
		})
	}
}
