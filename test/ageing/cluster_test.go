//go:build linux

package ageing

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
)

type cluster struct {
	t     *testing.T
	nodes []*node
	admin credential // a token, because a node's first check of a password is slow
}

type node struct {
	*programtest.Process
	*volume
	flags []string
}

// startCluster starts three nodes as the chart does, but on loopback without HTTPS. It turns on logins, and
// scheduled backups at their shortest interval. Further settings have the form NAME=VALUE.
func startCluster(t *testing.T, chart chart, settings ...string) *cluster {
	path, err := program()
	must(t, err)
	return startRelease(t, path, chart, settings...)
}

// startRelease is startCluster with the program at a path.
func startRelease(t *testing.T, path string, chart chart, settings ...string) *cluster {
	c := &cluster{t: t, admin: basic("elastic", programtest.Password)}
	var seeds []string
	for i := range 3 {
		p := programtest.NewProcess(t, fmt.Sprint("jeton-", i))
		p.Program = path
		testkit.WriteFile(t, filepath.Join(p.Dir, "config", "jeton.yml"), chart.settings)
		c.nodes = append(c.nodes, &node{Process: p, volume: mountVolume(t, filepath.Join(p.Dir, "data"), chart.volume)})
		t.Cleanup(p.Kill) // before its volume disappears
		seeds = append(seeds, p.TransportAddress)
	}
	secret := filepath.Join(t.TempDir(), "join_secret")
	testkit.WriteFile(t, secret, rand.Text()+rand.Text())
	settings = append(settings, "discovery.seed_hosts="+strings.Join(seeds, ","), "cluster.join_secret_file="+secret,
		"xpack.security.authc.token.enabled=true", "backup.interval=1m", fmt.Sprint("backup.keep=", chart.backupsKept))
	if !testkit.Ageing.Chosen() { // the short forms share the machine with other tests, which can stall a node for seconds
		settings = append(settings, "auth.timeout=20s")
	}
	for _, n := range c.nodes {
		for _, setting := range settings {
			n.flags = append(n.flags, "-E", setting)
		}
		n.Start(n.flags...)
	}
	c.waitGreen()
	c.admin = bearer(c.newAccount("ops/admin", `["superuser"]`))
	return c
}

func (c *cluster) waitGreen() {
	for _, n := range c.nodes {
		programtest.WaitGreen(c.t, n.Ready(), len(c.nodes))
	}
}

// crashAndRestart kills all nodes, and starts them again.
func (c *cluster) crashAndRestart() {
	for _, n := range c.nodes {
		n.Kill()
	}
	for _, n := range c.nodes {
		n.Start(n.flags...)
	}
	c.waitGreen()
}

// node returns the nodes in rotation.
func (c *cluster) node(turn int) *node { return c.nodes[turn%len(c.nodes)] }

// put stores a record as the administrator.
func (c *cluster) put(path, body string) {
	c.t.Helper()
	must(c.t, c.node(0).send(c.admin, "PUT "+path, body).err)
}

// newAccount creates a service account with a JSON list of roles, and returns a token of the account.
func (c *cluster) newAccount(name, roles string) string {
	c.t.Helper()
	c.put("/_security/service/"+name, `{"roles":`+roles+`}`)
	secret, err := c.node(0).createToken(c.admin, name, "first", "")
	must(c.t, err)
	return secret
}

// checkBound returns an error if any node's directory raft has exceeded the bound.
func (c *cluster) checkBound(limit bound) error {
	for _, n := range c.nodes {
		if raft, snapshot := n.peaks(); raft > limit(snapshot) {
			return fmt.Errorf("raft at %s has reached %s, but snapshots of %s allow only %s", n.Name, raft, snapshot, limit(snapshot))
		}
	}
	return nil
}

func (c *cluster) logDisks() {
	c.t.Helper()
	for _, n := range c.nodes {
		raft, snapshot := n.peaks()
		c.t.Logf("%s: snapshot %s, raft %s (peak %s), audit log %s, backups %s, free %s",
			n.Name, snapshot, n.sizeOf("raft"), raft, n.sizeOf("logs"), n.sizeOf("backups"), n.free())
	}
}

// A credential authenticates a request.
type credential func(*http.Request)

func basic(user, password string) credential {
	return func(r *http.Request) { r.SetBasicAuth(user, password) }
}

func bearer(secret string) credential {
	return func(r *http.Request) { r.Header.Set("Authorization", "Bearer "+secret) }
}

type response struct {
	status int
	body   []byte
	err    error // nil only for the status 200
}

// send sends a request such as "GET /metrics" once. The body is a JSON object or a form.
func (n *node) send(as credential, request, body string) response {
	method, path, _ := strings.Cut(request, " ")
	r, err := http.NewRequest(method, "http://"+n.HTTPAddress+path, strings.NewReader(body))
	if err != nil {
		return response{err: err}
	}
	as(r)
	if strings.HasPrefix(body, "{") {
		r.Header.Set("Content-Type", "application/json")
	} else if body != "" {
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	resp, err := programtest.HTTP.Do(r)
	if err != nil {
		return response{err: err}
	}
	defer resp.Body.Close()
	data, err := io.ReadAll(resp.Body)
	if resp.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s at %s: %d %.600s %v", request, n.Name, resp.StatusCode, data, resp.Header)
	}
	return response{resp.StatusCode, data, err}
}

// blamesDiskOf reports whether the node has refused the request for the sake of its disk.
func (r response) blamesDiskOf(n *node) bool {
	var body struct{ Error struct{ Type, Reason string } }
	return r.status == http.StatusServiceUnavailable && json.Unmarshal(r.body, &body) == nil &&
		body.Error.Type == "cluster_block_exception" && strings.Contains(body.Error.Reason, "the disk of path.data at "+n.Name)
}

func tokenPath(account, name string) string {
	return "/_security/service/" + account + "/credential/token/" + name
}

func (n *node) createToken(as credential, account, name, options string) (string, error) {
	var created struct{ Token struct{ Value string } }
	r := n.send(as, "PUT "+tokenPath(account, name), options)
	err := errors.Join(r.err, json.Unmarshal(r.body, &created))
	return created.Token.Value, err
}

// logIn exchanges an account's token for an access token.
func (n *node) logIn(account, secret string) (string, error) {
	var issued struct {
		AccessToken string `json:"access_token"`
	}
	r := n.send(basic(account, secret), "POST /oauth2/token", "grant_type=client_credentials")
	err := errors.Join(r.err, json.Unmarshal(r.body, &issued))
	return issued.AccessToken, err
}

// storeCalls makes the nodes write their pending call statistics to the log. It returns the stored number of allowed calls.
func (c *cluster) storeCalls() (allowed int) {
	c.t.Helper()
	var summary struct{ Services []struct{ Allowed int } }
	r := c.node(0).send(c.admin, "GET /_jeton/calls", "")
	must(c.t, errors.Join(r.err, json.Unmarshal(r.body, &summary)))
	for _, s := range summary.Services {
		allowed += s.Allowed
	}
	return allowed
}

// warnings returns the warnings of `jeton status`.
func (c *cluster) warnings() string {
	c.t.Helper()
	var members struct{ Warnings []string }
	r := c.node(0).send(c.admin, "GET /_jeton/nodes", "")
	must(c.t, errors.Join(r.err, json.Unmarshal(r.body, &members)))
	return strings.Join(members.Warnings, "\n")
}
