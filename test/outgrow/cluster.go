// Package outgrow fills a cluster until its nodes refuse more, for the tests with real memory limits in Docker and in
// Kubernetes.
package outgrow

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// Cluster is a cluster as its clients see it.
type Cluster struct {
	URLs []string // of the nodes

	t      *testing.T
	http   *http.Client
	admin  string   // an Authorization header with a token, because passwords are slow to check
	teams  []string // the Authorization header of each team's pipeline
	caller string   // the secret of the account that logs in
}

// teams is so large that no team reaches its budget before 512 MiB are full.
const teams = 8

const callerAccount = "apps/caller"

// Open creates the teams. password is that of the user elastic.
func Open(t *testing.T, with *http.Client, password string, urls ...string) *Cluster {
	t.Helper()
	c := &Cluster{URLs: urls, t: t, http: with, admin: basic("elastic", password)}
	c.admin = "Bearer " + c.newAccount("ops/admin", `["superuser"]`)
	c.caller = c.newAccount(callerAccount, "[]")
	c.put("/_jeton/service/apps/api", `{"mode":"enforce","allow":{"callers":{"accounts":["apps/*"]}}}`)
	for i := range teams {
		name := fmt.Sprint("team", i)
		c.put("/_security/role/"+name, `{"global":{"service_account":{"manage":{"names":["`+name+`/*"],"roles":[]}}}}`)
		c.put("/_security/service/"+name+"/app", `{"roles":[]}`)
		c.teams = append(c.teams, "Bearer "+c.newAccount("pipelines/"+name, `["`+name+`"]`))
	}
	return c
}

func basic(user, password string) string {
	return "Basic " + base64.StdEncoding.EncodeToString([]byte(user+":"+password))
}

func (c *Cluster) newAccount(name, roles string) (secret string) {
	c.t.Helper()
	c.put("/_security/service/"+name, `{"roles":`+roles+`}`)
	var created struct{ Token struct{ Value string } }
	c.must(json.Unmarshal(c.put("/_security/service/"+name+"/credential/token/first", ""), &created))
	return created.Token.Value
}

func (c *Cluster) put(path, body string) []byte {
	c.t.Helper()
	response, err := c.send(0, c.admin, "PUT "+path, body)
	c.must(err)
	return response
}

func (c *Cluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// statusError is a response with a different status from 200.
type statusError struct {
	request string
	status  int
	body    string
}

func (e *statusError) Error() string {
	return fmt.Sprintf("%s: %d %.600s", e.request, e.status, e.body)
}

func hasStatus(err error, status int, text string) bool {
	e, ok := errors.AsType[*statusError](err)
	return ok && e.status == status && strings.Contains(e.body, text)
}

func blamesMemory(err error) bool {
	return hasStatus(err, http.StatusServiceUnavailable, "the memory of")
}

// send sends a request such as "GET /metrics" once, to the nodes in rotation. The body is a JSON object or a form.
func (c *Cluster) send(turn int, authorization, request, body string) ([]byte, error) {
	method, path, _ := strings.Cut(request, " ")
	url := c.URLs[turn%len(c.URLs)] + path
	r, err := http.NewRequest(method, url, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	r.Header.Set("Authorization", authorization)
	if strings.HasPrefix(body, "{") {
		r.Header.Set("Content-Type", "application/json")
	} else if body != "" {
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	response, err := c.http.Do(r)
	if err != nil {
		return nil, err
	}
	defer func() { _ = response.Body.Close() }()
	data, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = &statusError{method + " " + url, response.StatusCode, string(data)}
	}
	return data, err
}

// Metric returns a metric without labels of one node.
func (c *Cluster) Metric(node int, name string) float64 {
	c.t.Helper()
	text, err := c.send(node, c.admin, "GET /metrics", "")
	c.must(err)
	match := regexp.MustCompile(`(?m)^` + name + ` (\S+)$`).FindSubmatch(text)
	if match == nil {
		c.t.Fatalf("%s has no metric %s", c.URLs[node], name)
	}
	value, err := strconv.ParseFloat(string(match[1]), 64)
	c.must(err)
	return value
}

// Share returns the state's size as a share of the first node's memory.
func (c *Cluster) Share() float64 {
	c.t.Helper()
	return c.Metric(0, "jeton_state_size_bytes") / c.Metric(0, "jeton_memory_limit_bytes")
}

// Warnings returns the members' warnings about memory.
func (c *Cluster) Warnings() (warnings []string) {
	c.t.Helper()
	text, err := c.send(0, c.admin, "GET /_jeton/nodes", "")
	var members struct{ Warnings []string }
	c.must(errors.Join(err, json.Unmarshal(text, &members)))
	for _, warning := range members.Warnings {
		if strings.Contains(warning, "the cluster's state takes") {
			warnings = append(warnings, warning)
		}
	}
	return warnings
}
