//go:build linux && !race && !realtime

package soak_test

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/oauth2"

	"jeton/auth"
	"jeton/auth/files"
	"jeton/fsm"
	"jeton/httpapi"
	"jeton/internal/testing/clustertest"
	"jeton/internal/testing/servicetest"
	"jeton/internal/testing/spec"
	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
	"jeton/model/person"
	"jeton/model/token"
	"jeton/node/nodetest"
	"jeton/ops"
	"jeton/protect"
	"jeton/protect/lending"
	"jeton/store"
)

const day = 24 * time.Hour

// A calendar is one node's security, admin, fsm and httpapi, without Raft. Its clock stands still until a
// step sets it.
type calendar struct {
	*run
	clock  atomic.Int64 // Unix milliseconds
	url    string
	config string // the directory of the node's files
	node   atomic.Pointer[calendarNode]

	guardTokens  map[string]*credential // by service
	streams      []*stream
	certificates []certificate
	fileSecrets  map[string]spec.ID // by their names
	drawn        *drawnCluster      // only in TestARestoreAdmitsNoMore
}

type calendarNode struct {
	*servicetest.Features
	http.Handler
	state *fsm.Machine
	world *clustertest.World
	stop  func()
}

var calendarSteps = slices.Concat(userSteps, []step{
	{name: "wait", weight: 12, do: inCalendar((*calendar).wait)},
	{name: "limit lifetimes", weight: 1, do: limitLifetimes},
	{name: "edit the token file", weight: 1, do: inCalendar((*calendar).editTokenFile), rare: true},
	{name: "edit the user file", weight: 1, do: inCalendar((*calendar).editUserFile), rare: true},
	{name: "exceed the budget", weight: 4, do: inCalendar((*calendar).exceedBudget)},
	{name: "restart the node", weight: 1, do: inCalendar((*calendar).restart)},
	{name: "move to a new cluster", weight: 1, do: inCalendar((*calendar).moveToNewCluster)},
	{name: "restore without elastic", weight: 1, do: inCalendar((*calendar).restoreWithoutElastic)},
	{name: "request certificates", weight: 5, do: inCalendar((*calendar).requestCertificates), often: []string{"rotate the roots", "change tls", "delete a service", "wait"}},
	{name: "open a stream", weight: 6, do: inCalendar((*calendar).openStream)},
	{name: "open many streams", weight: 6, do: inCalendar((*calendar).openManyStreams), rare: true},
})

func inCalendar(do func(*calendar)) func(*run) { return func(r *run) { do(r.calendar) } }

// newCalendar starts the node of an empty cluster, which the caller must stop.
func newCalendar(t *testing.T) *calendar {
	c := &calendar{config: t.TempDir(), guardTokens: map[string]*credential{}, fileSecrets: map[string]spec.ID{}}
	c.clock.Store(time.Now().UnixMilli())
	c.run = newRun(t, c, scale{
		access:  20 * time.Minute,
		expires: []time.Duration{0, 0, 10 * time.Minute, 2 * day, 30 * day, 90 * day}, grace: []time.Duration{0, 10 * time.Minute, day, 30 * day},
		outage: []time.Duration{0, 10 * time.Minute, time.Hour, day}, jwtExpiry: []time.Duration{5 * time.Minute, time.Hour, 20 * day},
	})
	c.calendar, c.platform = c, testissuer.Offline("https://platform.example", "ES256")
	c.url = testkit.Serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { c.node.Load().ServeHTTP(w, r) })).URL
	c.start(clustertest.New(t))
	return c
}

func playCalendar(t *testing.T, plan []move) *run {
	c := newCalendar(t)
	defer func() { c.node.Load().stop() }()
	c.furnish()
	c.operate("settings", "set", "namespace.budget="+smallBudget)
	for _, service := range services {
		c.addGuardToken(service)
	}
	c.edit("", services[0], encryptAt(urlOf(services[0])))
	saveBackup(c.run)
	c.story = nil
	for _, m := range plan {
		if c.failure == "" {
			c.random = rand.New(rand.NewPCG(m.seed, 0))
			m.do(c.run)
			c.check()
		}
	}
	c.random = rand.New(rand.NewPCG(1, 1))
	c.passUntil(c.began.Add(400 * day))
	c.checkBounded()
	return c.run
}

// start starts a node that reads the world's log, and founds a cluster if that is empty.
func (c *calendar) start(w *clustertest.World) {
	w.Nodes = nil
	n, on, quiet := w.Node(), testkit.Machine(c.t), slog.New(slog.DiscardHandler)
	w.BeforeCommit = func(entry []byte) {
		p, err := fsm.Decode(entry)
		c.must(err)
		c.tally.saw(fsm.NameOf(p.Command))
	}
	hashing, err := token.ParseAlgorithm("bcrypt4")
	c.must(err)
	config := auth.Config{
		Log: n.Log, Peers: n.Peers, State: n.State, PasswordHashing: hashing, AuthTimeout: time.Second, Now: c.now,
		Files:     files.OpenTokens(on, filepath.Join(c.config, "service_tokens"), quiet),
		FileUsers: files.OpenUsers(on, c.config, c.config, quiet),
		FileRoles: files.OpenRoles(on, filepath.Join(c.config, "roles.yml"), quiet),
		Tokens:    auth.TokenService{Enabled: true, Timeout: c.scale.access, LoginLifetime: 8 * time.Hour},
	}
	lease := lending.Node{
		Clock: on.Clock, Record: func(bool) error { return nil },
		Lease: func() (time.Duration, uint64) { return time.Minute, n.State.Current().Epoch() },
	}
	core, err := auth.New(config)
	c.must(err)
	s := servicetest.Assemble(core, protect.Config{Lending: lease}, store.Config{}, ops.Config{Peers: n.Peers, Now: c.now, Logger: quiet,
		Stats: func() (none ops.NodeStats) { return none }, Certificates: func() (none ops.NodeCertificates) { return none }})
	maps.Copy(n.Answers, s.Topics())
	if c.must(w.CatchUp(n.State)); w.Entries() == 0 {
		password, err := hashing.Hash(token.SecretFrom(nodetest.Password))
		c.must(err)
		for _, command := range []fsm.Command{&fsm.BootstrapCluster{
			Cluster: fsm.Cluster{UUID: fmt.Sprint("cluster-", c.newID()), Name: "calendar"}, CA: fsm.CA{Certificate: "the certificate", Key: clustertest.CAKey},
			User: fsm.User{Name: auth.ReservedUser, Password: fsm.Sensitive(password.Text())}, Member: fsm.Member(n.Member.Node),
		}, &fsm.RaiseLevel{Level: fsm.Level, Members: []string{n.Member.ID}}} {
			_, _, err := core.AsNode().Propose(c.t.Context(), command)
			c.must(err)
		}
	}
	ctx, cancel := context.WithCancel(c.t.Context())
	var keeper sync.WaitGroup
	keeper.Go(func() { s.Protect.KeepOutages(ctx) })
	c.node.Store(&calendarNode{
		Features: s, state: n.State, world: w,
		Handler: httpapi.New(httpapi.Config{
			Auth: core.Service, Store: s.Store, Protect: s.Protect.Service, Ops: s.Ops.Service,
			Logger: quiet, RequestTimeout: time.Minute, MaxContentLength: 10 << 20, TokenService: true, URL: c.url,
		}),
		stop: func() {
			cancel()
			keeper.Wait()
			config.Files.Close()
			config.FileUsers.Close()
			config.FileRoles.Close()
		},
	})
}

func (c *calendar) now() time.Time          { return time.UnixMilli(c.clock.Load()) }
func (c *calendar) environ() []string       { return []string{"JETON_URL=" + c.url} }
func (c *calendar) overcome(time.Time) bool { return false }

// acknowledged judges nothing, because the calendar has no guards that could be lost.
func (c *calendar) acknowledged(change, time.Time, reply) {}

func (c *calendar) send(req *http.Request) (*http.Response, error) {
	req.RequestURI, req.RemoteAddr, req.Host = req.URL.RequestURI(), "127.0.0.1:1", "127.0.0.1"
	w := httptest.NewRecorder()
	c.node.Load().ServeHTTP(w, req)
	return w.Result(), nil
}

// signIn does what the pages for signing in do once the provider has named the person.
func (c *calendar) signIn(name string, groups []string) string {
	ctx, verifier := c.t.Context(), oauth2.GenerateVerifier()
	who, err := c.node.Load().Store.SSO.SignIn(ctx, person.Claims{Issuer: "https://id.example", Subject: name, Realm: "corp", Name: name, Groups: groups, GroupsKnown: true})
	if err != nil {
		return ""
	}
	code, err := c.node.Load().Store.OAuth.CreateLoginCode(ctx, who, oauth2.S256ChallengeFromVerifier(verifier))
	c.must(err)
	return decode[pair](c.request(nil, http.MethodPost, "/_jeton/login/token", fmt.Sprintf(`{"code":%q,"code_verifier":%q}`, code.Reveal(), verifier))).Access
}

// wait lets some time pass.
func (c *calendar) wait() {
	longest := pick(c.run, time.Minute, 20*time.Minute, 20*time.Minute, 3*time.Hour, 3*day, 60*day)
	c.passUntil(c.now().Add(time.Duration(c.random.Int64N(int64(longest))).Truncate(time.Second)))
}

// passUntil stops just before and just after each deadline on the way, within the 400 days.
func (c *calendar) passUntil(end time.Time) {
	end = slices.MinFunc([]time.Time{end, c.began.Add(400 * day)}, time.Time.Compare)
	stops := []time.Time{end}
	for _, held := range c.issued {
		for _, deadline := range c.state().Deadlines(held.Credential) {
			stops = append(stops, deadline.Add(-time.Millisecond), deadline.Add(time.Millisecond))
		}
	}
	for _, issued := range c.certificates {
		stops = append(stops, issued.Until.Add(-time.Second), issued.Until.Add(time.Second))
	}
	slices.SortFunc(stops, time.Time.Compare)
	for _, stop := range stops {
		if stop.After(c.now()) && !stop.After(end) && c.failure == "" {
			c.clock.Store(stop.UnixMilli())
			c.check()
		}
	}
	c.tell("time has passed")
}

// check does the node's upkeep, and then tries everything.
func (c *calendar) check() {
	c.checkStreams() // a guard does so all the time, and so before each purge
	n, ctx := c.node.Load(), c.t.Context()
	c.must(n.Core.NoteUses(ctx))
	c.must(n.Protect.NoteCalls(ctx))
	for more := true; more; {
		var err error
		more, err = n.Purge.Purge(ctx)
		c.must(err)
	}
	now := c.now()
	c.history.Add(&spec.Change{Effect: func(s *spec.State) bool { s.Purge(now); return true }})
	for _, held := range c.issued {
		c.try(held)
	}
	c.checkCertificates()
}
