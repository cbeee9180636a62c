package raftstore

import (
	"fmt"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// BenchmarkChecksums appends the same entries to the store and to raft-boltdb alone, in turn. "of-bare" is the
// median ratio of their rates. It has the whole cost of a checked write, which a node's other work would dilute.
func BenchmarkChecksums(b *testing.B) {
	for _, batch := range []int{1, 64} {
		b.Run(fmt.Sprintf("entries=%d", batch), func(b *testing.B) {
			bare, err := openLog(filepath.Join(b.TempDir(), logFile))
			must(b, err)
			defer bare.Close()
			stores := [2]raft.LogStore{bare, openWithChecksums(b, b.TempDir()).file}
			var ratios []float64
			for index := uint64(1); b.Loop(); index += uint64(batch) {
				entries := make([]*raft.Log, batch)
				for i := range entries {
					entries[i] = entryOf(index+uint64(i), 300)
				}
				var took [2]time.Duration
				for _, i := range [2]int{len(ratios) % 2, 1 - len(ratios)%2} {
					began := time.Now()
					must(b, stores[i].StoreLogs(entries))
					took[i] = time.Since(began)
				}
				ratios = append(ratios, took[0].Seconds()/took[1].Seconds())
			}
			slices.Sort(ratios)
			b.ReportMetric(ratios[len(ratios)/2], "of-bare")
		})
	}
}
