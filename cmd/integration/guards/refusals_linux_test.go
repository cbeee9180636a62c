package guards_test

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"jeton/client"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// refusalRules lets the accounts of shop read /orders, and those of ops do anything below /admin.
const refusalRules = `"public":["/healthz"],"allow":{
	"readers":{"accounts":["shop/*"],"methods":["GET"],"paths":["/orders"]},
	"operators":{"accounts":["ops/*"],"paths":["/admin"]}}`

// briefLifetime leaves time to prepare all rows, also on the real clock.
const briefLifetime = 20 * time.Second

// A refusal is a request that no guard may admit. Each has its own account, whose token the guard has
// cached after admitting GET /orders.
type refusal struct {
	name string
	// request is the method and path. The default is GET /orders.
	request string
	// credential replaces the account's token. It also gets a token of an account that no rule names.
	credential func(own, unnamed string) nodetest.Option
	// change is the method, the path below the account, and the body of a request to the cluster.
	change  [3]string
	expires bool
	// status is that of a guard that reaches a node. In an outage it is always 503.
	status int
}

func authorizations(tokens ...string) nodetest.Option {
	return func(r *http.Request) {
		for _, token := range tokens {
			r.Header.Add("Authorization", "Bearer "+token)
		}
	}
}

var refusals = []refusal{
	// This row is first, so that it runs before a guard with a lease discards the expired token.
	{name: "an expired token", expires: true, status: 401},
	{name: "a revoked token", change: [3]string{"DELETE", "/credential/token/t"}, status: 401},
	{name: "a disabled account", change: [3]string{"PUT", "", `{"roles":["superuser"],"enabled":false}`}, status: 401},
	{name: "a deleted account", change: [3]string{"DELETE", "?force=true"}, status: 401},

	{name: "no credential", credential: func(_, _ string) nodetest.Option { return authorizations() }, status: 401},
	{name: "an unknown token", credential: func(_, _ string) nodetest.Option { return authorizations("unknown") }, status: 401},
	{name: "an account that no rule names", credential: func(_, unnamed string) nodetest.Option { return authorizations(unnamed) }, status: 403},
	{name: "two credentials", credential: func(own, unnamed string) nodetest.Option { return authorizations(own, unnamed) }, status: 401},

	{name: "a path that no rule has", request: "GET /invoices", status: 403},
	{name: "a path of a rule for other accounts", request: "GET /admin", status: 403},
	{name: "a path that only begins like the rule's", request: "GET /orders-archive", status: 403},
	{name: "a path that leaves the rule's", request: "GET /orders/../admin", status: 403},
	{name: "a path that leaves a public one", request: "GET /healthz/../admin", status: 403},
	{name: "a path with an encoded slash", request: "GET /orders/..%2Fadmin", status: 403},

	{name: "a method that the rule lacks", request: "DELETE /orders", status: 403},
	{name: "an override with such a method", status: 403, credential: func(own, _ string) nodetest.Option {
		return func(r *http.Request) {
			authorizations(own)(r)
			r.Header.Set("X-HTTP-Method-Override", "DELETE")
		}
	}},
}

// leaseBlocker fails a guard's requests for a lease while blocked is set. Its checks still reach the node.
type leaseBlocker struct {
	http.RoundTripper
	blocked atomic.Bool
}

func (l *leaseBlocker) RoundTrip(r *http.Request) (*http.Response, error) {
	if l.blocked.Load() && strings.HasSuffix(r.URL.Path, "/_lease") {
		return nil, errors.New("the test blocks leases")
	}
	return l.RoundTripper.RoundTrip(r)
}

func TestAGuardRefusesTheSameRequestsInEveryCondition(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	for _, condition := range []struct {
		name          string
		lease, outage bool
	}{
		{name: "with a lease", lease: true},
		{name: "without a lease"},
		{name: "in an outage", outage: true},
	} {
		t.Run(condition.name, func(t *testing.T) {
			t.Parallel()
			testkit.Virtual(t, func(t *testing.T) { checkRefusals(t, condition.lease, condition.outage) })
		})
	}
}

func checkRefusals(t *testing.T, lease, outage bool) {
	record := "{" + refusalRules + "}"
	if outage {
		record = `{"outage":"1h",` + refusalRules + "}"
	}
	c, admitted := withService(t, 1, record)
	n, unnamed := c.Nodes[0], accountToken(t, c, "billing/api", "t")
	transport := &leaseBlocker{RoundTripper: testkit.Transport(t)}
	g := startGuardWith(t, c, guardedName, client.Config{URL: c.Nodes[0].URL(), Transport: transport})
	g.awaitLease()
	g.learn(http.MethodGet, "/orders", admitted)

	accountOf := func(row int) string { return fmt.Sprint("shop/row", row) }
	tokens := make([]string, len(refusals))
	var expired time.Time
	for i, row := range refusals {
		tokens[i] = accountToken(t, c, accountOf(i), "t")
		if row.expires {
			tokens[i] = story.BearerOf(t, story.Must(t, n, http.MethodPost, tokenPathOf(accountOf(i), "brief"), fmt.Sprintf(`{"expiration":%q}`, briefLifetime)))
			expired = time.Now().Add(briefLifetime)
		}
		g.learn(http.MethodGet, "/orders", nodetest.Bearer(tokens[i]))
	}

	// A guard without a lease misses the changes. A guard in an outage has learned of them before it began.
	if !lease && !outage {
		transport.blocked.Store(true)
		g.await("no lease", func(s client.GuardStatus) bool { return !s.Lease })
	}
	for i, row := range refusals {
		if method, below, body := row.change[0], row.change[1], row.change[2]; method != "" {
			story.Must(t, n, method, "/_security/service/"+accountOf(i)+below, body)
		}
	}
	if outage {
		n.Drop()
		g.awaitOutage()
	}
	time.Sleep(time.Until(expired))

	for i, row := range refusals {
		method, path, _ := strings.Cut(cmp.Or(row.request, "GET /orders"), " ")
		credential, want := nodetest.Bearer(tokens[i]), row.status
		if row.credential != nil {
			credential = row.credential(tokens[i], unnamed)
		}
		if outage {
			want = http.StatusServiceUnavailable
		}
		if status := g.Call(method, path, credential); status != want {
			t.Errorf("%s: status %d, want %d", row.name, status, want)
		}
	}

	// A guard that refused everything, or was in a different condition, would prove nothing.
	before := g.Status().Local
	g.wantStatus(http.StatusOK, "/orders", admitted)
	g.wantStatus(http.StatusOK, "/healthz")
	if s := g.Status(); s.Lease != lease || (s.Outage > 0) != outage || (s.Local == before+2) != (lease || outage) {
		t.Errorf("the guard has %+v, after %d local decisions before", s, before)
	}
}
