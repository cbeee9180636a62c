//go:build unix

package people_test

import (
	"net/http"
	"sync/atomic"
	"testing"

	"jeton/internal/testing/testkit"
)

func TestASessionDoesNotFailOverToADifferentCluster(t *testing.T) {
	inShop(t, 1, func(s *shop) {
		var leaderless atomic.Bool
		forward := testkit.ReverseProxy(s.T, s.cluster.Nodes[0].URL())
		own := testkit.Serve(s.T, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if leaderless.Load() && r.URL.Path != "/_jeton/login/info" {
				w.WriteHeader(http.StatusServiceUnavailable)
				_, _ = w.Write([]byte(`{"error":{"type":"master_not_discovered_exception","reason":"no leader"}}`))
				return
			}
			forward.ServeHTTP(w, r)
		}))
		other := testkit.Serve(s.T, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Header.Get("Authorization") != "" || r.Method == http.MethodPost {
				s.Errorf("a different cluster has received the session at %s", r.URL)
				w.WriteHeader(http.StatusUnauthorized)
			}
			_, _ = w.Write([]byte(`{"cluster_uuid":"staging"}`))
		}))
		ann := s.laptop()
		ann.signInAt(own.URL+","+other.URL, s, "ann", "oncall")
		port := ann.proxy("--as-me")

		leaderless.Store(true)
		ann.Printed(1, "user", "list")
		testkit.WantIn(s.T, ann.Printed(1, "login", "--service", orders), "no leader")
		s.admin.Must("user", "disable", "ann@example.com") // so the proxy needs a new token
		s.get(port, "/orders", http.StatusUnauthorized)
	})
}
