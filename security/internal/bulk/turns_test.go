package bulk

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestATeamWaitsForOneBatchOfABusyTeam(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var turns Turns
		for range 10 {
			go func() {
				if done, err := turns.Take(t.Context(), "shop"); err == nil {
					time.Sleep(time.Second)
					done()
				}
			}()
		}
		synctest.Wait()
		start := time.Now()
		if _, err := turns.Take(t.Context(), "billing"); err != nil || time.Since(start) != time.Second {
			t.Errorf("waited %v, %v", time.Since(start), err)
		}
	})
}
