package node_test

import (
	"encoding/json"
	"maps"
	"net/http"
	"path/filepath"
	"reflect"
	"slices"
	"testing"

	"jeton/fsm"
	"jeton/internal/testing/story"
	"jeton/model/service"
	"jeton/node/nodetest"
)

// goldenServices is what a release said about its services.
type goldenServices struct {
	Records map[string]map[string]any
	Callers map[string]service.Callers
	Checks  []struct {
		Authorization, Method, Path string
		Status                      int
	}
}

// servicesOf reports false for the releases before feature level 4.
func servicesOf(t *testing.T, release string) (golden goldenServices, has bool) {
	t.Helper()
	if slices.Contains([]string{"ce82578", "dda1b1e", "4dc7338"}, filepath.Base(release)) {
		return golden, false
	}
	if err := json.Unmarshal(goldenFile(t, release, "services.json"), &golden); err != nil {
		t.Fatal(err)
	}
	return golden, true
}

// wantGoldenServices checks that each service has the fields that it had, and decides as it did.
func wantGoldenServices(t *testing.T, n *nodetest.Node, release string) {
	t.Helper()
	golden, _ := servicesOf(t, release)
	for name, want := range golden.Records {
		got := n.Do(http.MethodGet, "/_jeton/service/"+name, "").JSON(t)
		for key := range want {
			if key != "warnings" && !reflect.DeepEqual(got[key], want[key]) { // a later release may warn about more
				t.Errorf("%s has the %s %v, want %v", name, key, got[key], want[key])
			}
		}
	}
	for _, c := range golden.Checks {
		story.WantStatus(t, c.Status, n.Do(c.Method, "/_jeton/check/"+c.Path, "", nodetest.Header("Authorization", c.Authorization)), c.Method+" "+c.Path)
	}
}

// This test reads the state, because a node drops calls after 90 days, and old values after 30.
func TestTheGoldenDataDirectoriesKeepTheirCallsAndUses(t *testing.T) {
	forEachRelease(t, func(t *testing.T, release string) {
		golden, has := servicesOf(t, release)
		if !has {
			return
		}
		for _, kind := range []string{"stopped", "killed", "compacted", "recovered"} {
			_, _, m := readGolden(t, release, kind)
			for name, reported := range golden.Callers {
				if got, want := storedCalls(m.Current(), name), reportedCalls(reported); !maps.Equal(got, want) {
					t.Errorf("%s: %s has the calls %v, want %v", kind, name, got, want)
				}
			}
			if token, _ := m.Current().ServiceToken("apps/ci", "old-value-in-use"); token.Previous.LastUsed == 0 {
				t.Errorf("%s has lost the last use of an old value", kind)
			}
		}
	})
}

type callTally struct{ count, last int64 }

func storedCalls(state *fsm.State, name string) map[fsm.CallKey]callTally {
	calls := map[fsm.CallKey]callTally{}
	for row := range state.Callers(name) {
		var days [2]int64 // the story may have run across midnight
		row.AddTo(days[:], row.Last())
		_, key := row.Key()
		calls[key] = callTally{days[0] + days[1], row.Last()}
	}
	return calls
}

func reportedCalls(report service.Callers) map[fsm.CallKey]callTally {
	calls := map[fsm.CallKey]callTally{}
	for _, c := range report.Callers {
		calls[fsm.CallKey{
			Account: c.Account, Rule: c.Rule, Method: c.Method, Path: c.Path, Address: c.Address, Token: c.Token,
			Reason: c.Reason, TokenName: c.TokenName, Fingerprint: c.Fingerprint, Claimed: c.Claimed,
		}] = callTally{c.Count, c.LastSeen}
	}
	return calls
}
