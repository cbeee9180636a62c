package outgrow

import (
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"jeton/model/keyfile"
)

// A Growth returns a request that adds records to a namespace.
type Growth func(namespace string) (request, body string)

// Token adds an ordinary token, with a name of 26 characters.
func Token(namespace string) (request, body string) {
	return "PUT /_security/service/" + namespace + "/app/credential/token/" + rand.Text(), ""
}

// LargeToken adds a token with 15 kB of metadata.
func LargeToken(namespace string) (request, body string) {
	request, _ = Token(namespace)
	return request, `{"metadata":{"note":"` + strings.Repeat("x", 15_000) + `"}}`
}

// Import adds as many keys as one request may have.
func Import(namespace string) (request, body string) {
	keys := make([]string, keyfile.MaxBatch)
	for i := range keys {
		keys[i] = fmt.Sprintf(`{"account":"%s/app","name":"%s","sha256":"%x"}`, namespace, rand.Text(), sha256.Sum256([]byte(rand.Text())))
	}
	return "POST /_security/service/_import", `{"keys":[` + strings.Join(keys, ",") + `]}`
}

// Service adds a service of 100 kB.
func Service(namespace string) (request, body string) {
	prefix, paths := "/"+rand.Text()+strings.Repeat("x", 70), make([]string, 1000)
	for i := range paths {
		paths[i] = fmt.Sprint(prefix, i)
	}
	return "PUT /_jeton/service/" + namespace + "/" + strings.ToLower(rand.Text()),
		`{"mode":"enforce","allow":{"paths":{"accounts":["*/*"],"paths":["` + strings.Join(paths, `","`) + `"]}}}`
}

// LargeUser adds a user with 400 kB of metadata. Only the administrator may do that.
func LargeUser(string) (request, body string) {
	return "PUT /_security/user/" + rand.Text(), `{"password":"` + rand.Text() + `","roles":[],"metadata":{"note":"` + strings.Repeat("x", 400_000) + `"}}`
}

// grow sends one of the requests. Successive turns cover each combination of a node, a kind of growth, and a team or
// the administrator.
func (c *Cluster) grow(turn int, kinds []Growth) error {
	rest := turn / len(c.URLs)
	kind, byTeam, team := kinds[rest%len(kinds)], rest/len(kinds)%2 == 0, rest/len(kinds)/2%teams
	authorization := c.admin
	if byTeam {
		authorization = c.teams[team]
	}
	request, body := kind(fmt.Sprint("team", team))
	_, err := c.send(turn, authorization, request, body)
	return err
}

// writers is the number of concurrent requests that add large records.
const writers = 8

// repeat sends requests from several clients until one fails or next returns false.
func (c *Cluster) repeat(clients int, next func(turn int) bool, send func(turn int) error) error {
	group, ctx := errgroup.WithContext(c.t.Context())
	var turns atomic.Int64
	for range clients {
		group.Go(func() error {
			for turn := int(turns.Add(1)); ctx.Err() == nil && next(turn); turn = int(turns.Add(1)) {
				err := send(turn)
				if hasStatus(err, 503, "await a snapshot") { // the manual says to retry
					time.Sleep(100 * time.Millisecond)
				} else if err != nil {
					return err
				}
			}
			return nil
		})
	}
	return group.Wait()
}

// Add sends that many requests, none of which may be refused.
func (c *Cluster) Add(requests, clients int, kinds ...Growth) {
	c.t.Helper()
	c.must(c.repeat(clients, func(turn int) bool { return turn <= requests }, func(turn int) error { return c.grow(turn, kinds) }))
}

// GrowTo adds records until the state takes that share of the memory.
func (c *Cluster) GrowTo(share float64, kinds ...Growth) {
	c.t.Helper()
	for turn := 0; c.Share() < share; turn += writers {
		c.must(c.repeat(writers, func(i int) bool { return i <= writers }, func(i int) error { return c.grow(turn+i, kinds) }))
	}
}

// Outgrow adds records until every node refuses each kind, from teams and from the administrator. All nodes must warn first.
func (c *Cluster) Outgrow(kinds ...Growth) {
	c.t.Helper()
	c.GrowTo(0.35, kinds...)
	if warnings := c.Warnings(); len(warnings) != len(c.URLs) {
		c.t.Fatalf("at %.0f%% of the memory, the warnings are %q", 100*c.Share(), warnings)
	}
	if err := c.repeat(writers, func(int) bool { return true }, func(turn int) error { return c.grow(turn, kinds) }); !blamesMemory(err) {
		c.t.Fatal(err)
	}
	c.t.Logf("at %.1f%%: %s", 100*c.Share(), c.Warnings()[0])
	c.MustRefuse(kinds...)
}

// Insist adds records as the administrator at the first node, until that node has refused that many for lack of memory.
// It returns the last refusal.
func (c *Cluster) Insist(refusals int64, kind Growth) string {
	c.t.Helper()
	var refused atomic.Int64
	err := c.repeat(writers, func(int) bool { return true }, func(turn int) error {
		request, body := kind(fmt.Sprint("team", turn%teams))
		if _, err := c.send(0, c.admin, request, body); !blamesMemory(err) || refused.Add(1) >= refusals {
			return err
		}
		return nil
	})
	if !blamesMemory(err) {
		c.t.Fatalf("after %d refusals: %v", refused.Load(), err)
	}
	return err.Error()
}

// MustRefuse verifies that every node refuses each kind, from teams and from the administrator.
func (c *Cluster) MustRefuse(kinds ...Growth) {
	c.t.Helper()
	// A revocation brings every node up to date.
	c.must(c.logInAndRevoke(0))
	for turn := range 2 * len(c.URLs) * len(kinds) {
		if err := c.grow(turn, kinds); !blamesMemory(err) {
			c.t.Fatalf("a request was not refused for lack of memory: %v", err)
		}
	}
}

// Churn replaces one role until the log has had about that many bytes, and then deletes the role.
func (c *Cluster) Churn(bytes int) {
	c.t.Helper()
	const path, size = "/_security/role/churn", 100_000
	c.must(c.repeat(2, func(turn int) bool { return turn <= bytes/size }, func(turn int) error {
		_, err := c.send(turn, c.admin, "PUT "+path, `{"metadata":{"note":"`+rand.Text()+strings.Repeat("x", size)+`"}}`)
		return err
	}))
	_, err := c.send(0, c.admin, "DELETE "+path, "")
	c.must(err)
}
