//go:build linux

package faults

import (
	"context"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"
)

// Three tokens renew themselves: the guard's, that of a proxy with all kinds of clients, and one whose
// renewing processes are killed again and again. The leader is killed around each renewal.
func TestFaultsCallersOutliveTheirTokens(t *testing.T) {
	s := &callerStory{t: t, lifetime: 30 * time.Second, renewals: 10}
	if testing.Short() {
		s.lifetime, s.renewals = 20*time.Second, 2
	}
	s.c = startCluster(t, 3, mustBuild(t, programs.plain))
	s.jeton("account", "create", callerAccount)
	s.jeton("account", "create", "shop/orders")
	guard := s.newProcess("guard")
	spy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.WriteString(w, strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer "))
	}))
	defer spy.Close()
	for name, url := range map[string]string{"shop/orders": guard.url(), "shop/spy": spy.URL} {
		record := map[string]any{"url": url, "allow": map[string]any{"web": map[string]any{"accounts": []string{callerAccount}}}}
		s.c.await(http.StatusOK, request{node: s.c.members()[0], method: http.MethodPut, path: "/_jeton/service/" + name, body: record})
	}
	upstream, lasting := startOrders(t), s.newToken(callerAccount, "lasting")
	renewable := []string{"--renewable", "--expires", s.lifetime.String()}
	ofGuard, ofProxy, ofJobs := s.newToken("shop/orders", "guard", renewable...), s.newToken(callerAccount, "proxy", renewable...), s.newToken(callerAccount, "jobs", renewable...)
	guard.command = []string{"guard", "shop/orders", s.c.urls(), "--token-file", ofGuard.path, "--listen", listenOf(guard), "--upstream", upstream}
	s.must(guard.start())
	proxy := s.startProxy("proxy", "shop/orders", ofProxy)

	// A stream ends with the value behind it, so these belong to a token that does not expire.
	streams := map[string]duplex{}
	streaming, endStreams := context.WithCancel(t.Context())
	defer endStreams()
	for name, open := range streamClients(t, s.startProxy("streams", "shop/orders", lasting).url()) {
		stream, err := open(streaming)
		s.must(err)
		s.must(stream.exchange())
		streams[name] = stream
	}

	clients := unchangedClients(t, proxy.url())
	clients["a reader of the file"] = func(ctx context.Context) error {
		a := request{node: guard, path: "/whoami", bearer: ofJobs.value()}.send(ctx)
		return wantCaller(string(a.body), a.err)
	}
	stop := s.keepCalling(clients)
	defer stop()
	for range s.renewals {
		var renewing sync.WaitGroup
		func() {
			defer renewing.Wait()
			due := ofJobs.changed.Add(s.lifetime / 2)
			renewing.Go(func() { s.awaitRenewal(ofGuard, false) })
			renewing.Go(func() { s.awaitRenewal(ofProxy, true) })
			renewing.Go(func() { s.awaitRenewal(ofJobs, true) })
			s.c.waitWhole()
			leader := s.c.mustLead()
			pause(t.Context(), time.Until(due)-500*time.Millisecond+rand.N(time.Second))
			leader.kill()
			s.c.mustLead()
			s.must(leader.start())
		}()
		if t.Failed() {
			return
		}
	}
	s.c.waitWhole()
	stop()
	s.startProxy("after the kills", "shop/orders", ofJobs)

	received := string(request{node: s.startProxy("spy", "shop/spy", ofProxy)}.send(t.Context()).body)
	node := s.c.mustLead()
	s.c.await(http.StatusOK, request{node: node, path: "/_jeton/auth?service=shop/spy", bearer: received})
	for _, r := range []request{{node: guard, path: "/whoami", bearer: received}, {node: node, path: "/_security/_authenticate", bearer: received}} {
		if a := r.send(t.Context()); a.status != http.StatusUnauthorized && a.status != http.StatusForbidden {
			t.Errorf("the token that another service has received gets %d %s %v at %s", a.status, a.body, a.err, r.path)
		}
	}

	defer time.AfterFunc(patience, endStreams).Stop()
	for name, stream := range streams {
		if err := stream.exchange(); err != nil {
			t.Errorf("the stream of %s has not survived: %v", name, err)
		}
	}
	s.jeton("token", "revoke", callerAccount, "lasting")
	for name, stream := range streams {
		if err := stream.receive(); err == nil || streaming.Err() != nil {
			t.Errorf("the revocation has not ended the stream of %s: %v", name, err)
		}
	}
}

type callerStory struct {
	t         *testing.T
	c         *cluster
	lifetime  time.Duration // of each value
	renewals  int
	processes int
}

func (s *callerStory) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// jeton runs a command as an administrator.
func (s *callerStory) jeton(args ...string) {
	s.t.Helper()
	cmd := exec.CommandContext(s.t.Context(), s.c.program, append(args, s.c.urls())...)
	cmd.Env = []string{"JETON_PASSWORD=" + password}
	if out, err := cmd.CombinedOutput(); err != nil {
		s.t.Fatalf("jeton %s: %v: %s", args, err, out)
	}
}

type tokenFile struct {
	path    string
	last    string
	changed time.Time // when it was found to have the value last
}

// value returns "" if the file cannot be read, with which every request fails.
func (f *tokenFile) value() string {
	data, _ := os.ReadFile(f.path)
	return strings.TrimSpace(string(data))
}

func (s *callerStory) newToken(account, name string, flags ...string) *tokenFile {
	s.t.Helper()
	f := &tokenFile{path: filepath.Join(s.c.dir, name+".token")}
	s.jeton(append([]string{"token", "create", account + "/" + name, "--output-file", f.path}, flags...)...)
	f.last, f.changed = f.value(), time.Now()
	return f
}

// newProcess prepares a process on an address that no node has.
func (s *callerStory) newProcess(name string) *process {
	s.processes++
	p := &process{name: name, program: s.c.program, ip: s.c.ipOf(100 + s.processes), dir: filepath.Join(s.c.dir, name)}
	s.must(os.MkdirAll(p.dir, 0o700))
	s.t.Cleanup(p.kill)
	return p
}

func listenOf(p *process) string { return net.JoinHostPort(p.ip, httpPort) }

// startProxy returns once a request has passed.
func (s *callerStory) startProxy(name, service string, token *tokenFile) *process {
	s.t.Helper()
	p := s.newProcess(name)
	p.command = []string{"proxy", service + "=" + listenOf(p), "--account", callerAccount, "--token-file", token.path, s.c.urls()}
	s.must(p.start())
	s.c.await(http.StatusOK, request{node: p, path: "/whoami"})
	return p
}

// keepCalling repeats each call until stop. Every failure fails the test.
func (s *callerStory) keepCalling(clients map[string]func(context.Context) error) (stop func()) {
	running, cancel := context.WithCancel(s.t.Context())
	var callers sync.WaitGroup
	for name, call := range clients {
		callers.Go(func() {
			calls := 0
			for ; calls == 0 || pause(running, rand.N(time.Second)); calls++ {
				ctx, done := context.WithTimeout(s.t.Context(), patience)
				if err := call(ctx); err != nil {
					s.t.Errorf("%s: a call of %s has failed: %v", time.Now().Format("15:04:05.000"), name, err)
				}
				done()
			}
			s.t.Logf("%s has made %d calls", name, calls)
		})
	}
	return func() {
		cancel()
		callers.Wait()
	}
}

// awaitRenewal waits until the file has a new value. With kills, it starts renewing processes once that is due,
// and kills each at a random point. They get more and more time, so that the kills meet every step.
func (s *callerStory) awaitRenewal(f *tokenFile, kills bool) {
	killed := 0
	for limit := 10 * time.Millisecond; f.value() == f.last; {
		switch age := time.Since(f.changed); {
		case age > s.lifetime:
			s.t.Errorf("%s has expired without a renewal", f.path)
			return
		case !kills || age < s.lifetime/2:
			time.Sleep(10 * time.Millisecond)
			continue
		}
		args := []string{"token", "renew", "--token-file", f.path, s.c.urls()}
		if rand.N(2) == 0 {
			args = []string{"proxy", "shop/orders=0", "--account", callerAccount, "--token-file", f.path, s.c.urls()}
		}
		if time.Since(f.changed) > s.lifetime*3/4 { // on a busy machine, every attempt so far was too short
			args, limit = []string{"token", "renew", "--token-file", f.path, s.c.urls()}, patience
		}
		ctx, cancel := context.WithTimeout(s.t.Context(), limit/2+rand.N(limit/2))
		if _, err := output(ctx, s.c.program, args...); err != nil && ctx.Err() != nil {
			killed++
		}
		cancel()
		limit = min(limit*9/8, 2*time.Second)
	}
	f.last, f.changed = f.value(), time.Now()
	s.t.Logf("%s was renewed after %d kills", filepath.Base(f.path), killed)
}
