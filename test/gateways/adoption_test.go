//go:build unix

package gateways

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
)

func TestFourTeamsObserveAndThenProtectFortyLiveServices(t *testing.T) {
	slow(t)
	need(t, nginx.binary)
	c := newCompany(t)
	owners := c.newOwners(t, "shop", "billing", "people", "search")
	shop, billing := owners[0], owners[1]
	live := slices.Concat(
		shop.runs(t, billing, "orders cart catalog stock prices coupons reviews returns shipping wishes"),
		billing.runs(t, owners[2], "invoices ledger taxes refunds dunning payouts rates credit receipts budgets"),
		owners[2].runs(t, owners[3], "payroll leave hiring badges rosters travel expenses training desks surveys"),
		owners[3].runs(t, shop, "index query crawler ranking synonyms spelling facets trends images alerts"),
	)
	orders, cart := live[0], live[1]

	// The administrator says where the services are. Those that check keys must still get them.
	for _, s := range live {
		create := []string{"service", "create", s.name, "--service-url", "https://" + s.host, "--upstream", s.upstream, "--observe"}
		if s.checksKeys {
			create = append(create, "--forward-keys")
		}
		c.admin.jeton(t, create...)
	}
	shop.refused(t, "upstream", "service", "update", orders.name, "--upstream", live[10].upstream)

	// One nginx serves them all, and is never reloaded. From here to the end, every caller keeps calling.
	c.startNginx(t, c.admin.jeton(t, "gateway", "nginx", "--services", "*/*"), live)
	calls := keepCalling(t, live)
	calls.awaitEveryCaller(t)

	// Nothing is protected yet: only a service's own check stops a stranger.
	stranger := &sender{header: "X-API-Key", value: "a-guess"}
	orders.calledBy(stranger).has(t, "a stranger at an observed service", http.StatusOK)
	contains(t, cart.calledBy(stranger).body, "cart does not know this key")
	contains(t, c.admin.jeton(t, "status"), "not protected")

	// Each team sees who calls its services, also from other teams. Some callers are unknown to Jeton.
	for _, s := range live {
		seen := s.owner.jeton(t, "service", "callers", s.name)
		contains(t, seen, "are complete", "not protected")
		for _, from := range s.callers {
			contains(t, seen, from.knownAs())
		}
	}
	billing.refused(t, orders.name, "service", "callers", orders.name)

	// Rules would lock the unknown callers out. Each team finds its forgotten job, and imports its key.
	for _, o := range owners {
		contains(t, o.jeton(t, "service", "suggest", o.services[1].name), "NOT ADMITTED")
		o.importKey(t, o.cron)
	}
	calls.awaitEveryCaller(t)

	// The teams apply the suggested rules, and no plan names an account that would be cut off.
	for _, s := range live {
		s.rules = s.owner.jeton(t, "service", "suggest", s.name)
		plan := s.owner.apply(t, s.rules)
		for _, from := range s.callers {
			if strings.Contains(plan, from.account+" called") {
				t.Errorf("the plan cuts off %s:\n%s", from.account, plan)
			}
		}
		s.enforced.Store(true)
	}
	calls.awaitEveryCaller(t)

	// Now each service admits exactly those who called it.
	if status := c.admin.jeton(t, "status"); strings.Contains(status, "not protected") {
		t.Errorf("a service is still observed:\n%s", status)
	}
	for _, s := range live {
		s.calledBy(stranger).has(t, "a stranger at "+s.name, http.StatusUnauthorized)
		for _, from := range slices.Concat(s.owner.senders(), s.neighbour.senders()) {
			if !slices.Contains(s.callers, from) {
				s.calledBy(from).has(t, from.account+" at "+s.name, http.StatusForbidden)
			}
		}
	}

	// The shop takes billing's rule out of its file. The plan says whom that would cut off.
	const rule = "      billing-pods:\n        accounts: [billing/pods]\n        methods: [GET]\n        paths: [/items]\n"
	contains(t, orders.rules, rule)
	without := strings.Replace(orders.rules, rule, "", 1)
	contains(t, shop.apply(t, without, "--dry-run"), "billing/pods called this ", " this week, and would be refused")
	calls.awaitEveryCaller(t)

	// Once that is applied, the caller's next request fails, whichever node nginx asks. All others still pass.
	calls.forget(orders, billing.pods)
	orders.calledBy(billing.pods).has(t, "before its rule is removed", http.StatusOK)
	shop.apply(t, without)
	for range 2 * len(c.nodes) {
		orders.calledBy(billing.pods).has(t, "after its rule was removed", http.StatusForbidden)
	}
	calls.awaitEveryCaller(t)
	t.Logf("%d legitimate requests passed", calls.sent.Load())
}

// owner is a team with services, and with a program for each kind of credential.
type owner struct {
	*team
	name     string
	services []*liveService
	web      *sender // has a service token
	pods     *sender // has a JWT of Kubernetes
	batch    *sender // has an old key, which was imported
	cron     *sender // has an old key that nobody remembers
}

func (o *owner) senders() []*sender { return []*sender{o.web, o.pods, o.batch, o.cron} }

// sender is a program that sends its credential in a header.
type sender struct {
	account, header, value string
	unknown                bool // to Jeton
}

func (s *sender) knownAs() string {
	if s.unknown {
		return "(unknown)"
	}
	return s.account
}

// newOwners delegates a namespace to each team, which then gives its programs their accounts.
func (c *company) newOwners(t *testing.T, names ...string) (owners []*owner) {
	const audience = "https://jeton.example"
	kubernetes := testissuer.Offline("https://kubernetes.invalid", "RS256")
	c.admin.jeton(t, "settings", "set", "oauth.issuer="+audience)
	c.admin.jeton(t, "issuer", "create", "cluster", "--preset", "kubernetes", "--issuer-url", kubernetes.URL,
		"--jwks-file", write(t, c.dir, "jwks.json", string(kubernetes.JWKS())))
	for _, name := range names {
		c.admin.jeton(t, "role", "create", name+"-admin", "--manage", name+"/*")
		c.admin.jeton(t, "account", "create", "teams/"+name, "--role", name+"-admin")
		o := &owner{team: c.logIn(t, name), name: name}
		o.apply(t, strings.ReplaceAll(`
accounts:
  TEAM/web: {}
  TEAM/batch: {}
  TEAM/cron: {}
  TEAM/pods:
    trusts:
      cluster: {issuer: cluster, claims: {sub: "system:serviceaccount:TEAM:pods"}}
`, "TEAM", name))
		token := strings.TrimSpace(o.jeton(t, "token", "create", name+"/web/live"))
		jwt := kubernetes.Sign(kubernetes.Kubernetes(audience, name, "pods").With("exp", time.Now().Add(time.Hour).Unix()))
		o.web = &sender{account: name + "/web", header: "Authorization", value: "Bearer " + token}
		o.pods = &sender{account: name + "/pods", header: "Authorization", value: "Bearer " + jwt}
		o.batch = &sender{account: name + "/batch", header: "Authorization", value: "Bearer old_" + rand.Text()}
		o.cron = &sender{account: name + "/cron", header: "X-API-Key", value: "old_" + rand.Text(), unknown: true}
		o.importKey(t, o.batch)
		owners = append(owners, o)
	}
	return owners
}

func (o *owner) importKey(t *testing.T, s *sender) {
	t.Helper()
	file := write(t, o.dir, "keys.csv", "account,name,value\n"+s.account+",old,"+strings.TrimPrefix(s.value, "Bearer ")+"\n")
	contains(t, o.jeton(t, "token", "import", file), "1 imported")
	s.unknown = false
}

// apply returns the plan with its warnings.
func (o *owner) apply(t *testing.T, file string, flags ...string) string {
	t.Helper()
	cmd := exec.Command(o.binary, append([]string{"apply", "-f", write(t, o.dir, "file.yml", file)}, flags...)...)
	cmd.Env = o.env
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s applies\n%s\n%v: %s", o.name, file, err, out)
	}
	return string(out)
}

// liveService had its callers before Jeton, and nobody changes it or them. It either trusts the network,
// or checks its callers' old keys.
type liveService struct {
	name, host, upstream string
	owner, neighbour     *owner
	callers              []*sender
	checksKeys           bool

	gateway  *gateway
	rules    string      // the file that its owner has applied
	enforced atomic.Bool // that change has been acknowledged
}

// runs starts the team's services. Its own programs call them, and so do those of one other team.
func (o *owner) runs(t *testing.T, neighbour *owner, names string) []*liveService {
	callers := [][]*sender{{o.web, neighbour.pods}, {o.batch, o.cron}, {o.pods, neighbour.web, neighbour.batch}, {neighbour.batch}}
	for i, name := range strings.Fields(names) {
		s := &liveService{name: o.name + "/" + name, host: name + ".example", owner: o, neighbour: neighbour, callers: callers[i%len(callers)], checksKeys: i%2 == 1}
		s.upstream = newService(t, s)
		o.services = append(o.services, s)
	}
	return o.services
}

// ServeHTTP answers with the service's name, and with the caller that the gateway names.
func (s *liveService) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	credential := cmp.Or(r.Header.Get("Authorization"), r.Header.Get("X-API-Key"))
	switch {
	case s.checksKeys && !slices.ContainsFunc(s.callers, func(from *sender) bool { return from.value == credential }):
		http.Error(w, s.name+" does not know this key", http.StatusUnauthorized)
	case !s.checksKeys && credential != "":
		http.Error(w, s.name+" got a credential that it could misuse", http.StatusInternalServerError)
	default:
		_, _ = fmt.Fprint(w, s.name, " serves ", r.Header.Get("Remote-User"))
	}
}

func (s *liveService) calledBy(from *sender) response {
	return s.gateway.ask("GET", "/items/7", "", from.header, from.value)
}

// startNginx runs the printed configuration, but on a free port of loopback and with a new certificate.
func (c *company) startNginx(t *testing.T, config string, live []*liveService) {
	address, certificate := testkit.FreeAddress(t), newCertificate(t, "*.example")
	local := strings.NewReplacer("listen 443 ", "listen "+address+" ", "/etc/nginx/jeton.pem", certificate.file)
	g := nginx.run(t, address, local.Replace(config), "", []byte(c.ca))
	for _, s := range live {
		s.gateway = g.atTLS(s.host, certificate)
		s.gateway.client.Transport.(*http.Transport).DisableKeepAlives = false
		t.Cleanup(s.gateway.client.CloseIdleConnections)
	}
}

// legitimateCalls is the traffic that must never fail.
type legitimateCalls struct {
	sent    atomic.Int64
	callers map[*liveService]*callLoop
}

// callLoop sends the requests of one service's callers.
type callLoop struct {
	rounds  atomic.Int64
	mu      sync.Mutex // held during a round
	senders []*sender
}

// keepCalling lets all callers call their services until the test ends. Each request must reach its
// service, and under its caller's name once the rules are enforced.
func keepCalling(t *testing.T, live []*liveService) *legitimateCalls {
	calls := &legitimateCalls{callers: map[*liveService]*callLoop{}}
	var loops sync.WaitGroup
	t.Cleanup(loops.Wait)
	for _, s := range live {
		loop := &callLoop{senders: slices.Clone(s.callers)}
		calls.callers[s] = loop
		loops.Go(func() {
			for pace := time.Tick(500 * time.Millisecond); t.Context().Err() == nil && !t.Failed(); <-pace {
				loop.mu.Lock()
				for _, from := range loop.senders {
					enforced := s.enforced.Load()
					if r := s.calledBy(from); enforced || r.body != s.name+" serves " {
						r.shows(t, "a request of "+from.account, s.name+" serves "+from.account)
					}
					calls.sent.Add(1)
				}
				loop.mu.Unlock()
				loop.rounds.Add(1)
			}
		})
	}
	return calls
}

// awaitEveryCaller returns when each caller has sent a new request to each of its services.
func (calls *legitimateCalls) awaitEveryCaller(t *testing.T) {
	t.Helper()
	before := map[*liveService]int64{}
	for s, loop := range calls.callers {
		before[s] = loop.rounds.Load()
	}
	for s, loop := range calls.callers {
		// The current round may have begun earlier.
		testkit.Eventually(t, "the callers of "+s.name, func() bool { return loop.rounds.Load() >= before[s]+2 || t.Failed() })
	}
	if t.Failed() {
		t.FailNow()
	}
}

// forget takes one caller of a service out of the legitimate traffic.
func (calls *legitimateCalls) forget(s *liveService, from *sender) {
	loop := calls.callers[s]
	loop.mu.Lock()
	defer loop.mu.Unlock()
	loop.senders = slices.DeleteFunc(loop.senders, func(other *sender) bool { return other == from })
}
