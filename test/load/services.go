//go:build linux

package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"syscall"

	"jeton/model/gateway"
	"jeton/model/service"
)

const (
	fewServices, manyServices = 1000, 10_000 // multiples of accounts
	rulesPerService           = 20
)

// fleet is a cluster with services. Each of its tokens calls one of them.
type fleet struct {
	*estate
	services []gateway.Service
	calls    []call
}

// call is a request that exactly one rule of its service admits.
type call struct {
	service               gateway.Service
	target, authorization string
}

// measureServices compares a check by a service's rules with one by account=, and among ten times as
// many services. Each cluster has one nginx with all of its services.
func measureServices(dir string) error {
	b, err := startBench(dir)
	if err != nil {
		return err
	}
	few, err := startFleet(filepath.Join(dir, "few-services"), fewServices, b.service)
	defer few.stop(syscall.SIGKILL)
	if err != nil {
		return err
	}
	many, err := startFleet(filepath.Join(dir, "many-services"), manyServices, b.service)
	defer many.stop(syscall.SIGKILL)
	if err != nil {
		return err
	}

	var running processes
	defer running.stop()
	byAccount := gateway.Options{Require: []string{"account=apps/*"}, Service: b.service}
	toEmpty, toAccount := b.empty.askedBy(byAccount), few.authorizer().askedBy(byAccount)
	toDefault := few.authorizer().askedBy(byAccount)
	toDefault.Idle = 0
	toFew, toMany := few.site(), many.site()
	if err := b.startNginx(&running, toEmpty, toAccount, toDefault, toFew); err != nil {
		return err
	}
	if err := b.startNginx(&running, toMany); err != nil {
		return err
	}
	limit := newSubject("limit: an empty TLS server", nil, b.empty.pids, few.callers(toEmpty.Listen))
	account := newSubject("account=", limit, few.pids(), few.callers(toAccount.Listen))
	fewIdle := newSubject("account=, default idle connections", limit, few.pids(), few.callers(toDefault.Listen))
	small := newSubject(fmt.Sprintf("%d services", fewServices), limit, few.pids(), few.callers(toFew.Listen))
	large := newSubject(fmt.Sprintf("%d services", manyServices), limit, many.pids(), many.callers(toMany.Listen))
	n := (*connections)[0]
	fmt.Printf("\nthrough nginx with --idle-connections %d, %d tokens call services with %d rules each:", idleConnections, *fill, rulesPerService)
	if err := compareAt([]int{n}, limit, account, fewIdle, small, large); err != nil {
		return err
	}
	fmt.Printf("nginx's master process with %d services: %d MiB\n", manyServices, memoryOf(running.pids[len(running.pids)-1]))
	atLeast(0.9, small.ratio(account, n), "nginx, %d connections: %d services / account=", n, fewServices)
	atMost(1.2, small.ratio(large, n), "cost of a check among %d services / among %d", manyServices, fewServices)
	return errors.Join(few.hasCounted(len(small.rows[n].took)), many.hasCounted(len(large.rows[n].took)))
}

// startFleet returns a cluster that must be stopped, also with an error.
func startFleet(dir string, services int, upstream string) (*fleet, error) {
	e, err := startEstate(*program, dir)
	f := &fleet{estate: e}
	if err != nil {
		return f, err
	}
	for i := range services {
		f.services = append(f.services, gateway.Service{
			Name: fmt.Sprintf("team-%d/api-%d", i/10, i), URL: fmt.Sprintf("http://api-%d.example", i), Upstream: upstream,
		})
	}
	if err := withWorkers(setupClients, services, f.putService); err != nil {
		return f, err
	}
	// Token i belongs to account i, modulo their number, which rule r of service i-r admits. The rule
	// changes with each pass through the accounts, and with each pass through the services.
	for i, bearer := range e.bearers {
		rule := (i/accounts + i/services) % rulesPerService
		f.calls = append(f.calls, call{f.services[(i-rule+services)%services], fmt.Sprintf("/v1/part-%d/%d/items?page=2", rule, i), bearer})
	}
	if err := inParallel(len(f.nodes), func(i int) error { return f.callEach(f.nodes[i].url) }); err != nil {
		return f, err
	}
	// The list makes all nodes record the first uses of the tokens before the rates are measured.
	_, err = f.do(http.MethodGet, f.nodes[0].url+"/_security/service/_credentials?imported=true", "")
	return f, err
}

// putService stores service i. Its rule r admits account i+r, modulo their number.
func (f *fleet) putService(i int) error {
	settings := service.Service{URL: f.services[i].URL, Upstream: f.services[i].Upstream, Mode: service.Enforce, Public: []string{"/healthz"}, Allow: map[string]service.Rule{}}
	for r := range rulesPerService {
		settings.Allow[fmt.Sprint("rule-", r)] = service.Rule{
			Accounts: []string{fmt.Sprint("apps/service-", (i+r)%accounts)},
			Methods:  []string{http.MethodPost, http.MethodGet},
			Paths:    []string{fmt.Sprint("/v0/part-", r), fmt.Sprintf("/v1/part-%d/*/items", r)},
		}
	}
	body, err := json.Marshal(settings)
	if err == nil {
		_, err = f.do(http.MethodPut, f.nodes[0].url+"/_jeton/service/"+f.services[i].Name, string(body))
	}
	return err
}

// callEach lets a node check each call once, so that it has compiled the rules.
func (f *fleet) callEach(url string) error {
	conn, err := dial(url)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	for _, c := range f.calls {
		if err := conn.do(request(http.MethodGet, "/_jeton/check/"+c.service.Name+c.target, c.authorization)); err != nil {
			return err
		}
	}
	return nil
}

// site returns the options of `jeton gateway --services`.
func (f *fleet) site() gateway.Options {
	return f.authorizer().askedBy(gateway.Options{Pattern: "*/*", Services: f.services})
}

// callers prepares clients that send each call in turn to a gateway.
func (f *fleet) callers(address string) func() (client, error) {
	return requests(address, func(i int64) []byte {
		c := f.calls[i%int64(len(f.calls))]
		return fmt.Appendf(nil, "GET %s HTTP/1.1\r\nHost: %s\r\nAuthorization: %s\r\n\r\n", c.target, strings.TrimPrefix(c.service.URL, "http://"), c.authorization)
	})
}

// hasCounted fails unless the nodes have counted the measured calls, and those of callEach.
func (f *fleet) hasCounted(measured int) error {
	var summary service.Summary
	body, err := f.do(http.MethodGet, f.nodes[0].url+"/_jeton/calls", "")
	if err == nil {
		err = json.Unmarshal(body, &summary)
	}
	var counted int64
	for _, traffic := range summary.Services {
		counted += traffic.Allowed
	}
	if sent := int64(measured + len(f.calls)*len(f.nodes)); err == nil && counted < sent {
		err = fmt.Errorf("the nodes with %d services counted %d of at least %d calls", len(f.services), counted, sent)
	}
	return err
}

// askedBy completes the options of a site that asks a, on a port of its own.
func (a authorizer) askedBy(o gateway.Options) gateway.Options {
	o.Nodes, o.CAFile, o.Listen, o.Idle = a.urls, a.caFile, freeAddress(), idleConnections
	return o
}

// startNginx starts one nginx with the configurations that `jeton gateway` prints for the sites.
func (b *bench) startNginx(p *processes, sites ...gateway.Options) error {
	var all string
	for _, site := range sites {
		config, err := gateway.Generate("nginx", site)
		if err != nil {
			return err
		}
		all += config.Text
	}
	return b.startProgram(p, "nginx", sites[len(sites)-1].Listen, all)
}
