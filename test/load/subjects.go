//go:build linux

package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"jeton/httpapi/response"
)

const (
	tokenPath        = "/_security/service/elastic/fleet-server/credential/token/"
	authenticatePath = "/_security/_authenticate"
	userPath         = "/_security/user/load"
	untilGreen       = "/_cluster/health?wait_for_status=green&timeout=60s"
)

// authentications prepares clients that authenticate with each token in turn.
func authentications(url string, tokens []string) func() (client, error) {
	return requests(url, func(i int64) []byte {
		return request(http.MethodGet, authenticatePath, "Bearer "+tokens[i%int64(len(tokens))])
	})
}

// creates prepares clients that create tokens.
func creates(url string) func() (client, error) {
	return requests(url, func(int64) []byte { return request(http.MethodPost, tokenPath+randomName(), asElastic) })
}

// randomName is the name of a new token or key. Consecutive names would be the best case for
// a B-tree.
func randomName() string { return fmt.Sprintf("token-%016x", rand.Uint64()) }

// revocations prepares clients that disable the user of newUser.
func revocations(url string) func() (client, error) {
	return requests(url, func(int64) []byte { return request(http.MethodPut, userPath+"/_disable", asElastic) })
}

// rivals are the other clusters that authentications and creates are compared with. Each may be nil.
type rivals struct {
	etcd     *processes
	baseline *cluster
	tokens   []string // of the baseline
}

// startBaseline starts a cluster of the latest release, with as many tokens as the measured cluster.
func (r *rivals) startBaseline(dir string) (err error) {
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}
	r.baseline = newCluster(dir, *nodes)
	r.baseline.program = released(*latest).jeton
	if err := r.baseline.start(); err != nil {
		return err
	}
	r.tokens, err = r.baseline.newTokens(*fill, func(int) string { return tokenPath })
	return err
}

func (r *rivals) stopBaseline() {
	if r.baseline != nil {
		r.baseline.stop(syscall.SIGKILL)
	}
}

// ofBaseline is the share of the latest release's rate that must remain. Two clusters of one program differ by
// a few percent.
const ofBaseline = 0.95

// writerAims are the higher aims for creates, by the number of clients. The journal saves one of two syncs, which
// matters most if few clients share a sync.
var writerAims = map[int]struct{ ofRelease, ofEtcd float64 }{1: {1.5, 1.2}, 16: {1.25, 2}}

// measureAuthentications compares GET /_security/_authenticate with an empty handler, and with the rivals.
func measureAuthentications(c *cluster, empty *processes, others rivals, tokens []string) error {
	leader, follower, err := c.roles()
	if err != nil {
		return err
	}
	limit := newSubject("limit: an empty handler", nil, empty.pids, authentications(empty.urls[0], tokens))
	local := newSubject("authenticate, follower", limit, c.pids(), authentications(follower.url, tokens))
	reads := []*subject{limit, newSubject("authenticate, leader", limit, c.pids(), authentications(leader.url, tokens)), local}
	var before *subject
	if old := others.baseline; old != nil {
		_, follower, err := old.roles()
		if err != nil {
			return err
		}
		before = newSubject(released(*latest).name+": authenticate, follower", limit, old.pids(), authentications(follower.url, others.tokens))
		reads = append(reads, before)
	}
	var etcdReads []*subject
	if etcd := others.etcd; etcd != nil {
		follower := etcd.urls[1%len(etcd.urls)]
		read, err := fillEtcd(follower, len(tokens))
		if err != nil {
			return err
		}
		etcdReads = []*subject{
			newSubject("etcd: read, a connection each", limit, etcd.pids, separateEtcdClients(follower, read)),
			newSubject("etcd: read, one shared connection", limit, etcd.pids, etcdClients(follower, read)),
		}
	}
	fmt.Printf("\nauthenticate with %d tokens in turn:", len(tokens))
	if err := compare(append(reads, etcdReads...)...); err != nil {
		return err
	}
	for _, n := range *clients {
		atLeast(0.7, local.ratio(limit, n), "authenticate at a follower / an empty handler, clients: %d", n)
		if before != nil {
			atLeast(ofBaseline, local.ratio(before, n), "  authenticate / the latest release")
		}
		for _, read := range etcdReads {
			atLeast(1.1, local.ratio(read, n), "  authenticate / %s", read.name)
		}
	}
	return nil
}

// measureWrites compares changes with bare Raft and the rivals.
func measureWrites(c *cluster, others rivals, dir string) error {
	bare, err := startBareRaft(dir, len(c.nodes))
	if err != nil {
		return err
	}
	leader, follower, err := c.roles()
	if err != nil {
		return err
	}
	if err := c.newUser(); err != nil {
		return err
	}
	entry := make([]byte, 200) // as long as that of a create
	apply := fmt.Appendf(nil, "POST / HTTP/1.1\r\nHost: raft\r\nContent-Length: %d\r\n\r\n%s", len(entry), entry)
	limit := newSubject("limit: bare Raft", nil, bare.pids, nil)
	if limit.dial, err = firstThatWorks(bare, func(url string) func() (client, error) {
		return requests(url, func(int64) []byte { return apply })
	}); err != nil {
		return err
	}
	create := newSubject("create, leader", limit, c.pids(), creates(leader.url))
	forwarded := newSubject("create, follower", limit, c.pids(), creates(follower.url))
	writes := []*subject{
		limit, create, forwarded,
		newSubject("revoke (disable a user), leader", limit, c.pids(), revocations(leader.url)),
	}
	var before, put *subject
	if old := others.baseline; old != nil {
		leader, follower, err := old.roles()
		if err != nil {
			return err
		}
		before = newSubject(released(*latest).name+": create, leader", limit, old.pids(), creates(leader.url))
		// The follower's row also makes both clusters grow alike, so that their snapshots cost the same.
		writes = append(writes, before, newSubject(released(*latest).name+": create, follower", limit, old.pids(), creates(follower.url)))
	}
	if etcd := others.etcd; etcd != nil {
		put = newSubject("etcd: put, leader", limit, etcd.pids, etcdPut(etcd.urls[0]))
		writes = append(writes, put, newSubject("etcd: put, follower", limit, etcd.pids, etcdPut(etcd.urls[1%len(etcd.urls)])))
	}
	if err := compare(writes...); err != nil {
		return err
	}
	for _, n := range *clients {
		atLeast(0.9, create.ratio(limit, n), "create / bare Raft, clients: %d", n)
		if before != nil {
			atLeast(cmp.Or(writerAims[n].ofRelease, ofBaseline), create.ratio(before, n), "  create / the latest release")
		}
		if put != nil {
			atLeast(cmp.Or(writerAims[n].ofEtcd, 1), create.ratio(put, n), "  create / etcd's put")
		}
		if follower != leader {
			atLeast(0.8, forwarded.ratio(create, n), "  at a follower / at the leader")
		}
	}
	return nil
}

func newSubject(name string, limit *subject, pids []int, dial func() (client, error)) *subject {
	return &subject{name: name, limit: limit, pids: pids, dial: dial, rows: map[int]*row{}}
}

var numbers atomic.Int64 // so that each request of a run has its own

// requests prepares clients that send the request for each number to the URL.
func requests(url string, request func(i int64) []byte) func() (client, error) {
	return func() (client, error) {
		conn, err := dial(url)
		if err != nil {
			return client{}, err
		}
		return client{func() error { return conn.do(request(numbers.Add(1))) }, func() { _ = conn.Close() }}, nil
	}
}

// firstThatWorks returns how to dial the first server that carries out an operation. For bare
// Raft that is the leader.
func firstThatWorks(p *processes, dial func(url string) func() (client, error)) (func() (client, error), error) {
	var err error
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); time.Sleep(50 * time.Millisecond) {
		for _, url := range p.urls {
			c, e := dial(url)()
			if e == nil {
				e = c.do()
				c.close()
			}
			if e == nil {
				return dial(url), nil
			}
			err = e
		}
	}
	return nil, err
}

func (c *cluster) pids() (pids []int) {
	for _, p := range c.nodes {
		if p.cmd != nil {
			pids = append(pids, p.cmd.Process.Pid)
		}
	}
	return pids
}

func (c *cluster) newUser() error {
	_, err := c.do(http.MethodPut, c.nodes[0].url+userPath, `{"password":"`+password+`","roles":[]}`)
	return err
}

// newTokens creates service tokens through all nodes alike, and returns their bearer values.
func (c *cluster) newTokens(n int, path func(i int) string) ([]string, error) {
	tokens := make([]string, n)
	creating, ctx := errgroup.WithContext(context.Background())
	creating.SetLimit(64)
	for i := 0; i < n && ctx.Err() == nil; i++ {
		creating.Go(func() error {
			var answer struct{ Token struct{ Value string } }
			body, err := c.do(http.MethodPost, c.nodes[i%len(c.nodes)].url+path(i)+randomName(), "")
			if err == nil {
				err = json.Unmarshal(body, &answer)
			}
			tokens[i] = answer.Token.Value
			return err
		})
	}
	return tokens, creating.Wait()
}

// roles returns the leader, and one of the other nodes; the leader twice if it is alone.
func (c *cluster) roles() (leader, follower *process, err error) {
	var answer response.Members
	body, err := c.do(http.MethodGet, c.nodes[0].url+"/_jeton/nodes", "")
	if err == nil {
		err = json.Unmarshal(body, &answer)
	}
	if err != nil {
		return nil, nil, err
	}
	for i, p := range c.nodes {
		if slices.ContainsFunc(answer.Nodes, func(n response.Member) bool { return n.Leader && n.Name == fmt.Sprintf("node%d", i) }) {
			return p, c.nodes[(i+1)%len(c.nodes)], nil
		}
	}
	return nil, nil, errors.New("the cluster has no leader")
}
