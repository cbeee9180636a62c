package greedy_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/console"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
)

// The bounds, in bytes.
const (
	budget = 4 << 20
	// A change that takes access away may pass the budget by an eighth.
	mostStored = budget + budget/8
	// The login that reaches a limit may pass it.
	loginLimit, lastLogin = budget / 4, 64 << 10
	// Small accounts may pass the limit by a quarter.
	mostLogins = loginLimit + loginLimit/4 + lastLogin
	// A node keeps 16 MiB of the latest log entries, whoever wrote them.
	mostRetained = 4*budget + 16<<20
	// Guards have a bound of their own, which does not follow the budget.
	mostLent     = 48 << 20
	mostResponse = 4 * budget
	// mostForeign is what one team may add to a response for another: a node lists 256 KiB of its
	// rules. A page has them with markup, which is longer than a short rule.
	mostForeign, mostForeignPage = 512 << 10, 768 << 10
)

// A route that a team can use needs a row. Those without one are tried by each kind of caller.
func TestEveryRouteThatATeamCanUseHasARow(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		w := newWorld(t)
		g, routes, played := w.newTeam(t), w.routes(t), rowsByRoute()
		for route := range played {
			if !slices.Contains(routes, route) {
				t.Errorf("%s has a row, but is no route", route)
			}
		}
		callers := g.callers()
		for _, route := range slices.DeleteFunc(routes, func(route string) bool { return played[route].play != nil }) {
			for name, caller := range callers {
				if a := g.at(t, route, caller).try(probeOf(route)); a.Status != http.StatusUnauthorized && a.Status != http.StatusForbidden {
					t.Errorf("%s answers %s with %d: %.200s\nPlay it at its worst in a row of rows_test.go. If it only checks the body first, extend probeOf.",
						route, name, a.Status, gist(a))
					break
				}
			}
		}
	})
}

// probeOf returns a request that is valid enough to be authorized.
func probeOf(route string) request {
	switch method, path, _ := strings.Cut(route, " "); {
	case strings.HasPrefix(path, "/_console"):
		return request{form: url.Values{"role": {roles[0]}, "issuer": {usual}, "preset": {"github"}, "sure": {"yes"}}}
	case method == http.MethodPost && strings.HasSuffix(path, "/oauth2/token"):
		return request{body: story.OwnCredentials}
	}
	return request{}
}

// routes returns "METHOD /path" for all that a node serves. A test in httpapi keeps the OpenAPI
// document equal to the table of routes and those of gateways.
func (w *world) routes(t *testing.T) []string {
	var document struct {
		Paths map[string]map[string]json.RawMessage
	}
	w.read(t, "/_jeton/openapi.json", &document)
	var routes []string
	for _, pages := range []http.Handler{console.New(console.Config{}), console.NewLogin(console.Config{}, true)} {
		routes = append(routes, pages.(interface{ Patterns() []string }).Patterns()...)
	}
	for path, operations := range document.Paths {
		for method := range operations {
			if method != "parameters" {
				routes = append(routes, strings.ToUpper(method)+" "+path)
			}
		}
	}
	slices.Sort(routes)
	return slices.Compact(routes)
}

// The rows run one after another, because they measure the heap of this process.
func TestATeamCanHarmOnlyItself(t *testing.T) {
	testkit.OnlyIn(t, testkit.Exhaustive)
	testkit.Virtual(t, func(t *testing.T) {
		w, played := newWorld(t), rowsByRoute()
		other := w.newBystander(t)
		full := w.newTeam(t)
		full.fill()
		for _, fresh := range []bool{false, true} {
			for _, route := range slices.Sorted(maps.Keys(played)) {
				row := played[route]
				if row.fresh != fresh {
					continue
				}
				testkit.Case(t, route, func(t *testing.T) {
					g, as := full, full.user
					if fresh {
						g = w.newTeam(t)
						as = g.member
					}
					p, before := g.at(t, route, as), g.usage(t)
					row.play(p)
					if p.accepted == 0 {
						t.Error("the node has accepted no request of this row")
					}
					after := g.usage(t)
					if !fresh {
						atMost(t, "what the route has added to a full namespace", after.Stored-before.Stored, 4<<10)
					}
					atMost(t, "stored", after.Stored, mostStored)
					atMost(t, "logins", after.Logins, mostLogins)
					atMost(t, "the largest response", p.largest, mostResponse)
					other.isUnharmed(t)
					atMost(t, "retained", g.retained(mostRetained+row.lent), mostRetained+row.lent)
				})
			}
		}
	})
}

func atMost(t *testing.T, what string, bytes, bound int) {
	t.Helper()
	if text := fmt.Sprintf("%s: %d KiB of at most %d", what, bytes>>10, bound>>10); bytes > bound {
		t.Error(text)
	} else if bytes > bound/10 {
		t.Log(text)
	}
}

// retained returns how much the heap has grown since the team began. Above the bound it measures again,
// because the node may be in the middle of a snapshot or its upkeep.
func (g *team) retained(bound int) int {
	for range 10 {
		if grown := heap() - g.heapBefore; grown <= bound {
			return grown
		}
		time.Sleep(time.Second)
	}
	return heap() - g.heapBefore
}

func heap() int {
	runtime.GC()
	runtime.GC() // pools keep their contents for one collection
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int(stats.HeapAlloc)
}
