//go:build linux

package faults

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"jeton/internal/testing/history"
)

// adminPort is where a guard serves /readyz and /metrics.
const adminPort = "9201"

// service is a protected service. It admits the tokens of accounts[0].
type service struct {
	name     string
	strict   bool     // it has no outage time
	guarded  bool     // its entrance is a guard, and not nginx
	entrance *process // where its callers connect
}

// path is where the service is at its entrance.
func (s *service) path() string { return "/" + s.name }

// estate is a set of services with their guards and their gateway.
type estate struct {
	*traffic
	upstream string // serves all of them
	services []*service
}

func newEstate(c *cluster) *estate {
	upstream := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/stream") {
			_ = http.NewResponseController(w).Flush()
			<-r.Context().Done()
		}
	}))
	e := &estate{traffic: newTraffic(c), upstream: upstream.URL}
	e.ctx, e.cancel = context.WithCancel(c.t.Context()) // ends before any process is killed
	c.t.Cleanup(upstream.Close)
	c.t.Cleanup(e.stop)
	return e
}

// newEntrance prepares a process on an address that no node has. It is killed when the test ends.
func (e *estate) newEntrance(name, program string) *process {
	e.c.t.Helper()
	p := &process{name: name, program: program, ip: e.c.ipOf(100 + len(e.services)), dir: filepath.Join(e.c.dir, name)}
	e.must(os.MkdirAll(p.dir, 0o700))
	e.c.t.Cleanup(p.kill)
	return p
}

func (e *estate) must(err error) {
	e.c.t.Helper()
	if err != nil {
		e.c.t.Fatal(err)
	}
}

// create creates the service's record.
func (e *estate) create(s *service) {
	e.c.t.Helper()
	record := map[string]any{
		"url": s.entrance.url() + s.path(), "upstream": e.upstream,
		"allow": map[string]any{"callers": map[string]any{"accounts": accounts[:1]}},
	}
	if !s.strict {
		record["outage"] = "1h"
	}
	e.c.await(http.StatusOK, request{node: e.any(), method: http.MethodPut, path: "/_jeton/service/" + s.name, body: record})
	e.services = append(e.services, s)
}

// await repeats a request until it gets the status.
func (c *cluster) await(status int, r request) {
	c.t.Helper()
	c.eventually(fmt.Sprintf("%s answers %d for %s", r.node.name, status, r.path), func(ctx context.Context) error {
		if a := r.send(ctx); a.status != status {
			return fmt.Errorf("%d %s %w", a.status, a.body, a.err)
		}
		return nil
	})
}

// urls returns the flag by which a command reaches the nodes.
func (c *cluster) urls() string {
	var urls []string
	for _, p := range c.members() {
		urls = append(urls, p.url())
	}
	return "--url=" + strings.Join(urls, ",")
}

// addGuarded creates a service, and starts `jeton guard` in front of it.
func (e *estate) addGuarded(strict bool) *service {
	e.c.t.Helper()
	n := len(e.services)
	guard := e.newEntrance(fmt.Sprint("guard", n), e.c.program)
	s := &service{name: fmt.Sprint("guarded/s", n), strict: strict, guarded: true, entrance: guard}
	e.create(s)
	e.c.await(http.StatusOK, request{node: e.any(), method: http.MethodPut, path: "/_security/service/" + s.name, body: map[string]any{"roles": []string{}}})
	e.c.eventually(guard.name+" has a token", func(context.Context) error {
		token, made := e.createToken("story", e.any(), s.name, e.key())
		if !made {
			return errors.New("it was not created")
		}
		guard.env = []string{"JETON_TOKEN=" + token.bearer}
		return nil
	})
	guard.command = []string{
		"guard", s.name, e.c.urls(),
		"--listen", net.JoinHostPort(guard.ip, httpPort), "--admin-listen", net.JoinHostPort(guard.ip, adminPort),
	}
	e.must(guard.start())
	return s
}

// addBehindNginx creates a service for each value of strict, and starts one nginx with the configuration that
// `jeton gateway` prints for them.
func (e *estate) addBehindNginx(program string, strict []bool) {
	e.c.t.Helper()
	nginx := e.newEntrance("nginx", program)
	for _, strict := range strict {
		e.create(&service{name: fmt.Sprint("proxied/s", len(e.services)), strict: strict, entrance: nginx})
	}
	var notes strings.Builder
	generate := exec.CommandContext(e.ctx, e.c.program, "gateway", "nginx", e.c.urls(),
		"--services", "proxied/*", "--listen", net.JoinHostPort(nginx.ip, httpPort), "--resolver", "none")
	generate.Env, generate.Stderr = []string{"JETON_PASSWORD=" + password}, &notes
	generated, err := generate.Output()
	if err != nil {
		e.c.t.Fatalf("jeton gateway: %v: %s", err, &notes)
	}
	// Without a master process, no worker outlives kill.
	config := "daemon off; master_process off; pid pid; error_log stderr; events { worker_connections 1000; }\nhttp { access_log off;\n"
	for _, kind := range []string{"client_body", "proxy", "fastcgi", "uwsgi", "scgi"} {
		config += kind + "_temp_path " + kind + ";\n"
	}
	file := filepath.Join(nginx.dir, "nginx.conf")
	e.must(os.WriteFile(file, fmt.Appendf(nil, "%s%s}\n", config, generated), 0o600))
	nginx.command = []string{"-p", nginx.dir, "-e", "stderr", "-c", file}
	e.must(nginx.start())
}

// call sends one request to the service, and records it.
func (e *estate) call(s *service, token credential) answer {
	op := history.Op{Kind: history.Authenticate, Key: token.Key, Name: token.Name, Scope: token.Scope, Client: "a caller of " + s.name}
	if !s.strict {
		op.Service = s.name
	}
	_, a := e.ask(op, request{node: s.entrance, path: s.path(), bearer: token.bearer}, nil)
	return a
}

// awaitEverywhere waits until each service has once answered each token with the status that want returns for it.
func (e *estate) awaitEverywhere(want func(*service) int, tokens ...credential) {
	e.c.t.Helper()
	ctx, cancel := context.WithTimeout(e.ctx, patience)
	defer cancel()
	var callers sync.WaitGroup
	for _, s := range e.services {
		callers.Go(func() {
			for _, token := range tokens {
				for a := e.call(s, token); a.status != want(s); a = e.call(s, token) {
					if !pause(ctx, 200*time.Millisecond) {
						e.c.t.Errorf("%s does not answer %s with %d, but with %d %.200s %v", s.name, token.Name, want(s), a.status, a.body, a.err)
						return
					}
				}
			}
		})
	}
	callers.Wait()
	if ctx.Err() != nil {
		e.c.t.FailNow()
	}
}

// admin returns a page of the guard's admin port, or an error unless its status is 200.
func (s *service) admin(ctx context.Context, path string) (string, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+net.JoinHostPort(s.entrance.ip, adminPort)+path, nil)
	if err != nil {
		return "", err
	}
	res, err := client().Do(req)
	if err != nil {
		return "", err
	}
	defer func() { _ = res.Body.Close() }()
	body, err := io.ReadAll(res.Body)
	if res.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s of %s answers %d: %s", path, s.entrance.name, res.StatusCode, body)
	}
	return string(body), err
}

// introduce presents a token until the service's guard admits it by itself, and so knows it. Nobody else may call
// the service meanwhile.
func (e *estate) introduce(s *service, token credential) {
	e.c.t.Helper()
	var before string
	e.c.eventually(s.entrance.name+" knows "+token.Name, func(ctx context.Context) error {
		if a := e.call(s, token); a.status != http.StatusOK {
			return fmt.Errorf("%d %s %w", a.status, a.body, a.err)
		}
		metrics, err := s.admin(ctx, "/metrics")
		_, rest, _ := strings.Cut(metrics, `jeton_guard_requests_total{result="local"} `)
		local, _, _ := strings.Cut(rest, "\n")
		if err == nil && (before == "" || before == local) {
			before, err = local, errors.New("it asks a node")
		}
		return err
	})
}

// openStream starts a response that the service never ends. The channel is closed when it is cut off.
func (e *estate) openStream(s *service, token credential) <-chan struct{} {
	e.c.t.Helper()
	req, err := http.NewRequestWithContext(e.ctx, http.MethodGet, s.entrance.url()+s.path()+"/stream", nil)
	e.must(err)
	req.Header.Set("Authorization", "Bearer "+token.bearer)
	ended := make(chan struct{})
	e.c.eventually("a stream of "+s.name, func(context.Context) error {
		res, err := client().Transport.RoundTrip(req) // without the client's timeout
		if err != nil {
			return err
		}
		if res.StatusCode != http.StatusOK {
			return errors.Join(errors.New(res.Status), res.Body.Close())
		}
		go func() {
			defer close(ended)
			_, _ = io.Copy(io.Discard, res.Body)
			_ = res.Body.Close()
		}()
		return nil
	})
	return ended
}
