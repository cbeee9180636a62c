//go:build linux

package ageing

import (
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"time"

	"jeton/client"
	"jeton/internal/testing/testkit"
	"jeton/model/token"
)

const (
	services, callers = 200, 20
	// nodesWithGuards leaves one node whose start is not mixed with the work for returning guards.
	nodesWithGuards = 2
	// renewableLifetime leaves a busy machine half of this time for a renewal.
	renewableLifetime = 40 * time.Second
)

// traffic has a real guard for each service. The guards run in the test's process, so a call takes no connection.
type traffic struct {
	*cluster
	guards  []*client.Guard
	secrets []string // of the callers
	stored  int      // calls in the statistics

	renewable token.Bearer
	renewed   time.Time
	renewals  int
}

func callerName(i int) string { return fmt.Sprint("apps/caller", i) }

func startTraffic(c *cluster, rule string) *traffic {
	tr := &traffic{cluster: c}
	for i := range callers {
		tr.secrets = append(tr.secrets, c.newAccount(callerName(i), "[]"))
	}
	logger := slog.New(slog.NewTextHandler(testkit.Output(c.t, "the guards"), nil))
	for i := range services {
		tr.addGuardedService(fmt.Sprintf("team%d/service%d", i/10, i), rule, c.node(i%nodesWithGuards), logger)
	}
	for _, guard := range tr.guards {
		testkit.Eventually(c.t, "a guard's lease", func() bool { return guard.Status().Lease })
	}
	secret, err := c.node(0).createToken(c.admin, callerName(0), "renewable", fmt.Sprintf(`{"expiration":%q,"renewable":true}`, renewableLifetime))
	must(c.t, err)
	tr.renewable, _ = token.ParseBearer(secret)
	tr.renewed = time.Now()
	return tr
}

func (tr *traffic) addGuardedService(name, rule string, at *node, logger *slog.Logger) {
	secret := tr.newAccount(name, "[]")
	tr.put("/_jeton/service/"+name, admitEveryAccount(rule))
	jeton, err := client.New(client.Config{URL: at.Ready(), Token: client.Static(secret)})
	must(tr.t, err)
	guard, err := jeton.Guard(name, http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}), client.GuardOptions{Logger: logger})
	must(tr.t, err)
	tr.t.Cleanup(func() { guard.Close() })
	tr.guards = append(tr.guards, guard)
}

// playMinute makes a minute's calls and one login, and has the nodes write what they write once a minute.
func (tr *traffic) playMinute(minute int) {
	for _, secret := range tr.secrets {
		tr.callEveryService(secret)
	}
	_, err := tr.node(minute).logIn(callerName(minute%callers), tr.secrets[minute%callers])
	must(tr.t, err)
	tr.renewIfDue(tr.node(minute))

	testkit.Eventually(tr.t, "the minute's calls to be stored", func() error {
		// Before a search, the nodes collect their guards' reports, and write the summaries to the audit log.
		must(tr.t, tr.node(0).send(tr.admin, "GET /_jeton/audit?limit=1", "").err)
		if tr.stored = tr.storeCalls(); tr.stored < minute*services*callers {
			return fmt.Errorf("the statistics have %d of %d calls", tr.stored, minute*services*callers)
		}
		return nil
	})
}

func (tr *traffic) callEveryService(secret string) {
	r := httptest.NewRequest(http.MethodGet, "/", nil)
	for _, guard := range tr.guards {
		bearer(secret)(r)
		w := httptest.NewRecorder()
		if guard.ServeHTTP(w, r); w.Code != http.StatusOK {
			tr.t.Fatalf("a call gets %d: %s", w.Code, w.Body)
		}
	}
}

func (tr *traffic) renewIfDue(at *node) {
	if time.Since(tr.renewed) <= renewableLifetime/2 {
		return
	}
	next := token.NewSecret()
	must(tr.t, at.send(bearer(tr.renewable.Encode()), "POST /_jeton/renewal", fmt.Sprintf(`{"hash":%q}`, token.HashFast(next).Text())).err)
	tr.renewable.Secret, tr.renewed = next, time.Now()
	tr.renewals++
}
