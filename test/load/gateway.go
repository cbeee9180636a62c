//go:build linux

package main

import (
	"fmt"
	"net/http"
	"net/url"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"
)

// requirement is what the gateways ask for, and what every token meets.
const requirement = "account=apps/*&role=reader"

// measureGateways measures the path that users take: a gateway with the generated configuration
// asks three nodes over TLS.
func measureGateways(dir string) error {
	audited, err := startEstate(*program, filepath.Join(dir, "audited"),
		"xpack.security.audit.enabled=true", "xpack.security.audit.logfile.events.include=_all")
	defer audited.stop(syscall.SIGKILL)
	if err != nil {
		return err
	}
	// Both clusters record the first use of each token before their rates are measured.
	if err := audited.useAll(audited.bearers, 0); err != nil {
		return err
	}
	plain, err := startEstate(*program, filepath.Join(dir, "plain"))
	defer plain.stop(syscall.SIGKILL)
	if err != nil {
		return err
	}
	if err := plain.measureMemory(); err != nil {
		return err
	}
	if err := plain.createAccessTokens(); err != nil {
		return err
	}
	if err := plain.importKeys(); err != nil {
		return err
	}
	if err := plain.createJWTs(); err != nil {
		return err
	}
	b, err := startBench(dir)
	if err != nil {
		return err
	}
	for name := range strings.FieldsSeq(strings.ReplaceAll(*gateways, ",", " ")) {
		if err := measureThrough(b, name, plain, audited); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	if err := measureDirectly(plain, audited); err != nil {
		return err
	}
	dropped, err := audited.sum("jeton_audit_dropped_total")
	if err != nil {
		return err
	}
	atMost(0, dropped, "audit events that were dropped")
	return measureIssuing(plain)
}

// checks prepares clients that send a request with each credential in turn.
func checks(address, path string, authorizations []string) func() (client, error) {
	return requests(address, func(i int64) []byte {
		return fmt.Appendf(nil, "GET %s HTTP/1.1\r\nHost: jeton\r\nX-Jeton-Require: %s\r\nAuthorization: %s\r\n\r\n",
			path, requirement, authorizations[i%int64(len(authorizations))])
	})
}

// credentialSubjects has a subject for each kind of credential. The first has the service tokens.
func (e *estate) credentialSubjects(limit *subject, address, path string) []*subject {
	return []*subject{
		newSubject(fmt.Sprintf("%d service tokens", len(e.bearers)), limit, e.pids(), checks(address, path, e.bearers)),
		newSubject(fmt.Sprintf("%d access tokens", len(e.access)), limit, e.pids(), checks(address, path, e.access)),
		newSubject("tokens as Basic passwords", limit, e.pids(), checks(address, path, e.passwords)),
		newSubject(fmt.Sprintf("%d imported keys", len(e.imported)), limit, e.pids(), checks(address, path, e.imported)),
	}
}

func (e *estate) jwtSubject(limit *subject, address, path string) *subject {
	return newSubject(fmt.Sprintf("%d JWTs of %d bytes", len(e.jwts), len(e.jwts[0])-len("Bearer ")), limit, e.pids(), checks(address, path, e.jwts))
}

func measureThrough(b *bench, name string, plain, audited *estate) error {
	const path = "/orders?page=2"
	var running processes
	defer running.stop()
	var addresses []string
	for _, asked := range []authorizer{b.empty, plain.authorizer(), audited.authorizer()} {
		address, err := b.startGateway(&running, name, asked)
		if err != nil {
			return err
		}
		addresses = append(addresses, address)
	}
	limit := newSubject("limit: an empty TLS server", nil, b.empty.pids, checks(addresses[0], path, plain.bearers))
	credentials := plain.credentialSubjects(limit, addresses[1], path)
	audit := newSubject("service tokens, all audited", limit, audited.pids(), checks(addresses[2], path, audited.bearers))
	jwts := plain.jwtSubject(limit, addresses[1], path)
	all := append(append([]*subject{limit}, credentials...), jwts, audit)
	var peer, peerOfJWTs *subject
	if name == "nginx" && b.peer != nil {
		address, err := b.startGateway(&running, name, *b.peer)
		if err != nil {
			return err
		}
		peer = newSubject("oauth2-proxy, the shortest JWTs", limit, b.peer.pids, checks(address, path, shortJWTs(busyTokens)))
		peerOfJWTs = newSubject("oauth2-proxy, the same JWTs", limit, b.peer.pids, checks(address, path, plain.jwts))
		all = append(all, peer, peerOfJWTs)
	}
	if name == "nginx" {
		fmt.Printf("\nthrough nginx with --idle-connections %d:", idleConnections)
	} else {
		fmt.Printf("\nthrough %s:", name)
	}
	if err := compareAt(*connections, all...); err != nil {
		return err
	}
	for _, n := range *connections {
		for _, s := range credentials {
			atLeast(0.6, s.ratio(limit, n), "%s, %d connections: %s / limit", name, n, s.name)
			if peer != nil {
				atLeast(1.8, s.ratio(peer, n), "  / oauth2-proxy")
			}
		}
		atLeast(0.8, jwts.ratio(credentials[0], n), "%s, %d connections: JWTs / service tokens", name, n)
		if peer != nil {
			atLeast(1.8, jwts.ratio(peerOfJWTs, n), "  / oauth2-proxy")
		}
		atLeast(0.7, audit.ratio(credentials[0], n), "%s, %d connections: with / without the audit log", name, n)
	}
	return nil
}

func measureDirectly(plain, audited *estate) error {
	const path = checkPath
	address := plain.nodes[0].url
	one := newSubject("one repeated token", nil, plain.pids(), checks(address, path, plain.bearers[:1]))
	credentials := plain.credentialSubjects(one, address, path)
	audit := newSubject("service tokens, all audited", one, audited.pids(), checks(audited.nodes[0].url, path, audited.bearers))
	introspect := newSubject("POST /oauth2/introspect", one, plain.pids(), requests(address, func(i int64) []byte {
		presented := strings.TrimPrefix(plain.access[i%int64(len(plain.access))], "Bearer ")
		return formRequest("/oauth2/introspect", plain.bearers[0], "token="+url.QueryEscape(presented))
	}))
	jwts := plain.jwtSubject(one, address, path)
	fmt.Print("\none node, asked directly:")
	if err := compareAt(*connections, append(append([]*subject{one}, credentials...), jwts, audit, introspect)...); err != nil {
		return err
	}
	for _, n := range *connections {
		for _, s := range credentials {
			atLeast(0.8, s.ratio(one, n), "directly, %d connections: %s / one token", n, s.name)
		}
		atLeast(0.8, jwts.ratio(credentials[0], n), "directly, %d connections: JWTs / service tokens", n)
		atLeast(0.7, audit.ratio(credentials[0], n), "directly, %d connections: with / without the audit log", n)
		atLeast(0.5, introspect.ratio(credentials[0], n), "directly, %d connections: introspection / check", n)
	}
	return nil
}

// measureIssuing comes last, because it grows the state.
func measureIssuing(e *estate) error {
	leader, _, err := e.roles()
	if err != nil {
		return err
	}
	create := newSubject("create a service token", nil, e.pids(), creates(leader.url))
	issue := newSubject("POST /oauth2/token", create, e.pids(), requests(leader.url, func(i int64) []byte {
		return formRequest("/oauth2/token", e.bearers[i%int64(len(e.bearers))], clientCredentials)
	}))
	fmt.Print("\nnew tokens, at the leader:")
	if err := compareAt(*connections, create, issue); err != nil {
		return err
	}
	for _, n := range *connections {
		atLeast(0.8, issue.ratio(create, n), "%d connections: POST /oauth2/token / create", n)
	}
	return nil
}

const clientCredentials = "grant_type=client_credentials"

func formRequest(path, authorization, form string) []byte {
	if authorization != "" {
		authorization = "Authorization: " + authorization + "\r\n"
	}
	return fmt.Appendf(nil, "%s %s HTTP/1.1\r\nHost: jeton\r\n%sContent-Type: application/x-www-form-urlencoded\r\nContent-Length: %d\r\n\r\n%s",
		http.MethodPost, path, authorization, len(form), form)
}

// measureMemory uses all tokens at every node, until the nodes have recorded these uses.
func (e *estate) measureMemory() error {
	e.peakMemory = 0
	printUsageHeader()
	_, err := e.watch(fmt.Sprintf("use all %d tokens at each node", len(e.bearers)), func() error { return e.useAll(e.bearers, *inUse) })
	if len(e.bearers) == 100_000 {
		atMost(100, float64(e.peakMemory), "100000 tokens, all in use: peak MiB of memory")
	}
	return err
}

// useAll uses every token at every node.
func (e *estate) useAll(tokens []string, lasts time.Duration) error {
	var using errgroup.Group
	for _, p := range e.nodes {
		for first := range 4 {
			using.Go(func() error { return useFor(tokens, lasts, p, first, 4) })
		}
	}
	return using.Wait()
}

// useFor uses every step-th token at least once, and then again until the time has passed.
func useFor(tokens []string, lasts time.Duration, p *process, first, step int) error {
	conn, err := dial(p.url)
	if err != nil {
		return err
	}
	defer conn.Close()
	began := time.Now()
	for i := first; err == nil && (i < len(tokens) || time.Since(began) < lasts); i += step {
		err = conn.do(request(http.MethodGet, "/_jeton/auth?"+requirement, tokens[i%len(tokens)]))
	}
	return err
}
