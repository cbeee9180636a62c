package raftstore

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// BenchmarkChecksums appends entries through the checks and through raft-boltdb alone, in turns. Both use one
// file, because two files differ by more than the checks cost. "of-bare" is the median ratio of their rates.
func BenchmarkChecksums(b *testing.B) {
	for _, batch := range []int{1, 64} {
		b.Run(fmt.Sprintf("entries=%d", batch), func(b *testing.B) {
			checked, index := openWithChecksums(b, b.TempDir()).file, uint64(0)
			turn := func(log raft.LogStore) (took time.Duration) {
				checked.transaction = 0 // or the other turn's writes would count as another program's
				for range 10 {
					entries := make([]*raft.Log, batch)
					for i := range entries {
						index++
						entries[i] = entryOf(index, 300)
					}
					began := time.Now()
					must(b, log.StoreLogs(entries))
					took += time.Since(began)
				}
				return took
			}
			var ratios []float64
			for b.Loop() {
				ratios = append(ratios, turn(checked.bolt).Seconds()/turn(checked).Seconds())
			}
			slices.Sort(ratios)
			b.ReportMetric(ratios[len(ratios)/2], "of-bare")
		})
	}
}
