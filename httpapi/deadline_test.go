package httpapi

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"jeton/auth"
)

func TestARequestSetsItsOwnTimeout(t *testing.T) {
	for uri, want := range map[string]time.Duration{
		"/_jeton/backup/_restore":                        20 * time.Second,
		"/_jeton/backup/_restore?timeout=3s":             3 * time.Second,
		"/_jeton/backup/_restore?timeout=1500ms":         1500 * time.Millisecond,
		"/_jeton/backup/_restore?timeout=0":              MinTimeout,
		"/_jeton/backup/_restore?timeout=1nanos":         MinTimeout,
		"/_jeton/backup/_restore?timeout=-1":             MaxTimeout,
		"/_jeton/backup/_restore?timeout=1d":             MaxTimeout,
		"/_jeton/backup/_restore?timeout=9999999999999d": MaxTimeout,
	} {
		w := newWorld(func(c *auth.Config) { c.AuthTimeout = 2 * MaxTimeout })
		synctest.Test(t, func(t *testing.T) {
			var given time.Duration
			w.log.onRound = func(ctx context.Context) {
				deadline, _ := ctx.Deadline()
				given = time.Until(deadline)
			}
			h := New(w.with(Config{RequestTimeout: 20 * time.Second}))
			if askHandler(h, "GET", uri, ""); given != want {
				t.Errorf("%s: %v, want %v", uri, given, want)
			}
		})
	}
}

func TestHealthWaitsForTheRequestedConditions(t *testing.T) {
	for uri, want := range map[string]struct {
		status int
		took   time.Duration
	}{
		"/_cluster/health":                                             {200, 0},
		"/_cluster/health?wait_for_status=red":                         {200, 0},
		"/_cluster/health?wait_for_status=yellow":                      {200, healthPollInterval},
		"/_cluster/health?wait_for_status=green":                       {200, 2 * healthPollInterval},
		"/_cluster/health?wait_for_nodes=3":                            {200, 2 * healthPollInterval},
		"/_cluster/health?wait_for_nodes=>%3D2":                        {200, healthPollInterval},
		"/_cluster/health?wait_for_status=yellow&wait_for_nodes=gt(2)": {200, 2 * healthPollInterval},
		"/_cluster/health?wait_for_nodes=4&timeout=3s":                 {408, 3 * time.Second},
	} {
		w := newWorld()
		w.silent = []string{"id0", "id1", "id2", "id3"}
		w.onAsk = func() { w.silent = w.silent[min(1, len(w.silent)-1):] } // one more node answers each time, except the last
		synctest.Test(t, func(t *testing.T) {
			start := time.Now()
			a := w.ask("GET " + uri)
			if took := time.Since(start); a.Code != want.status || took != want.took {
				t.Errorf("%s: %d after %v, want %d after %v", uri, a.Code, took, want.status, want.took)
			}
		})
	}
}

func TestAStoppingNodeDoesNotWaitForHealth(t *testing.T) {
	w := newWorld()
	w.silent = []string{"id1", "id2", "id3"}
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		const stopsAfter = time.Second
		h := New(w.with(Config{Stopping: func() bool { return time.Since(start) >= stopsAfter }}))
		a := askHandler(h, "GET", "/_cluster/health?wait_for_status=green&timeout=20s", "")
		if took := time.Since(start); a.Code != 408 || took != stopsAfter {
			t.Errorf("%d after %s: %s", a.Code, took, a.Body)
		}
	})
}

func TestNodeCountsCompare(t *testing.T) {
	for condition, want := range map[string][3]bool{ // for 1, 2 and 3 nodes
		"2": {false, true, false}, ">=2": {false, true, true}, "<=2": {true, true, false}, ">2": {false, false, true}, "<2": {true, false, false},
		"ge(2)": {false, true, true}, "le(2)": {true, true, false}, "gt(2)": {false, false, true}, "lt(2)": {true, false, false},
	} {
		for n := 1; n <= 3; n++ {
			if got := holds(condition, n); got != want[n-1] {
				t.Errorf("%d nodes satisfy %s: %v", n, condition, got)
			}
		}
	}
}
