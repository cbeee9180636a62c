package guards_test

import (
	"encoding/json"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// audited is a guarded service whose calls the audit log must have, or else say that it lacks.
type audited struct {
	*guarded
	web   nodetest.Option
	since time.Time
	calls int
}

func startAudited(t *testing.T, nodes int, record string) *audited {
	c := nodetest.StartWith(t, nodes, nodetest.Options{Settings: []string{story.AuditOn}})
	story.Must(t, c.Leader(), http.MethodPut, guardedPath, record)
	a := &audited{web: nodetest.Bearer(accountToken(t, c, "shop/web", "t")), guarded: startGuard(t, c, guardedName, c.Nodes...)}
	a.learn(http.MethodGet, "/", a.web)
	a.begin()
	return a
}

// begin leaves the earlier calls and gaps out of the search.
func (a *audited) begin() {
	time.Sleep(35 * time.Second)
	a.since, a.calls = time.Now(), 0
}

func (a *audited) call() {
	a.t.Helper()
	for range 50 {
		a.wantStatus(http.StatusOK, "/", a.web)
	}
	a.calls += 50
}

// search returns whether the result calls itself complete. It must then have every call.
func (a *audited) search(until time.Time) (complete bool, body string) {
	a.t.Helper()
	query := url.Values{"service": {guardedName}, "account": {"shop/web"}, "limit": {"5000"}, "since": {a.since.Format(time.RFC3339)}}
	if !until.IsZero() {
		query.Set("until", until.Format(time.RFC3339Nano))
	}
	var result struct {
		Complete bool
		Events   []struct{ Count int }
	}
	body = story.Must(a.t, a.c.Leader(), http.MethodGet, "/_jeton/audit?"+query.Encode(), "").Body
	if err := json.Unmarshal([]byte(body), &result); err != nil {
		a.t.Fatal(err)
	}
	found := 0
	for _, e := range result.Events {
		found += max(1, e.Count)
	}
	if result.Complete && found != a.calls {
		a.t.Errorf("%s after its start, a search calls itself complete with %d of %d calls", time.Since(a.since), found, a.calls)
	}
	return result.Complete, body
}

func TestNoSearchIsCompleteWithoutTheCallsOfAGuard(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.OnlyVirtual(t, "its waits would really take minutes")
	stopNode := func(a *audited) { a.c.Nodes[0].Stop(); a.awaitOutage(); a.begin() }
	cutOff := func(a *audited) { a.cut.Store(allNodes); a.awaitOutage(); a.begin() }
	restart := func(a *audited) { a.c.Nodes[0].RestartAtSameAddress(); a.c.WaitReady() }
	for name, s := range map[string]struct{ before, after func(*audited) }{
		"the node and then the guard stop":        {stopNode, func(a *audited) { a.Close(); restart(a) }},
		"the node is down beyond the outage time": {stopNode, func(a *audited) { a.Close(); time.Sleep(5 * time.Minute); restart(a) }},
		"the guard stops as the node returns":     {stopNode, func(a *audited) { restart(a); a.Close() }},
		"the guard stops as it is reconnected":    {cutOff, func(a *audited) { a.cut.Store(0); a.Close() }},
		"the guard is killed":                     {func(*audited) {}, func(a *audited) { a.cut.Store(allNodes); a.Close() }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			testkit.Virtual(t, func(t *testing.T) {
				a := startAudited(t, 1, strings.Replace(outlastsAnHour, "1h", "2m", 1))
				s.before(a)
				a.call()
				called := time.Now()
				s.after(a)
				for _, pause := range []time.Duration{0, 7 * time.Second, 3 * time.Second, 3 * time.Minute} {
					time.Sleep(pause)
					a.search(time.Time{})
					a.search(called)
				}
				a.begin()
				if complete, body := a.search(time.Time{}); !complete {
					t.Errorf("the gap does not end: %s", body)
				}
			})
		})
	}
}

func TestASearchStaysCompleteAfterARollingRestartAndAGuardsStop(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	for name, record := range map[string]string{"strict": admitsEveryAccount, "with an outage time": outlastsAnHour} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			testkit.Virtual(t, func(t *testing.T) {
				a := startAudited(t, 3, record)
				for _, n := range append(a.c.Nodes, a.c.Nodes...) {
					a.call()
					n.Stop()
					a.call()
					n.RestartAtSameAddress()
					a.c.WaitReady()
					time.Sleep(5 * time.Second)
				}
				a.call()
				a.Close()
				for range 2 {
					if complete, body := a.search(time.Time{}); !complete {
						t.Errorf("the search is incomplete: %s", body[strings.Index(body, `"nodes"`):])
					}
					time.Sleep(time.Minute)
				}
			})
		})
	}
}
