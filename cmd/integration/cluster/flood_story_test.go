package cluster_test

import (
	"net/http"
	"sync"
	"testing"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// Thousands of clients come through one gateway, and a load balancer probes from the same
// address. However many invalid tokens wait for the leader, the probe and a token that was
// created on another node do not wait longer than they would alone.
func TestInvalidTokensStarveNeitherValidOnesNorTheProbe(t *testing.T) {
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 3, nodetest.Options{Gates: true, Settings: []string{"auth.timeout=5m", "request.timeout=5m"}})
		n := c.Follower()
		leader := c.CutOff(n)
		created := story.Create(t, leader, "created-elsewhere")
		const flood = 1100
		var sent, answered sync.WaitGroup
		client := testkit.Client(t)
		ask := func(want int, path, bearer string) {
			r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, n.URL()+path, nil)
			if err != nil {
				t.Fatal(err)
			}
			sent.Add(1)
			done := sync.OnceFunc(sent.Done)
			nodetest.OnceSent(done)(r)
			r.Header.Set("Authorization", "Bearer "+bearer)
			answered.Go(func() {
				defer done()
				res, err := client.Do(r)
				if err != nil {
					t.Errorf("%s: %v", path, err)
					return
				}
				defer res.Body.Close()
				if res.StatusCode != want {
					t.Errorf("%s: status %d, want %d", path, res.StatusCode, want)
				}
			})
		}
		for range flood {
			ask(http.StatusUnauthorized, story.WhoAmI, created[:len(created)-4]+"AAAA")
		}
		sent.Wait()
		ask(http.StatusOK, story.WhoAmI, created)
		ask(http.StatusOK, "/readyz", "")
		sent.Wait()
		c.Heal()
		answered.Wait()
	})
}

// Anybody can cause refusals. However many there are, accesses and changes stay in the audit
// log.
func TestRefusalsPushNothingElseOutOfTheAuditLog(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{
			story.AuditOn, "xpack.security.audit.logfile.events.include=_all",
			"xpack.security.audit.logfile.max_size=20kb", "xpack.security.audit.logfile.max_files=1",
		}})
		n := c.Nodes[0]
		story.WantStatus(t, http.StatusOK, n.Do(http.MethodPut, "/_security/role/watch", `{"cluster":["monitor"]}`, story.Named("the-change")), "put a role")
		for range 200 {
			story.WantStatus(t, http.StatusUnauthorized, n.Do(http.MethodGet, story.WhoAmI, "", nodetest.Header("Authorization", "")), "no credential")
			story.WantStatus(t, http.StatusUnauthorized, n.Do(http.MethodGet, story.WhoAmI, "", nodetest.Bearer("made-up")), "a made-up one")
		}
		n.Stop()
		kept := story.ReadAudit(t, n)
		for _, want := range []string{`"authentication_success"`, `"access_granted"`, `"put_role"`} {
			if !story.LineWith(kept, want, `"request.id":"the-change"`) {
				t.Errorf("%s of the change is no longer in the audit log", want)
			}
		}
		if size := len(kept); size > 6*20<<10 {
			t.Errorf("the audit log has %d bytes", size)
		}
	})
}
