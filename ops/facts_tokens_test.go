package ops

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"jeton/store/tokens"
)

func TestTabsShareOneWholeScanUntilItIsOld(t *testing.T) {
	var passes atomic.Int32
	scan := tokens.TokenScan{Count: minSharedTokens, Tokens: func(yield func(tokens.TokenInfo) bool) {
		passes.Add(1)
		yield(tokens.TokenInfo{})
	}, Leftovers: func(func(string, int) bool) {}, KeptDelegations: func(func(string) bool) {}}
	disconnected, cancel := context.WithCancel(t.Context())
	cancel()
	var shared SharedScans
	start := time.Now()
	for _, step := range []struct {
		after  time.Duration
		passes int32
	}{{0, 1}, {scanAge - 1, 1}, {scanAge, 2}, {-time.Hour, 3}} {
		var tabs sync.WaitGroup
		for range 8 {
			tabs.Go(func() {
				if got := shared.summarize(disconnected, scan, start.Add(step.after)); got.Total != 1 {
					t.Errorf("a tab got %+v", got)
				}
			})
		}
		if tabs.Wait(); passes.Load() != step.passes {
			t.Errorf("after %s: %d passes, want %d", step.after, passes.Load(), step.passes)
		}
	}
}
