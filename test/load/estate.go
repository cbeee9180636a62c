//go:build linux

package main

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"
)

const (
	accounts     = 100
	accessTokens = 20_000
)

// estate is a cluster with TLS, and the credentials of a company's services. Each is the value of
// an Authorization header.
type estate struct {
	*cluster
	bearers   []string // service tokens
	passwords []string // the same tokens in the scheme Basic
	access    []string
	imported  []string // keys of another system
	jwts      []string // of pods
}

// newEstate returns a cluster that is not started yet.
func newEstate(program, dir string, settings ...string) (*estate, error) {
	e := &estate{cluster: newCluster(dir, *nodes)}
	e.program = program
	for _, p := range e.nodes {
		p.url = strings.Replace(p.url, "http:", "https:", 1)
		for _, setting := range append(settings, "xpack.security.http.ssl.enabled=true") {
			p.args = append(p.args, "-E", setting)
		}
		if slices.Contains(settings, "xpack.security.audit.enabled=true") {
			p.args = append(p.args, "-E", "path.logs="+p.data+"-logs")
		}
	}
	return e, os.MkdirAll(dir, 0o700)
}

// startEstate returns a cluster that must be stopped, also with an error.
func startEstate(program, dir string, settings ...string) (*estate, error) {
	e, err := startEmptyEstate(program, dir, settings...)
	if err != nil {
		return e, err
	}
	return e, e.addTokens(*fill)
}

// startEmptyEstate is startEstate without the tokens.
func startEmptyEstate(program, dir string, settings ...string) (*estate, error) {
	e, err := newEstate(program, dir, settings...)
	if err != nil {
		return e, err
	}
	if err := e.start(); err != nil {
		return e, err
	}
	return e, e.addAccounts()
}

func (e *estate) addTokens(n int) error {
	tokens, err := e.newTokens(n, func(i int) string { return accountPath(i) + "/credential/token/" })
	for _, value := range tokens {
		e.bearers = append(e.bearers, "Bearer "+value)
		e.passwords = append(e.passwords, "Basic "+base64.StdEncoding.EncodeToString([]byte("git:"+value)))
	}
	return err
}

func accountPath(i int) string { return fmt.Sprintf("/_security/service/apps/service-%d", i%accounts) }

// addAccounts creates the accounts, which meet the gateways' requirement.
func (c *cluster) addAccounts() error {
	address := c.nodes[0].url
	// All accounts share one namespace, whose logins would reach their default limit within seconds.
	if _, err := c.do(http.MethodPut, address+"/_cluster/settings", `{"persistent":{"namespace.budget":"16gb"}}`); err != nil {
		return err
	}
	_, err := c.do(http.MethodPut, address+"/_security/role/reader", `{"cluster":["monitor"]}`)
	for i := 0; i < accounts && err == nil; i++ {
		_, err = c.do(http.MethodPut, address+accountPath(i), `{"roles":["reader"]}`)
	}
	return err
}

// createJWTs gives each account a trust, and lets each node see the JWTs once.
func (e *estate) createJWTs() error {
	if err := e.trustPods(accounts); err != nil {
		return err
	}
	e.jwts = podJWTs(busyTokens, accounts)
	return inParallel(len(e.nodes), func(i int) error { return useEach(e.nodes[i].url, e.jwts) })
}

// importKeys imports as many keys as there are service tokens.
func (e *estate) importKeys() error {
	var keys []string
	for i := range e.bearers {
		key := rand.Text()
		e.imported = append(e.imported, "Bearer "+key)
		keys = append(keys, fmt.Sprintf(`{"account":"apps/service-%d","name":"old-%d","sha256":"%x"}`, i%accounts, i, sha256.Sum256([]byte(key))))
	}
	for batch := range slices.Chunk(keys, 500) {
		if _, err := e.do(http.MethodPost, e.nodes[0].url+"/_security/service/_import", `{"keys":[`+strings.Join(batch, ",")+`]}`); err != nil {
			return err
		}
	}
	// Like the service tokens, the keys are measured after their first use. The list makes all nodes
	// record these uses.
	if err := e.useAll(e.imported, 0); err != nil {
		return err
	}
	_, err := e.do(http.MethodGet, e.nodes[0].url+"/_security/service/_credentials?imported=true", "")
	return err
}

// createAccessTokens creates each with a different service token.
func (e *estate) createAccessTokens() error {
	const clients = 32
	e.access = make([]string, min(accessTokens, len(e.bearers)))
	var creating errgroup.Group
	for first := range clients {
		creating.Go(func() error {
			conn, err := dial(e.nodes[0].url)
			if err != nil {
				return err
			}
			defer conn.Close()
			for i := first; i < len(e.access); i += clients {
				if e.access[i], err = conn.accessToken(e.bearers[i], clientCredentials); err != nil {
					return err
				}
			}
			return nil
		})
	}
	return creating.Wait()
}

// accessToken asks /oauth2/token, and returns the value of an Authorization header.
func (c *connection) accessToken(authorization, form string) (string, error) {
	status, body, err := c.ask(formRequest("/oauth2/token", authorization, form))
	if err != nil {
		return "", err
	}
	var issued struct {
		Value string `json:"access_token"`
	}
	if json.Unmarshal(body, &issued) != nil || issued.Value == "" {
		return "", fmt.Errorf("POST /oauth2/token: %d %s", status, body)
	}
	return "Bearer " + issued.Value, nil
}

func (e *estate) authorizer() authorizer {
	a := authorizer{caFile: filepath.Join(e.nodes[0].data, "ca.crt")}
	for _, p := range e.nodes {
		a.urls = append(a.urls, p.url)
	}
	return a
}

// sum adds up a metric without labels over all running nodes.
func (e *estate) sum(metric string) (sum float64, err error) {
	for _, p := range e.nodes {
		if p.cmd == nil {
			continue
		}
		text, err := e.do(http.MethodGet, p.url+"/metrics", "")
		if err != nil {
			return 0, err
		}
		value, err := metricIn(text, metric)
		if err != nil {
			return 0, err
		}
		sum += value
	}
	return sum, nil
}

func metricIn(text []byte, metric string) (value float64, err error) {
	_, after, _ := strings.Cut(string(text), "\n"+metric+" ")
	if _, err := fmt.Sscan(after, &value); err != nil {
		return 0, fmt.Errorf("metric %s: %w", metric, err)
	}
	return value, nil
}
