package node_test

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"jeton/auth/files"
	"jeton/internal/testing/story"
	"jeton/model/token"
	"jeton/node"
	"jeton/node/nodetest"
)

// What these benchmarks measure, and what not, is in docs/internals/benchmarks.md.

// storedTokens is how many index-backed tokens there are to authenticate with.
const storedTokens = 200

func BenchmarkAuthenticate(b *testing.B) {
	c := startQuietly(b)
	bearers := createTokens(b, c, storedTokens)
	b.Run("index", func(b *testing.B) {
		b.Run("leader", func(b *testing.B) { authenticate(b, c, c.Leader(), bearers) })
		b.Run("follower", func(b *testing.B) { authenticate(b, c, c.Follower(), bearers) })
	})
	b.Run("file", func(b *testing.B) {
		leader := c.Leader()
		authenticate(b, c, leader, []string{addFileToken(b, c, leader)})
	})
}

func BenchmarkCreate(b *testing.B) {
	c := startQuietly(b)
	proveElastic(b, c)
	b.Run("leader", func(b *testing.B) { createThrough(b, c, c.Leader()) })
	b.Run("follower", func(b *testing.B) { createThrough(b, c, c.Follower()) })
}

// BenchmarkRevoke disables a user: a log entry, and a confirmation by every member.
func BenchmarkRevoke(b *testing.B) {
	c := startQuietly(b)
	proveElastic(b, c)
	if a := c.Leader().Do(http.MethodPut, "/_security/user/bench", `{"password":"a password of the bench","roles":[]}`); a.Status != http.StatusOK {
		b.Fatalf("make the user: %d %s", a.Status, a.Body)
	}
	b.Run("leader", func(b *testing.B) { disableThrough(b, c, c.Leader()) })
	b.Run("follower", func(b *testing.B) { disableThrough(b, c, c.Follower()) })
}

func disableThrough(b *testing.B, c *nodetest.Cluster, n *nodetest.Node) {
	underOneLeader(b, c, func(b *testing.B) operation {
		conn := dial(b, n.URL())
		return func() error {
			r, err := http.NewRequest(http.MethodPut, n.URL()+"/_security/user/bench/_disable", nil)
			if err != nil {
				return err
			}
			r.SetBasicAuth("elastic", c.Password)
			return conn.do(r)
		}
	})
}

// authenticate asks who one of the bearers is.
func authenticate(b *testing.B, c *nodetest.Cluster, n *nodetest.Node, bearers []string) {
	requests := make([]*http.Request, len(bearers))
	for i, bearer := range bearers {
		requests[i] = request(b, http.MethodGet, n.URL()+story.WhoAmI, nodetest.Bearer(bearer))
	}
	underOneLeader(b, c, func(b *testing.B) operation {
		conn := dial(b, n.URL())
		return func() error { return conn.do(requests[rand.IntN(len(requests))]) }
	})
}

// createThrough creates tokens as elastic.
func createThrough(b *testing.B, c *nodetest.Cluster, n *nodetest.Node) {
	var created atomic.Int64
	url := n.URL() + story.Tokens + "/" + n.Name + "-"
	underOneLeader(b, c, func(b *testing.B) operation {
		conn := dial(b, n.URL())
		return func() error {
			r, err := http.NewRequest(http.MethodPost, url+fmt.Sprint(created.Add(1)), nil)
			if err != nil {
				return err
			}
			r.SetBasicAuth("elastic", c.Password)
			return conn.do(r)
		}
	})
}

// underOneLeader is byClients, but fails if leadership changes meanwhile: the figures would
// mix those of a leader and a follower.
func underOneLeader(b *testing.B, c *nodetest.Cluster, connect func(b *testing.B) operation) {
	leader := c.Leader()
	byClients(b, connect)
	if c.Leader() != leader {
		b.Error("leadership moved during the measurement: run it again")
	}
}

// startQuietly starts three quiet nodes.
func startQuietly(b *testing.B) *nodetest.Cluster {
	b.Helper()
	return nodetest.StartWith(b, 3, quiet)
}

// quiet nodes log as in production, to nowhere.
var quiet = nodetest.Options{Tune: func(_ string, o *node.Options) {
	o.Logger = slog.New(slog.NewJSONHandler(io.Discard, nil))
}}

// proveElastic has every node verify the password's slow hash, which it then
// remembers.
func proveElastic(b *testing.B, c *nodetest.Cluster) {
	b.Helper()
	for _, n := range c.Nodes {
		if a := n.Do(http.MethodGet, story.WhoAmI, ""); a.Status != http.StatusOK {
			b.Fatalf("elastic at %s: %d %s", n.Name, a.Status, a.Body)
		}
	}
}

// createTokens creates index-backed tokens and returns their bearer values.
func createTokens(b *testing.B, c *nodetest.Cluster, count int) []string {
	b.Helper()
	bearers := make([]string, count)
	for i := range bearers {
		a := c.Leader().Do(http.MethodPost, fmt.Sprintf("%s/stored-%d", story.Tokens, i), "")
		made, _ := a.JSON(b)["token"].(map[string]any)
		value, ok := made["value"].(string)
		if !ok {
			b.Fatalf("create: %d %s", a.Status, a.Body)
		}
		bearers[i] = value
	}
	return bearers
}

// addFileToken gives a node a file-backed token, as `jeton service-tokens
// create` does, and returns its bearer value once the node has verified it.
func addFileToken(b *testing.B, c *nodetest.Cluster, n *nodetest.Node) string {
	b.Helper()
	algorithm, err := token.ParseAlgorithm("pbkdf2_stretch") // the default
	if err != nil {
		b.Fatal(err)
	}
	made := token.Bearer{Namespace: "elastic", Service: "fleet-server", Name: "from-file", Secret: token.NewSecret()}
	hash, err := algorithm.Hash(made.Secret)
	if err != nil {
		b.Fatal(err)
	}
	if _, err := files.CreateToken(n.ServiceTokens(), made.Account(), made.Name, hash); err != nil {
		b.Fatal(err)
	}
	c.Eventually("the file token to work", func() error {
		a, err := n.Try(http.MethodGet, story.WhoAmI, "", nodetest.Bearer(made.Encode()))
		if err == nil && a.Status != http.StatusOK {
			err = errors.New(a.Body)
		}
		return err
	})
	return made.Encode()
}

// operation is one request and its answer.
type operation func() error

// byClients measures at 1, 16 and 64 clients.
func byClients(b *testing.B, connect func(b *testing.B) operation) {
	for _, clients := range []int{1, 16, 64} {
		b.Run(fmt.Sprintf("clients=%d", clients), func(b *testing.B) { closedLoop(b, clients, connect) })
	}
}

// closedLoop measures b.N operations by several clients. Each client starts the next
// operation when the previous one has ended. connect prepares a client before the
// measurement starts.
func closedLoop(b *testing.B, clients int, connect func(b *testing.B) operation) {
	operations := make([]operation, clients)
	for i := range operations {
		operations[i] = connect(b)
	}
	took := make([][]time.Duration, clients)
	var left atomic.Int64
	left.Store(int64(b.N))
	var running sync.WaitGroup
	b.ResetTimer()
	for i, operate := range operations {
		running.Go(func() {
			for left.Add(-1) >= 0 {
				start := time.Now()
				if err := operate(); err != nil {
					b.Error(err)
					return
				}
				took[i] = append(took[i], time.Since(start))
			}
		})
	}
	running.Wait()
	b.StopTimer()
	report(b, slices.Concat(took...))
}

// report replaces ns/op, which says little with many clients at once.
func report(b *testing.B, took []time.Duration) {
	if len(took) == 0 {
		return
	}
	slices.Sort(took)
	milliseconds := func(percentile int) float64 {
		return took[(len(took)-1)*percentile/100].Seconds() * 1000
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(float64(len(took))/b.Elapsed().Seconds(), "ops/s")
	b.ReportMetric(milliseconds(50), "p50-ms")
	b.ReportMetric(milliseconds(99), "p99-ms")
}

// connection is one keep-alive connection of HTTP/1.1. It is much lighter than
// an http.Client, whose work would be taken from the servers: they run on the
// same cores.
type connection struct {
	*bufio.ReadWriter
}

// dial connects to a URL of the form http://host:port until the benchmark ends.
func dial(b *testing.B, url string) connection {
	b.Helper()
	conn, err := net.Dial("tcp", strings.TrimPrefix(url, "http://"))
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = conn.Close() })
	return connection{bufio.NewReadWriter(bufio.NewReader(conn), bufio.NewWriter(conn))}
}

// do sends a request and reads the whole answer, which must be 200.
func (c connection) do(r *http.Request) error {
	if err := r.Write(c); err != nil {
		return err
	}
	return c.receive()
}

// send is do for a request as it is on the wire. It allocates nothing.
func (c connection) send(request []byte) error {
	if _, err := c.Write(request); err != nil {
		return err
	}
	return c.receive()
}

func (c connection) receive() error {
	if err := c.Flush(); err != nil {
		return err
	}
	status, length := "", 0
	for {
		line, err := c.ReadSlice('\n')
		if err != nil {
			return err
		}
		if value, ok := bytes.CutPrefix(line, []byte("Content-Length: ")); ok {
			length, _ = strconv.Atoi(string(bytes.TrimSpace(value)))
		}
		if bytes.HasPrefix(line, []byte("HTTP/1.1 ")) && !bytes.HasPrefix(line, []byte("HTTP/1.1 200 ")) {
			status = string(line)
		}
		if len(line) == len("\r\n") {
			break
		}
	}
	if status != "" {
		body, _ := c.Peek(length)
		return fmt.Errorf("%s%s", status, body)
	}
	_, err := c.Discard(length)
	return err
}

// request is a request without a body.
func request(b *testing.B, method, url string, change func(*http.Request)) *http.Request {
	b.Helper()
	r, err := http.NewRequest(method, url, nil)
	if err != nil {
		b.Fatal(err)
	}
	change(r)
	return r
}
