package workload

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
)

func heapInUse() int {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int(stats.HeapAlloc)
}

func TestTheIndexNeedsLittleMemoryWhateverThePatternsAre(t *testing.T) {
	const trusts, perTrust = 20, 8 << 10
	for name, pattern := range map[string]func(trust int) string{
		"many stars":        func(i int) string { return fmt.Sprint(i, strings.Repeat("*a", 500)) },
		"the same stars":    func(int) string { return strings.Repeat("*a", 512) },
		"many short claims": func(i int) string { return fmt.Sprint(i) },
	} {
		var stored []map[string]string
		for i := range trusts {
			claims := map[string]string{}
			for c := range 32 {
				claims[fmt.Sprint("c", c)] = pattern(i)
			}
			stored = append(stored, claims)
		}
		var index Index[int]
		before := heapInUse()
		for i, claims := range stored {
			index.Add(i, compiled(t, claims))
		}
		if used := heapInUse() - before; used > trusts*perTrust {
			t.Errorf("%s: %d bytes for each trust", name, used/trusts)
		}
		for i, claims := range stored {
			index.Remove(i, compiled(t, claims))
		}
		if !index.Empty() {
			t.Errorf("%s: trusts are left", name)
		}
	}
}
