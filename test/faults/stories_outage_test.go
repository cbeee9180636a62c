//go:build linux

package faults

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os/exec"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"jeton/internal/testing/history"
	"jeton/internal/testing/testkit"
)

// outageLease is auth.lease in these stories.
const outageLease = 2 * time.Second

func TestFaultsServicesOutlastNodesThatDie(t *testing.T) {
	tellOutage(t, func(_ *cluster, p *process) { p.kill() }, false)
}

func TestFaultsServicesOutlastNodesThatHang(t *testing.T) {
	testkit.Long(t)
	tellOutage(t, func(_ *cluster, p *process) { p.freeze() }, false)
}

// The nodes lose only each other. So they keep answering from states that lack the latest revocations.
func TestFaultsServicesOutlastNodesThatAreCutOff(t *testing.T) {
	testkit.Long(t)
	tellOutage(t, func(c *cluster, p *process) { c.net.set(link{cut: true}, between([]string{p.name}, c.names())...) }, true)
}

// tellOutage loses the nodes one after another, and brings them back. A token is revoked before the first loss,
// during each loss, and while the rest is a majority. The history decides where those tokens may still pass.
func tellOutage(t *testing.T, lose func(*cluster, *process), lostNodesAnswer bool) {
	o := startOutageStory(t)
	nodes := o.c.members()
	rand.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	last := nodes[2]
	loseWhileRevoking := func(p *process, token credential) {
		t.Logf("%v: %s is lost", o.now(), p.name)
		o.clients.Go(func() { o.revoke(last, token) })
		pause(t.Context(), rand.N(20*time.Millisecond))
		lose(o.c, p)
	}

	o.c.eventually("a healthy cluster revokes without a warning", func(context.Context) error {
		if a := o.revoke(last, o.doomed[0]); !a.acknowledged() || a.pending != "" {
			return fmt.Errorf("%d %w, pending at %q", a.status, a.err, a.pending)
		}
		return nil
	})

	loseWhileRevoking(nodes[0], o.doomed[1])
	o.c.eventually("the majority revokes with a warning", func(context.Context) error {
		if a := o.revoke(last, o.doomed[2]); !a.acknowledged() || a.pending == "" {
			return fmt.Errorf("%d %w, pending at %q", a.status, a.err, a.pending)
		}
		return nil
	})
	o.awaitEverywhere(always(http.StatusOK), o.known)
	o.presentDoomed()

	loseWhileRevoking(nodes[1], o.doomed[3])
	o.awaitStrictRefuse()
	t.Logf("%v: the strict services refuse", o.now())
	wantLoginsToFailAtOnce(o.c, last, o.known)
	o.presentDoomed()

	o.noNodeAnswers.Store(!lostNodesAnswer)
	t.Logf("%v: %s is lost", o.now(), last.name)
	lose(o.c, last)
	pause(t.Context(), 2*outageLease) // a strict guard would close its streams meanwhile
	o.awaitStrictRefuse()
	o.presentDoomed()

	t.Logf("%v: the nodes return", o.now())
	o.c.repair()
	o.awaitEverywhere(always(http.StatusOK), o.known)
	o.awaitEverywhere(always(http.StatusUnauthorized), o.doomed[0], o.doomed[2])
	for s, ended := range o.streams {
		if closed(ended) != s.strict {
			t.Errorf("%s is strict: %t, and its stream was closed: %t", s.name, s.strict, closed(ended))
		}
	}
	conclude(t, o.traffic)
}

// outageStory is an estate under traffic.
type outageStory struct {
	*estate
	known         credential   // is never revoked
	doomed        []credential // are known too, and will be revoked
	streams       map[*service]<-chan struct{}
	failures      atomic.Int64
	noNodeAnswers atomic.Bool // set before the last node is lost, and never cleared
}

// startOutageStory starts 40 services, or 12 with -short. Every fourth one is strict.
func startOutageStory(t *testing.T) *outageStory {
	c := startCluster(t, 3, mustBuild(t, programs.plain))
	c.setLease(outageLease.String())
	o := &outageStory{estate: newEstate(c), streams: map[*service]<-chan struct{}{}}
	strict, guarded := make([]bool, 40), 12
	if testing.Short() {
		strict, guarded = strict[:12], 4
	}
	for i := range strict {
		strict[i] = i%4 == 3
	}
	for _, strict := range strict[:guarded] {
		o.addGuarded(strict)
	}
	if nginx, err := exec.LookPath("nginx"); err == nil {
		o.addBehindNginx(nginx, strict[guarded:])
	} else {
		t.Run("behind nginx", func(t *testing.T) { t.Skip("nginx is not installed") })
	}

	o.known = o.makeAndUse(t, o.any())
	for range 4 {
		o.doomed = append(o.doomed, o.makeAndUse(t, o.any()))
	}
	for _, s := range o.services[:guarded] {
		for _, token := range append([]credential{o.known}, o.doomed...) {
			o.introduce(s, token)
		}
		o.streams[s] = o.openStream(s, o.known)
	}
	o.awaitEverywhere(always(http.StatusOK), o.known)

	for _, s := range o.services {
		o.run("known", func(string, int) { o.callAsKnown(s) })
		o.run("doomed", func(_ string, n int) {
			o.rest(4 * time.Second)
			o.call(s, o.doomed[n%len(o.doomed)])
		})
	}
	return o
}

// callAsKnown sends one request, which a service with an outage time must admit. Behind nginx, that needs a node.
func (o *outageStory) callAsKnown(s *service) {
	defer o.rest(time.Second)
	began, a := o.now(), o.call(s, o.known)
	if s.strict || o.ctx.Err() != nil {
		return
	}
	if a.status != http.StatusOK && (s.guarded || !o.noNodeAnswers.Load()) {
		o.fail("[%v .. %v] %s has lost a request: %d %.100q %v", began, o.now(), s.name, a.status, a.body, a.err)
	}
	if s.guarded {
		if _, err := s.admin(o.ctx, "/readyz"); err != nil && o.ctx.Err() == nil {
			o.fail("%v: %v", o.now(), err)
		}
	}
}

// fail reports only the first failures of the traffic, because they repeat.
func (o *outageStory) fail(format string, args ...any) {
	if o.failures.Add(1) <= 20 {
		o.c.t.Errorf(format, args...)
	}
}

func (o *outageStory) revoke(at *process, token credential) answer {
	r := request{node: at, method: http.MethodDelete, path: tokenPath(token.Scope, token.Name)}
	_, a := o.change(history.Op{Kind: history.Delete, Name: token.Name, Scope: token.Scope, Client: "story"}, r, nil)
	return a
}

// acknowledged reports whether the response to a revocation says that the token is gone.
func (a answer) acknowledged() bool {
	return a.status == http.StatusOK || a.status == http.StatusNotFound
}

// presentDoomed presents each of those tokens to each service once.
func (o *outageStory) presentDoomed() {
	var callers sync.WaitGroup
	for _, s := range o.services {
		for _, token := range o.doomed {
			callers.Go(func() {
				o.rest(2 * time.Second)
				o.call(s, token)
			})
		}
	}
	callers.Wait()
}

// awaitStrictRefuse waits for a 503 from the strict services, and from nginx if it has no node.
func (o *outageStory) awaitStrictRefuse() {
	o.c.t.Helper()
	o.awaitEverywhere(func(s *service) int {
		if s.strict || !s.guarded && o.noNodeAnswers.Load() {
			return http.StatusServiceUnavailable
		}
		return http.StatusOK
	}, o.known)
}

func always(status int) func(*service) int { return func(*service) int { return status } }

// logins returns a request for each route that issues access tokens.
func logins(at *process, token credential) []request {
	return []request{
		{node: at, method: http.MethodPost, path: "/oauth2/token", bearer: token.bearer, raw: []byte("grant_type=client_credentials"), contentType: "application/x-www-form-urlencoded"},
		{node: at, method: http.MethodPost, path: "/_security/oauth2/token", body: map[string]string{"grant_type": "client_credentials"}},
	}
}

// wantLoginsToFailAtOnce fails the test if a login waits for a majority. That would take all of request.timeout,
// which is twice as long as await lets a request take.
func wantLoginsToFailAtOnce(c *cluster, at *process, token credential) {
	c.t.Helper()
	for _, login := range logins(at, token) {
		c.await(http.StatusServiceUnavailable, login)
	}
}

func TestFaultsModeAvailableKeepsAGuardReadyButLogsNobodyIn(t *testing.T) {
	testkit.Long(t)
	c := startCluster(t, 2, mustBuild(t, programs.plain))
	c.put(map[string]any{"auth.lease": outageLease.String(), "auth.consistency": "available"})
	last := c.add() // a node that joins now has no lease from before that change
	c.mustLaunch(last)
	c.waitReady(last)
	c.waitVoters(3)
	e := newEstate(c)
	s, token := e.addGuarded(true), e.makeAndUse(t, last)
	e.introduce(s, token)
	for _, login := range logins(last, token) {
		c.await(http.StatusOK, login)
	}
	e.run("probe", func(string, int) {
		if _, err := s.admin(e.ctx, "/readyz"); err != nil && e.ctx.Err() == nil {
			t.Errorf("%v: %v", e.now(), err)
		}
		e.rest(400 * time.Millisecond)
	})

	for _, p := range c.others(last) {
		p.kill()
	}
	pause(t.Context(), 2*outageLease) // until no lease is left
	wantLoginsToFailAtOnce(c, last, token)
	e.awaitEverywhere(always(http.StatusOK), token)
	conclude(t, e.traffic)
}
