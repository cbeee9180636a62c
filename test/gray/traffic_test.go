//go:build linux

package gray

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"time"

	"jeton/client"
)

const (
	account = "elastic/kibana"
	// exhaustedAfter is when changes begin in the rows about descriptors. Earlier changes would leave the followers
	// with pooled connections to the leader, which hide the fault.
	exhaustedAfter = 5 * time.Second
)

// operation is a request or a command.
type operation struct {
	via   string        // the nodes that the client lists
	began time.Duration // since the fault
	took  time.Duration
	err   error
}

func (o operation) String() string {
	s := fmt.Sprintf("at %s via %s, took %s", seconds(o.began), o.via, seconds(o.took))
	if o.err != nil {
		s += fmt.Sprintf(": %.400v", o.err)
	}
	return s
}

type caller struct {
	*client.Client
	via string
}

// traffic starts operations at a fixed rate, so that a request that hangs does not hide the requests after it.
type traffic struct {
	*cluster
	faultAt time.Time
	direct  []caller // each lists a single node
	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup

	mu                           sync.Mutex
	creates, revocations, checks []operation
	samples                      []sample
}

func startTraffic(c *cluster, r row) *traffic {
	tr := &traffic{cluster: c}
	tr.ctx, tr.cancel = context.WithCancel(c.t.Context())
	c.t.Cleanup(tr.stop)
	var callers []caller
	for i, n := range c.nodes {
		callers = append(callers, caller{c.client(rotated(c.nodes, i)...), n.Name + " first"})
		tr.direct = append(tr.direct, caller{c.client(n), n.Name + " only"})
	}
	writers := callers
	if r.atFollowers {
		writers = slices.Concat(callers, tr.direct[follower:])
	}
	valid, err := callers[leader].CreateToken(tr.ctx, account, "valid", client.TokenOptions{})
	must(c.t, err)

	tr.faultAt = time.Now().Add(warmUp)
	tr.every(250*time.Millisecond, func(i int) {
		if !r.atFollowers || tr.now() > exhaustedAfter {
			tr.createAndRevoke(writers[i%len(writers)], fmt.Sprint("token", i))
		}
	})
	tr.every(100*time.Millisecond, func(i int) {
		by := callers[i%len(callers)]
		tr.record(&tr.checks, by, func(ctx context.Context) error { return by.check(ctx, valid.Value) })
	})
	healthy := slices.Delete(slices.Clone(c.nodes), r.at, r.at+1)
	slots := make(chan struct{}, 4) // on a busy computer, more commands would slow each other down without end
	tr.every(time.Second, func(i int) {
		select {
		case slots <- struct{}{}:
			tr.sample(append(rotated(healthy, i), c.nodes[r.at]))
			<-slots
		default:
		}
	})
	return tr
}

// stop waits for the operations in flight.
func (tr *traffic) stop() {
	tr.cancel()
	tr.running.Wait()
}

func (tr *traffic) now() time.Duration { return time.Since(tr.faultAt) }

// every calls do at once and then at each interval, without waiting for earlier calls.
func (tr *traffic) every(interval time.Duration, do func(i int)) {
	tr.running.Go(func() {
		for i, tick := 0, time.Tick(interval); tr.ctx.Err() == nil; i++ {
			tr.running.Go(func() { do(i) })
			<-tick
		}
	})
}

func (tr *traffic) record(list *[]operation, by caller, do func(context.Context) error) (succeeded bool) {
	ctx, cancel := context.WithTimeout(tr.t.Context(), patience)
	defer cancel()
	began := tr.now()
	err := do(ctx)
	tr.mu.Lock()
	defer tr.mu.Unlock()
	*list = append(*list, operation{by.via, began, tr.now() - began, err})
	return err == nil
}

func (tr *traffic) sample(nodes []*node) {
	began := tr.now()
	s := tr.status(nodes)
	s.via, s.began, s.took = nodes[0].Name+" first", began, tr.now()-began
	tr.mu.Lock()
	defer tr.mu.Unlock()
	tr.samples = append(tr.samples, s)
}

func (tr *traffic) createAndRevoke(by caller, name string) {
	var token client.IssuedToken
	create := func(ctx context.Context) (err error) {
		token, err = by.CreateToken(ctx, account, name, client.TokenOptions{})
		return err
	}
	if !tr.record(&tr.creates, by, create) {
		return
	}
	time.Sleep(time.Second) // a slow node can wrongly accept the token only if it has learned of it
	revoke := func(ctx context.Context) error { return by.RevokeToken(ctx, account, name) }
	if tr.ctx.Err() != nil || !tr.record(&tr.revocations, by, revoke) {
		return
	}
	for _, at := range tr.direct {
		tr.running.Go(func() {
			if at.check(tr.t.Context(), token.Value) == nil {
				tr.t.Errorf("the revoked %s passes at %s via %s", name, seconds(tr.now()), at.via)
			}
		})
	}
}

// check returns nil if a service behind the middleware admits the token.
func (c caller) check(ctx context.Context, token client.Secret) error {
	if status := c.statusFor(ctx, token); status != http.StatusOK {
		return fmt.Errorf("status %d", status)
	}
	return nil
}

// statusFor returns how a service behind the middleware responds to the token.
func (c caller) statusFor(ctx context.Context, token client.Secret) int {
	w, r := httptest.NewRecorder(), httptest.NewRequestWithContext(ctx, http.MethodGet, "/", nil)
	r.Header.Set("Authorization", "Bearer "+token.Reveal())
	c.Protect(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}), "account="+account).ServeHTTP(w, r)
	return w.Code
}
