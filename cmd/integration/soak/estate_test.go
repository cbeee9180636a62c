//go:build linux && !race && !realtime

package soak_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/oauth2"

	"jeton/internal/testing/signintest"
	"jeton/internal/testing/spec"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
	"jeton/node/settings"
)

// settling is how long the estate may take to overcome a fault, or to notice that it has ended.
const settling = 20 * time.Second

// An estate is three nodes with TLS, one or two guards for each service, and callers behind proxies and transports.
// The run's lock also guards what the callers read here.
type estate struct {
	*run
	cluster  *nodetest.Cluster
	network  *network
	provider *signintest.Provider
	caFile   string
	client   atomic.Pointer[http.Client]
	upstream string
	// emptyBackup is from before the cluster had any record.
	emptyBackup backup
	// autoTLS is set if the guards run with --tls auto.
	autoTLS  bool
	trusting *http.Client // verifies no certificate

	elected atomic.Pointer[election] // the latest

	nodes   []*member
	guards  []*guard
	holders []*holder
	laptop  *laptop
	calls   sync.WaitGroup
	fault   sync.WaitGroup  // that overlaps a command
	ctx     context.Context // ends with the run

	shaken   time.Time // until then, the last fault or repair may not have been overcome
	troubled time.Time // since when something has been failing
	calmAt   time.Time // when that has been overcome; zero while it lasts
	founded  time.Time // when a recovery or a restore last began a new cluster
	skew     time.Duration
	// A guard that is lost during a revocation delays it, and its service then gets no lease for a while.
	lostAt, suspended time.Time
	suspension        time.Duration
	losses, moves     []*spec.Loss
	logsLost          bool // a node was replaced, a backup restored, or a clock far off
	admitted          []admission
	streaming         int
}

type election struct {
	winner *member
	at     time.Time
}

// A member is a node, as an entrance for gateways too.
type member struct {
	*nodetest.Node
	entrance
	stopped bool
	ahead   atomic.Int64 // its clock
	lagging time.Time    // since when it has been missing changes; zero if it is not
	// interrupted is set if the node broke during a command, so that the model cannot know what its log has.
	interrupted bool

	damage     atomic.Pointer[damage] // nil while its disk is intact
	harmed     sync.Map               // the paths of all files that a step has damaged
	repairedAs string                 // the id that its latest repair has given it
	resumes    atomic.Int64           // how often it has resumed under its id
}

var estateSteps = slices.Concat(userSteps, faultSteps, procedureSteps, []step{
	{name: "wait", weight: 24, do: inEstate((*estate).wait), atOnce: true},
	{name: "wait for renewals", weight: 5, do: inEstate((*estate).awaitRenewals), rare: true, often: []string{"restore into a new cluster", "restore a backup"}},
	{name: "deliver a token", weight: 3, do: inEstate((*estate).deliverToCaller)},
	{name: "revoke a caller's token", weight: 1, do: inEstate((*estate).revokeCallersToken), atOnce: true},
	{name: "revoke a guard's token", weight: 2, do: withGuard((*estate).revokeGuardsToken), atOnce: true, often: []string{"repair everything", "stop a guard"}},
	{name: "break something during a command", weight: 6, do: inEstate((*estate).breakDuringCommand)},
	{name: "sign in at the laptop", weight: 3, do: onHealthyNodes((*estate).signInAtLaptop), often: []string{"offboard a person", "change a mapping", "partition a guard", "break all nodes"}},
	{name: "lose the response to a repair", weight: 1, do: onHealthyNodes((*estate).loseAdmission)},
	{name: "restart a caller", weight: 1, do: inEstate((*estate).restartCaller)},
	{name: "read the status", weight: 2, do: inEstate((*estate).checkStatus)},
	{name: "verify the nodes", weight: 2, do: inEstate((*estate).verifyNodes)},
	{name: "search the audit log", weight: 5, do: inEstate((*estate).checkAudit)},
})

func inEstate(do func(*estate)) func(*run) { return func(r *run) { do(r.estate) } }

// withGuard picks a guard for a step, which is left out if that guard is down.
func withGuard(do func(*estate, *guard)) func(*run) {
	return func(r *run) {
		if g := pick(r, r.estate.guards...); g.server != nil {
			do(r.estate, g)
		}
	}
}

func playEstate(t *testing.T, plan []move, autoTLS bool) *run {
	e := newEstate(t)
	e.autoTLS, e.trusting = autoTLS, &http.Client{Transport: testkit.TLSTransport(t, unverified.Clone()), Timeout: 40 * time.Second}
	ctx, stop := context.WithCancel(t.Context())
	e.ctx = ctx
	defer func() {
		if t.Failed() { // by a harness, which knows nothing of the run
			t.Log(e.failure, "\n", strings.Join(e.story, "\n"))
		}
		stop()
		for _, h := range e.network.hosts {
			h.setCut(cut{})
		}
		e.calls.Wait()
	}()
	e.emptyBackup = backup{filepath.Join(e.dir, "empty.backup"), e.state(), e.now()}
	e.operate("backup", "save", e.emptyBackup.file)
	e.furnish()
	e.encryptServices()
	e.startGuards()
	e.learnRoots()
	e.startCallers()
	e.openLaptop()
	if autoTLS {
		e.calls.Go(e.watchContacts)
	}
	time.Sleep(settling)
	saveBackup(e.run)
	e.story = nil
	for _, m := range plan {
		if e.broken() != "" {
			break
		}
		e.random = rand.New(rand.NewPCG(m.seed, 0))
		e.prepare(m.step)
		if e.hasMajority() || m.name == "wait" || slices.ContainsFunc(faultSteps, func(s step) bool { return s.name == m.name }) {
			m.do(e.run)
		}
		e.probe()
	}
	e.heal() // and everything must work again
	e.pass(2 * settling)
	e.stopNode(e.nodes[0], false)
	e.noteCommands(e.nodes[0])
	return e.run
}

func newEstate(t *testing.T) *estate {
	e := &estate{skew: time.Second, provider: signintest.NewProvider(t)}
	e.network = &network{Machine: testkit.Machine(t), nodes: map[string]*host{}, moved: map[string]string{}, changed: make(chan struct{})}
	e.run = newRun(t, e, scale{
		access:  30 * time.Second,
		expires: []time.Duration{0, time.Minute, 2 * time.Minute, 6 * time.Minute}, grace: []time.Duration{0, time.Minute},
		outage: []time.Duration{0, 3 * time.Minute, 2 * time.Minute}, jwtExpiry: []time.Duration{time.Minute, time.Hour},
	})
	e.estate, e.platform, e.caFile = e, testissuer.NewWith(t, "ES256"), filepath.Join(e.dir, "ca.crt")
	e.cluster = nodetest.Declare(t, 3, nodetest.Options{
		Settings: append(e.provider.Settings, story.AuditOn, "xpack.security.http.ssl.enabled=true", "xpack.security.authc.token.timeout="+flagOf(e.scale.access)),
		Tune: func(name string, o *node.Options) {
			m := e.nodes[slices.IndexFunc(e.nodes, func(m *member) bool { return m.name == name })]
			// Nodes join by tokens, because stretching a join secret would take a fifth of a run.
			o.Settings.InitialMasterNodes, o.Settings.JoinSecret = nil, settings.Settings{}.JoinSecret
			if !m.needsSeedHosts() {
				o.Settings.SeedHosts = nil
			}
			o.Machine, o.Now = m.host.machine(), func() time.Time { return time.Now().Add(time.Duration(m.ahead.Load())) }
			o.Logger = e.watchLog(m, o.Logger)
		},
	})
	for _, n := range e.cluster.Nodes {
		e.nodes = append(e.nodes, &member{Node: n, entrance: entrance{name: n.Name, url: "https://" + n.ClientAddress(), host: e.network.newHost(true)}})
	}
	e.form(e.nodes[0])
	e.upstream = testkit.Serve(t, http.HandlerFunc(serve)).URL
	return e
}

// distributeCA replaces the CA file that all guards, proxies and commands have.
func (e *estate) distributeCA(pem []byte) {
	e.must(os.Rename(e.file("ca.new", string(pem)), e.caFile))
	e.cluster.Trust(pem)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(pem)
	transport := testkit.TLSTransport(e.t, &tls.Config{RootCAs: roots})
	transport.MaxIdleConnsPerHost = 100
	e.client.Store(&http.Client{Transport: transport, Timeout: 40 * time.Second})
}

// prepare waits until a step can begin. Operators end an outage before the renewable tokens expire.
func (e *estate) prepare(s step) {
	if !e.troubled.IsZero() && e.calmAt.IsZero() && time.Since(e.troubled) > 5*time.Minute {
		e.heal()
	}
	if e.hasMajority() && (!s.atOnce || e.skew > time.Minute) {
		e.steady()
		e.deliverToGuards()
		e.encryptServices()
		e.replaceGuards()
		e.learnRoots()
	}
	e.avoidDeadlines()
}

// avoidDeadlines waits until the outcome of a step does not depend on which side of a deadline a clock is.
func (e *estate) avoidDeadlines() {
	for slices.ContainsFunc(e.issued, func(c *credential) bool {
		return slices.ContainsFunc(e.state().Deadlines(c.Credential), func(d time.Time) bool { return time.Until(d).Abs() < min(e.skew, settling)+2*time.Second })
	}) {
		time.Sleep(time.Second)
	}
}

func (e *estate) now() time.Time { return time.Now() }

func (e *estate) steady() { e.overcome(time.Now()) }

func (e *estate) overcome(after time.Time) bool {
	e.fault.Wait()
	if e.shaken.Equal(forever) { // the step is a part of a procedure
		return false
	}
	time.Sleep(time.Until(e.shaken))
	return e.shaken.After(after)
}

// healthy returns the nodes that run, have their disks, and are not partitioned.
func (e *estate) healthy() []*member {
	return slices.DeleteFunc(slices.Clone(e.nodes), func(m *member) bool { return m.stopped || m.diskAway || m.host.cut.fromNodes })
}

func (e *estate) hasMajority() bool { return len(e.healthy()) >= 2 }

// anyNode returns the node to which a user sends the next command.
func (e *estate) anyNode() *member {
	if healthy := e.healthy(); len(healthy) > 0 {
		return pick(e.run, healthy...)
	}
	return e.nodes[0]
}

func (e *estate) environ() []string {
	return []string{"JETON_URL=" + e.anyNode().url, "JETON_CACERT=" + e.caFile}
}

// allNodes is the environment of guards and proxies.
func (e *estate) allNodes() []string {
	return []string{"JETON_URL=" + e.urls(), "JETON_CACERT=" + filepath.Join(e.dir, "ca.crt")}
}

func (e *estate) urls() (all string) {
	e.locked(func() { all = e.nodes[0].url + "," + e.nodes[1].url + "," + e.nodes[2].url })
	return all
}

func (e *estate) send(req *http.Request) (_ *http.Response, err error) {
	if req.URL, err = url.Parse(e.anyNode().url + req.URL.RequestURI()); err != nil {
		return nil, err
	}
	return e.client.Load().Do(req)
}

func (e *estate) signIn(name string, groups []string) string {
	verifier := oauth2.GenerateVerifier()
	code := e.browse("challenge="+oauth2.S256ChallengeFromVerifier(verifier), name, groups)
	if code == "" {
		return ""
	}
	return decode[pair](e.request(nil, http.MethodPost, "/_jeton/login/token", fmt.Sprintf(`{"code":%q,"code_verifier":%q}`, code, verifier))).Access
}

// browse is a person's part of a sign-in. It returns the code that the page shows, or "" after a refusal.
func (e *estate) browse(query, name string, groups []string) string {
	e.provider.Set(testissuer.Behavior{IDToken: testissuer.Claims{"sub": name, "email": name, "email_verified": true, "groups": groups}})
	page := e.provider.NewBrowser(e.t, publicURL, e.anyNode().Node).Open(publicURL + "/_jeton/login/start?" + query)
	if page.Status != http.StatusOK {
		return ""
	}
	return page.Code(e.t)
}

func (e *estate) wait() {
	e.pass(pick(e.run, 2*time.Second, 10*time.Second, 30*time.Second, 50*time.Second, 100*time.Second))
}

// awaitRenewals lets each renewable token of a guard or a caller fall due.
func (e *estate) awaitRenewals() {
	e.heal()
	e.tell("half a token's lifetime passes")
	for range 6 {
		time.Sleep((tokenLifetime/2 + 3*time.Minute) / 6)
		e.probe()
	}
}

// pass lets time pass, in which the holders of all credentials keep calling.
func (e *estate) pass(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end) && e.broken() == ""; e.probe() {
		time.Sleep(min(25*time.Second, time.Until(end)))
	}
}
