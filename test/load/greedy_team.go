//go:build linux

package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"

	jeton "jeton/client"
	"jeton/model/service"
)

// team sends requests to one node with one credential.
type team struct {
	client             *http.Client
	url, authorization string
}

// step is something that a team does.
type step struct {
	name string
	do   func() error
}

// delegate returns a team that has only a delegation for its namespace.
func (c *cluster) delegate(namespace string, at *process) (team, error) {
	admin := team{c.client, at.url, asElastic}
	role := fmt.Sprintf(`{"global":{"service_account":{"manage":{"names":["%[1]s/*"],"roles":["%[1]s-*"]}}}}`, namespace)
	if _, err := admin.send(http.MethodPut, "/_security/role/team-"+namespace, json.RawMessage(role)); err != nil {
		return team{}, err
	}
	return admin.newAccount("teams/"+namespace, "team-"+namespace)
}

// exchange returns an error unless the status is 200.
func (t team) exchange(method, path string, body []byte, header http.Header) (http.Header, []byte, error) {
	r, err := http.NewRequest(method, t.url+path, bytes.NewReader(body))
	if err != nil {
		return nil, nil, err
	}
	r.Header = header
	r.Header.Set("Authorization", t.authorization)
	res, err := t.client.Do(r)
	if err != nil {
		return nil, nil, err
	}
	defer res.Body.Close()
	answer, err := io.ReadAll(res.Body)
	if err == nil && res.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s %s: %s: %.500s", method, path, res.Status, answer)
	}
	return res.Header, answer, err
}

// send sends the message as JSON, unless it is nil.
func (t team) send(method, path string, message any) (answer []byte, err error) {
	var body []byte
	if message != nil {
		body = must(json.Marshal(message))
	}
	_, answer, err = t.exchange(method, path, body, http.Header{"Content-Type": {"application/json"}})
	return answer, err
}

func (t team) sending(method, path string, message any) func() error {
	return func() error {
		_, err := t.send(method, path, message)
		return err
	}
}

// receive decodes the response to a request.
func receive[T any](t team, method, path string, message any) (result T, err error) {
	answer, err := t.send(method, path, message)
	if err == nil {
		err = json.Unmarshal(answer, &result)
	}
	return result, err
}

func (t team) as(value string) team { return team{t.client, t.url, "Bearer " + value} }

type accountSettings struct {
	Roles       []string `json:"roles"`
	Description string   `json:"description,omitempty"`
}

// newAccount returns the account, with its token "t".
func (t team) newAccount(name string, roles ...string) (team, error) {
	if _, err := t.send(http.MethodPut, "/_security/service/"+name, accountSettings{Roles: append([]string{}, roles...)}); err != nil {
		return team{}, err
	}
	return t.newToken(name, "t")
}

func pathOfToken(account, name string) string {
	return "/_security/service/" + account + "/credential/token/" + name
}

func (t team) newToken(account, name string) (team, error) {
	created, err := receive[struct{ Token struct{ Value string } }](t, http.MethodPost, pathOfToken(account, name), nil)
	return t.as(created.Token.Value), err
}

func (t team) putService(name string, rules map[string]service.Rule) error {
	_, err := t.send(http.MethodPut, "/_jeton/service/"+name, service.Service{Mode: service.Enforce, Allow: rules})
	return err
}

// check asks whether the team's credential may call a service. session is that of a guard, or empty.
func (t team) check(name, session string) (http.Header, error) {
	header := http.Header{"X-Forwarded-Method": {http.MethodGet}, "X-Forwarded-Uri": {"/"}}
	if session != "" {
		header.Set("X-Jeton-Guard", session)
		header.Set("X-Jeton-Guard-Floor", "0")
	}
	response, _, err := t.exchange(http.MethodGet, "/_jeton/auth?service="+name, nil, header)
	return response, err
}

func admitting(accounts string) map[string]service.Rule {
	return map[string]service.Rule{"callers": {Accounts: []string{accounts}}}
}

// modestTeam has one service, whose guard has open streams of one account.
type modestTeam struct {
	team
	caller team
	// closeStreams returns how many had been closed before its first call.
	closeStreams func() int64
}

func newModestTeam(t team, nodes authorizer) (*modestTeam, error) {
	caller, err1 := t.newAccount("bank/web")
	own, err2 := t.newAccount("bank/ledger")
	if err := errors.Join(err1, err2, t.putService("bank/ledger", admitting("bank/*"))); err != nil {
		return nil, err
	}
	c, err := jeton.New(jeton.Config{URL: t.url, CAFile: nodes.caFile, Token: jeton.Static(strings.TrimPrefix(own.authorization, "Bearer "))})
	if err != nil {
		return nil, err
	}
	guard, err := c.Guard("bank/ledger", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_ = http.NewResponseController(w).Flush()
		<-r.Context().Done()
	}), jeton.GuardOptions{})
	if err != nil {
		return nil, err
	}
	server := httptest.NewServer(guard)
	var closed atomic.Int64
	m := &modestTeam{team: t, caller: caller, closeStreams: sync.OnceValue(func() int64 {
		defer guard.Close()
		defer server.Close()
		defer server.CloseClientConnections()
		return closed.Load()
	})}
	const streams = 20
	return m, inParallel(streams, func(int) error {
		r := must(http.NewRequest(http.MethodGet, server.URL, nil))
		r.Header.Set("Authorization", caller.authorization)
		res, err := server.Client().Do(r)
		if err != nil {
			return err
		}
		go func() {
			defer res.Body.Close()
			_, _ = io.Copy(io.Discard, res.Body)
			closed.Add(1) // also if it was refused
		}()
		return nil
	})
}

// operations must run in this order. All but the first three are listings.
func (m *modestTeam) operations() []step {
	return []step{
		{"check", func() error { _, err := m.caller.check("bank/ledger", ""); return err }},
		{"create", m.sending(http.MethodPost, pathOfToken("bank/web", "brief"), nil)},
		{"revoke", m.sending(http.MethodDelete, pathOfToken("bank/web", "brief"), nil)},
		{"tokens", m.sending(http.MethodGet, "/_security/service/_credentials", nil)},
		{"accounts", m.sending(http.MethodGet, "/_security/service", nil)},
		{"services", m.sending(http.MethodGet, "/_jeton/service", nil)},
		{"traffic", m.sending(http.MethodGet, "/_jeton/calls", nil)},
		{"calls", m.sending(http.MethodGet, "/_jeton/calls/bank/web", nil)},
		{"guards", m.sending(http.MethodGet, "/_jeton/guards", nil)},
	}
}
