package services_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

const withoutOld = "accounts: {shop/web: {}}"

// withOldAccount starts a node whose account shop/old has 1,500 tokens.
func withOldAccount(t *testing.T) applying {
	n := nodetest.Start(t, 1).Nodes[0]
	n.Do(http.MethodPut, "/_security/service/shop/web", `{"roles":[]}`)
	story.AccountWithTokens(t, n, "shop/old", 1500)
	return applying{commandtest.Admin(t, n.URL()), n.URL()}
}

func TestPruningRevokesTokensInBatches(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		a := withOldAccount(t)
		var revocations atomic.Int32
		busyOnce := a.through(func(w http.ResponseWriter, r *http.Request, node http.Handler) {
			if strings.Contains(r.URL.Path, "/token/") && revocations.Add(1) == 1 {
				w.Header().Set("X-Elastic-Product", "Elasticsearch")
				w.WriteHeader(http.StatusServiceUnavailable)
				return
			}
			node.ServeHTTP(w, r)
		})
		a.Has(busyOnce.Apply(withoutOld, "--prune", "--yes"), exit.OK, "1501 to delete", "Applied.")
		if got := revocations.Load(); got != 3 {
			t.Errorf("%d requests revoked the tokens, want two batches and a retry", got)
		}
		a.Succeeds("account create shop/old") // no token is left over
	})
}

func TestPruningStopsAtABatchWhoseResponseIsLost(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		a := withOldAccount(t)
		broken := a.through(func(w http.ResponseWriter, r *http.Request, node http.Handler) {
			if !strings.Contains(r.URL.Path, "/token/") {
				node.ServeHTTP(w, r)
				return
			}
			node.ServeHTTP(httptest.NewRecorder(), r)
			panic(http.ErrAbortHandler)
		})
		a.Has(broken.Apply(withoutOld, "--prune", "--yes"), exit.Failed, "stopped after 0 of 1501 changes: 0 failed, 1000 unknown, 501 not tried")
		a.Has(a.Apply(withoutOld, "--prune", "--yes"), exit.OK, "501 to delete", "Applied.")
	})
}
