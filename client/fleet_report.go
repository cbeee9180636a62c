package client

import (
	"cmp"
	"context"
	cryptorand "crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"reflect"
	"runtime/debug"
	"time"

	"jeton/client/sleep"
)

const (
	// describeEvery is the longest time between two reports. Nodes rely on it to know when their list is complete.
	describeEvery = 2 * time.Minute
	// A proxy looks for changes every reportPoll, and repeats a report that no node has taken after reportRetry.
	reportPoll, reportRetry = time.Second, 5 * time.Second
)

// A Problem is something about a guard or a proxy that `jeton status` should report.
type Problem string

// The problems. Only the process's log has the details.
const (
	NotAdmitted Problem = "not_admitted" // the service does not exist, has no url, or has no rule for the proxy
	NotRenewing Problem = "not_renewing" // its token is renewable, but it cannot renew it
	Failing     Problem = "failing"      // anything else
)

// A FailureCause says why requests get no response.
type FailureCause string

// The causes. Nodes treat any other value as CauseNoResponse.
const (
	CauseRefused      FailureCause = "refused"       // nothing listens at the address
	CauseDNS          FailureCause = "dns"           // the host name does not resolve
	CauseNoConnection FailureCause = "no_connection" // connecting times out, or fails in another way
	CauseTLS          FailureCause = "tls"           // the handshake fails
	CauseNoResponse   FailureCause = "no_response"   // anything else
)

// A ServiceFailure says that requests to a service keep getting no response.
type ServiceFailure struct {
	Cause FailureCause `json:"cause"`
	// URL is the service's url to which they were sent. Leave it empty if the program has its own address for the service.
	URL string `json:"url,omitempty"`
}

// about is what a guard or a proxy says about itself.
type about struct {
	Version  string   `json:"version"`
	CAs      []string `json:"cas,omitempty"`
	NoCAFile bool     `json:"no_ca_file,omitempty"`
	Problem  Problem  `json:"problem,omitempty"`
	Nodes    []string `json:"nodes"`

	Listen   string                    `json:"listen,omitempty"`
	Failures map[string]ServiceFailure `json:"failures,omitempty"`
}

func (c *Client) about(version string, problem Problem) *about {
	a := &about{Version: version, Problem: problem, Nodes: c.nodes.hostPorts()}
	if t, follows := c.transport.(*caTransport); follows {
		if a.CAs = t.file.fingerprints(); a.CAs != nil {
			return a
		}
	}
	a.NoCAFile = true
	if root := c.root.Load(); root != nil {
		a.CAs = []string{fingerprint(root.Raw)}
	}
	return a
}

func (g *Guard) about() *about {
	var problem Problem
	if g.options.Problem != nil {
		problem = g.options.Problem()
	}
	a := g.lender.about(g.options.Version, problem)
	a.Listen = g.options.Listen
	if g.options.UpstreamFailure != nil {
		if cause := g.options.UpstreamFailure(); cause != "" {
			a.Failures = map[string]ServiceFailure{g.service: {Cause: cause}}
		}
	}
	return a
}

func fingerprint(der []byte) string { return fmt.Sprintf("%x", sha256.Sum256(der)) }

// noteRoot remembers which CA has verified a node. connection may be nil.
func (c *Client) noteRoot(connection *tls.ConnectionState) {
	if connection == nil || len(connection.VerifiedChains) == 0 {
		return
	}
	if chain := connection.VerifiedChains[0]; c.root.Load() != chain[len(chain)-1] { // most requests need not write
		c.root.Store(chain[len(chain)-1])
	}
}

// moduleVersion returns the version of this module in the program, or "".
func moduleVersion() string {
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, module := range info.Deps {
			if module.Path == reflect.TypeFor[Client]().PkgPath() {
				return module.Version
			}
		}
	}
	return ""
}

// description is the last report that was sent.
type description[T about | proxyReport] struct {
	sent *T
	next time.Time
}

// due reports whether a report has changed or is old, and then counts it as sent.
func (d *description[T]) due(report *T) bool {
	if time.Now().Before(d.next) && reflect.DeepEqual(report, d.sent) {
		return false
	}
	d.sent, d.next = report, time.Now().Add(describeEvery-rand.N(describeEvery/4)) // those that started together drift apart
	return true
}

// ProxyStatus is what a program that calls services says about itself.
type ProxyStatus struct {
	// Name and Version default to those of the host and of this module.
	Name, Version string
	// Services has each service that it calls, with what keeps it from doing so, or "".
	Services map[string]Problem
	Problem  Problem // concerns all of them
	// Failures has those of the Services that it cannot reach.
	Failures map[string]ServiceFailure
}

type proxyReport struct {
	Instance string             `json:"instance"`
	Name     string             `json:"name"`
	About    *about             `json:"about"`
	Leaving  bool               `json:"leaving,omitempty"`
	Services map[string]Problem `json:"services"`
}

// ReportProxy shows the program as a proxy in `jeton fleet list` until ctx ends, and then spends up to a second
// to say that it shuts down. It calls status every second, and reports each change. `jeton proxy` uses it, and so can
// a program with a [Client.Transport] that a rotation of the CA should know of.
//
// It presents the token or the JWT of l, so a JWT that may only be used once is refused. A failure is not worth an
// error, because the program's logins fail in the same way.
func (c *Client) ReportProxy(ctx context.Context, l Login, status func() ProxyStatus) {
	if l.Token == nil && l.JWT == nil {
		return
	}
	host, _ := os.Hostname()
	instance, version, known := cryptorand.Text(), moduleVersion(), false
	current := func() *proxyReport {
		s := status()
		a := c.about(cmp.Or(s.Version, version), s.Problem)
		a.Failures = s.Failures
		return &proxyReport{Instance: instance, Name: cmp.Or(s.Name, host), About: a, Services: s.Services}
	}
	var described description[proxyReport]
	for ok := true; ok; ok = sleep.For(ctx, reportPoll) {
		if report := current(); described.due(report) {
			err := c.sendReport(ctx, l, report, connectTimeout)
			if refusal := new(Error); err != nil && (!errors.As(err, &refusal) || errors.Is(err, ErrUnavailable)) {
				described.next = time.Now().Add(reportRetry)
			}
			known = known || err == nil || ctx.Err() != nil // a canceled request may have arrived
		}
	}
	if last := current(); known {
		last.Leaving = true
		_ = c.sendReport(context.WithoutCancel(ctx), l, last, time.Second)
	}
}

func (c *Client) sendReport(ctx context.Context, l Login, report *proxyReport, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(context.WithValue(ctx, readKey{}, time.Duration(0)), timeout) // any node may get it
	defer cancel()
	path, err := AccountKind.fill(fleetPath+"/proxy/:namespace/:service", l.Account)
	if err != nil {
		return err
	}
	source := l.Token
	if source == nil {
		source = l.JWT
	}
	ctx, secret, err := c.credential(ctx, source)
	if err != nil {
		return err
	}
	return c.call(ctx, http.MethodPost, path, report, &acknowledgement{}, repeatable, func(req *http.Request) {
		req.Header.Set("Authorization", "Bearer "+secret.Reveal())
		req.Close = true // the connection would count toward the node's limit, and time out before the next report
	})
}
