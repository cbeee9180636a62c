//go:build linux

package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"jeton/model/service"
)

const (
	orders           = "shop/orders"
	ordersHost       = "orders.example"
	credentialsInUse = 10_000
)

// shop is a cluster with the service orders, and the servers that are compared in front of it.
type shop struct {
	*estate
	build     build
	bench     *bench // its service is the bare handler
	running   processes
	caFile    string
	tokenFile string   // of the account orders
	callers   []string // the Authorization headers in use
	jwts      []string // as many
	clients   int
}

// guardStatus is a part of the client's GuardStatus.
type guardStatus struct {
	Lease        bool
	Local, Asked uint64
}

// measureGuards compares guards with servers that check nothing, ask a node, or verify a JWT.
func measureGuards(dir string) error {
	e, err := startEstate(*program, dir)
	defer e.stop(syscall.SIGKILL)
	if err != nil {
		return err
	}
	s := &shop{estate: e, build: current(), bench: &bench{dir: dir}, caFile: e.authorizer().caFile, clients: (*connections)[0]}
	defer s.running.stop()
	s.callers = e.bearers[:min(len(e.bearers), credentialsInUse)]
	s.jwts = shortJWTs(len(s.callers))
	if s.bench.service, _, err = s.serve(bareHandler); err != nil {
		return err
	}
	if s.tokenFile, err = s.addService(orders); err != nil {
		return err
	}
	if !wanted("guards") {
		return s.measureProxies()
	}
	// The revocations come first, while the cluster has no other guards.
	for _, measure := range []func() error{s.measureRecalls, s.measureHandlers, s.measureDistantNodes, s.measureProxies, s.measureSidecarMemory} {
		if err := measure(); err != nil {
			return err
		}
	}
	return nil
}

// addService stores a service and its account, and returns the file with the account's token. Each
// rule admits some of the accounts in apps, and one more admits those in batch.
func (s *shop) addService(name string) (tokenFile string, err error) {
	return s.addServiceWith(name, "")
}

// addServiceWith is addService with an outage time.
func (s *shop) addServiceWith(name, outage string) (tokenFile string, err error) {
	return s.addRecord(name, service.Service{URL: "http://" + filepath.Base(name) + ".example", Outage: outage})
}

// addRecord adds the upstream and the rules of addService to a record, and stores the record.
func (s *shop) addRecord(name string, record service.Service) (tokenFile string, err error) {
	rules := map[string]service.Rule{"batch": {Accounts: []string{"batch/*"}}}
	for i := range accounts {
		part := i % rulesPerService
		name := fmt.Sprint("rule-", part)
		rules[name] = service.Rule{
			Accounts: append(rules[name].Accounts, fmt.Sprint("apps/service-", i)),
			Methods:  []string{http.MethodPost, http.MethodGet},
			Paths:    []string{fmt.Sprint("/v0/part-", part), fmt.Sprintf("/v1/part-%d/*/items", part)},
		}
	}
	record.Upstream, record.Mode, record.Public, record.Allow = s.bench.service, service.Enforce, []string{"/healthz"}, rules
	body, _ := json.Marshal(record)
	if _, err := s.do(http.MethodPut, s.nodes[0].url+"/_jeton/service/"+name, string(body)); err != nil {
		return "", err
	}
	own, err := s.newAccount(name, 1)
	if err != nil {
		return "", err
	}
	tokenFile = filepath.Join(s.bench.dir, filepath.Base(name)+".token")
	return tokenFile, os.WriteFile(tokenFile, []byte(strings.TrimPrefix(own.bearers[0], "Bearer ")), 0o600)
}

// order returns the request of caller i, which exactly one rule admits.
func order(i int, authorization string) []byte {
	return fmt.Appendf(nil, "GET /v1/part-%d/%d/items?page=2 HTTP/1.1\r\nHost: %s\r\nAuthorization: %s\r\n\r\n", i%rulesPerService, i, ordersHost, authorization)
}

// ordering prepares clients that send the request of each caller in turn.
func ordering(url string, callers []string) func() (client, error) {
	return requests(url, func(n int64) []byte {
		i := int(n % int64(len(callers)))
		return order(i, callers[i])
	})
}

// introduce sends the request of each caller once.
func introduce(url string, callers []string) error {
	clients := 1 + len(callers)/150 // distant nodes take 50 ms for each
	return inParallel(clients, func(first int) error {
		conn, err := dial(url)
		if err != nil {
			return err
		}
		defer conn.Close()
		for i := first; i < len(callers) && err == nil; i += clients {
			err = conn.do(order(i, callers[i]))
		}
		return err
	})
}

// serve starts one of the servers of newHandler.
func (s *shop) serve(kind string, args ...string) (url string, pid int, err error) {
	address, pid, err := s.startSelf(serveHandler, append([]string{kind}, args...))
	return "http://" + address, pid, err
}

// serveTLS is serve with a certificate and its key.
func (s *shop) serveTLS(pair, kind string, args ...string) (url string, pid int, err error) {
	address, pid, err := s.startSelf(serveHandlerTLS, append([]string{pair, kind}, args...))
	return "https://" + address, pid, err
}

func (s *shop) startSelf(command string, args []string) (address string, pid int, err error) {
	self, err := os.Executable()
	if err != nil {
		return "", 0, err
	}
	address = freeAddress()
	pid, err = s.start(address, self, append([]string{command, address}, args...)...)
	return address, pid, err
}

// start starts a program, and waits until it listens at the address.
func (s *shop) start(address, program string, args ...string) (pid int, err error) {
	log := filepath.Join(s.bench.dir, port(address)+".log")
	if err := s.running.run("http://"+address, log, program, args...); err != nil {
		return 0, err
	}
	if err := s.running.listening(); err != nil {
		text, _ := os.ReadFile(log)
		return 0, fmt.Errorf("%w\n%s", err, text)
	}
	return s.running.pids[len(s.running.pids)-1], nil
}

// handler starts a server that is no guard.
func (s *shop) handler(name string, limit *subject, callers []string, kind string, args ...string) (*subject, error) {
	url, pid, err := s.serve(kind, args...)
	return s.subject(name, limit, url, callers, pid), err
}

// subject counts the processor time of the nodes too, because some servers leave their work to them.
func (s *shop) subject(name string, limit *subject, url string, callers []string, pids ...int) *subject {
	return newSubject(name, limit, append(s.pids(), pids...), ordering(url, callers))
}

// guard is a subject that can decide by itself.
type guard struct {
	*subject
	url, admin string
	status     func() (guardStatus, error)
}

// startGuard starts a handler behind a Guard, and waits for its lease.
func (s *shop) startGuard(name string, limit *subject, nodes []string) (*guard, error) {
	admin := freeAddress()
	url, pid, err := s.serve(guardedHandler, strings.Join(nodes, ","), s.caFile, s.tokenFile, admin)
	if err != nil {
		return nil, err
	}
	g := &guard{subject: s.subject(name, limit, url, s.callers, pid), url: url, admin: "http://" + admin}
	g.status = func() (status guardStatus, err error) {
		body, err := s.do(http.MethodGet, g.admin+"/status", "")
		if err == nil {
			err = json.Unmarshal(body, &status)
		}
		return status, err
	}
	return g, g.waitForLease()
}

func (g *guard) waitForLease() error {
	return eventually(func() error {
		status, err := g.status()
		if err == nil && !status.Lease {
			err = fmt.Errorf("%s has no lease", g.name)
		}
		return err
	})
}

// learn introduces the callers until the guard has cached them all.
func (g *guard) learn(callers []string) error {
	for range 10 {
		before, err1 := g.status()
		err2 := introduce(g.url, callers)
		after, err3 := g.status()
		if err := errors.Join(err1, err2, err3); err != nil {
			return fmt.Errorf("%s: %w", g.name, err)
		}
		if after.Asked == before.Asked {
			return nil
		}
	}
	return fmt.Errorf("%s does not cache all of its %d callers", g.name, len(callers))
}

// eventually repeats f until it succeeds, for up to a minute.
func eventually(f func() error) (err error) {
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); time.Sleep(50 * time.Millisecond) {
		if err = f(); err == nil {
			break
		}
	}
	return err
}

// introduceTo lets the guards cache all callers.
func (s *shop) introduceTo(guards ...*guard) error {
	for _, g := range guards {
		if err := g.learn(s.callers); err != nil {
			return err
		}
	}
	return s.recordUses()
}

// recordUses makes all nodes record the first uses of the tokens before rates are measured. A list does that.
func (s *shop) recordUses() error {
	_, err := s.do(http.MethodGet, s.nodes[0].url+"/_security/service/_credentials?imported=true", "")
	return err
}

// compare is compareAt, and notes how many requests each of the guards decided by itself meanwhile.
func (s *shop) compare(title string, guards []*guard, subjects ...*subject) error {
	before := make([]guardStatus, len(guards))
	for i, g := range guards {
		var err error
		if before[i], err = g.status(); err != nil {
			return err
		}
	}
	fmt.Printf("\n%s, %d credentials in use; CPU of the server and the nodes:", title, len(s.callers))
	if err := compareAt([]int{s.clients}, subjects...); err != nil {
		return err
	}
	for i, g := range guards {
		after, err := g.status()
		if err != nil {
			return err
		}
		local, asked := after.Local-before[i].Local, after.Asked-before[i].Asked
		atLeast(99, 100*float64(local)/float64(local+asked), "%s: %% of %d requests decided locally", g.name, local+asked)
	}
	return nil
}

// measureHandlers compares the ways to protect a Go handler.
func (s *shop) measureHandlers() error {
	keyFile, nodes := filepath.Join(s.bench.dir, "issuer.pem"), s.authorizer().urls
	if err := os.WriteFile(keyFile, platform().PublicKey(), 0o600); err != nil {
		return err
	}
	bare, err1 := s.handler("limit: a bare handler", nil, s.callers, bareHandler)
	guarded, err2 := s.startGuard("Guard", bare, nodes)
	protected, err3 := s.handler("Protect", bare, s.callers, protectedHandler, strings.Join(nodes, ","), s.caFile)
	verifying, err4 := s.handler(fmt.Sprintf("go-oidc, RS256 JWTs of %d bytes", len(s.jwts[0])-len("Bearer ")), bare, s.jwts, verifyingHandler, platform().URL, keyFile)
	disturbed, err5 := s.handler("bare, during revocations", bare, s.callers, bareHandler)
	recalled, err6 := s.startGuard("Guard, during revocations", bare, nodes)
	if err := errors.Join(err1, err2, err3, err4, err5, err6); err != nil {
		return err
	}
	if err := s.introduceTo(guarded, recalled); err != nil {
		return err
	}
	checkRevocations, err := s.revokeDuring(recalled, disturbed)
	if err != nil {
		return err
	}
	if err := s.profile(guarded, func() error {
		return s.compare("a Go handler", []*guard{guarded, recalled}, bare, guarded.subject, protected, verifying, disturbed, recalled.subject)
	}); err != nil {
		return err
	}
	atLeast(0.8, guarded.ratio(bare, s.clients), "Guard / a bare handler")
	atLeast(1, guarded.ratio(verifying, s.clients), "  / go-oidc")
	atLeast(0.7, recalled.ratio(bare, s.clients), "Guard during revocations / a bare handler without them")
	atLeast(0.7, recalled.ratio(disturbed, s.clients), "  / a bare handler during as many")
	return checkRevocations()
}

// profile writes the CPU profile of a Guard's process during f, if -guard-profile asks for it.
func (s *shop) profile(g *guard, f func() error) error {
	if *guardProfile == "" {
		return f()
	}
	if _, err := s.do(http.MethodPut, g.admin+"/profile", *guardProfile); err != nil {
		return err
	}
	measured := f()
	_, err := s.do(http.MethodDelete, g.admin+"/profile", "")
	return errors.Join(measured, err)
}

// measureDistantNodes compares the latency of handlers whose nodes are near and far.
func (s *shop) measureDistantNodes() error {
	var distant []string
	for _, p := range s.nodes {
		l, err := startProxy(strings.TrimPrefix(p.url, "https://"), always(newLink(regionsApart)))
		if err != nil {
			return err
		}
		defer l.Close()
		distant = append(distant, "https://"+l.Addr().String())
	}
	near, err := s.startGuard("Guard, near nodes", nil, s.authorizer().urls)
	if err != nil {
		return err
	}
	far, err1 := s.startGuard(fmt.Sprintf("Guard, nodes %v away", regionsApart), near.subject, distant)
	protected, err2 := s.handler(fmt.Sprintf("Protect, nodes %v away", regionsApart), near.subject, s.callers, protectedHandler, strings.Join(distant, ","), s.caFile)
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	fmt.Printf("\n%-34s %14s %14s\n", "median ms of a lone caller's", "first request", "second request")
	for _, g := range []*guard{near, far} {
		var medians [2]float64
		for i := range medians {
			caller := -1
			if medians[i], err = loneMedian(requests(g.url, func(int64) []byte {
				caller = (caller + 1) % len(s.callers)
				return order(caller, s.callers[caller])
			}), 0); err != nil {
				return err
			}
		}
		fmt.Printf("%-34s %14.2f %14.2f\n", g.name, medians[0], medians[1])
	}
	if err := s.introduceTo(near, far); err != nil {
		return err
	}
	if err := s.compare("distant nodes", []*guard{far}, near.subject, far.subject, protected); err != nil {
		return err
	}
	atMost(1.2, percentile(far.rows[s.clients].took, 50)/percentile(near.rows[s.clients].took, 50), "median latency of cached callers: nodes %v away / near", regionsApart)
	return nil
}
