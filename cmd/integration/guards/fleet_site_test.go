//go:build unix

package guards_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"jeton/client"
	"jeton/cmd/internal/commandtest"
	"jeton/internal/system/machine"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

const (
	// lostAfter is more than a guard needs to be listed as lost, and absentAfter more than its service needs to be
	// reported. The list is complete after warmUp.
	lostAfter, absentAfter, warmUp = 12 * time.Second, 45 * time.Second, 140 * time.Second
)

// fleetUser is the terminal of a user who looks at the fleet and its status.
type fleetUser struct {
	commandtest.Terminal
	user string
}

func (s fleetUser) as(user string) fleetUser {
	return fleetUser{s.With("JETON_USER=" + user), user}
}

// refuses runs a command that must fail with a message.
func (s fleetUser) refuses(message string, args ...string) {
	s.Helper()
	if o := s.Jeton(args...); o.Code != 1 || !strings.Contains(o.Stderr, message) {
		s.Fatalf("jeton %s exits with %d, want 1 and %q in: %s", args, o.Code, message, o.Stderr)
	}
}

func (s fleetUser) fleet(pattern ...string) (list client.Fleet) {
	s.Helper()
	if o := s.Jeton(append([]string{"fleet", "list", "-o", "json"}, pattern...)...); json.Unmarshal([]byte(o.Stdout), &list) != nil {
		s.Fatalf("jeton fleet list: %+v", o)
	}
	return list
}

// wantFleet compares the list with lines such as "guard shop/orders connected".
func (s fleetUser) wantFleet(want ...string) []client.Instance {
	s.Helper()
	var got []string
	instances := s.fleet().Instances
	for _, i := range instances {
		got = append(got, strings.Join(strings.Fields(i.Kind+" "+i.Service+" "+i.State+" "+i.Problem), " "))
	}
	if slices.Sort(got); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		s.Fatalf("the fleet is %q, want %q", got, want)
	}
	return instances
}

// attention returns the lines of the status that need attention.
func (s fleetUser) attention() []string {
	s.Helper()
	var status struct{ Attention []string }
	if o := s.Jeton("status", "-o", "json"); json.Unmarshal([]byte(o.Stdout), &status) != nil {
		s.Fatalf("jeton status: %+v", o)
	}
	return status.Attention
}

func (s fleetUser) wantQuiet() {
	s.Helper()
	if lines := s.attention(); len(lines) > 0 {
		s.Fatalf("the status needs attention: %q", lines)
	}
}

// wantOnlyUnasked is wantQuiet for a site whose services have neither a guard nor a call.
func (s fleetUser) wantOnlyUnasked() {
	s.Helper()
	if lines := s.attention(); len(lines) != 1 || !strings.Contains(lines[0], "no guard and no known call") {
		s.Fatalf("the status needs attention: %q", lines)
	}
}

// finding returns the line of the status that has all of these parts, or "".
func (s fleetUser) finding(parts ...string) string {
	s.Helper()
	for _, line := range s.attention() {
		if !slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(line, part) }) {
			return line
		}
	}
	return ""
}

// remedy returns the arguments of the command with which a line of the status ends.
func (s fleetUser) remedy(parts ...string) []string {
	s.Helper()
	line := s.finding(parts...)
	at := strings.LastIndex(line, ": jeton ")
	if at < 0 {
		s.Fatalf("no line of the status has %q and a command: %q", parts, s.attention())
	}
	return strings.Fields(line[at:])[2:]
}

// revoke returns what a revocation of a caller's token prints.
func (s fleetUser) revoke() string {
	s.Helper()
	s.Must("token", "create", "shop/web/laptop")
	return s.Printed(0, "token", "revoke", "shop/web", "laptop")
}

func (s fleetUser) wantWarning(about string) {
	s.Helper()
	testkit.WantIn(s.T, s.revoke(), "warning:", about)
}

func (s fleetUser) wantNoWarning() {
	s.Helper()
	if got := s.revoke(); strings.Contains(got, "warning") {
		s.Fatalf("a revocation warns: %s", got)
	}
}

// replace writes a file in one step.
func (s fleetUser) replace(path, text string) {
	s.Helper()
	testkit.WriteFile(s.T, path+".new", text)
	if err := os.Rename(path+".new", path); err != nil {
		s.Fatal(err)
	}
}

// site is a cluster with TLS, the caller shop/web, and a user for each of the teams shop and billing.
type site struct {
	fleetUser
	cluster  *nodetest.Cluster
	caFile   string
	upstream string
}

// tell runs a story in virtual time.
func tell(t *testing.T, nodes int, play func(*site)) {
	t.Parallel()
	if testkit.RealTime {
		t.Skip("the race detector is on, so its waits would really take minutes or hours")
	}
	testkit.Virtual(t, func(t *testing.T) {
		settings := []string{story.TokenServiceOn, story.AuditOn, "xpack.security.http.ssl.enabled=true"}
		s := &site{cluster: nodetest.StartWith(t, nodes, nodetest.Options{Settings: settings}), caFile: filepath.Join(t.TempDir(), "ca.crt")}
		s.fleetUser = fleetUser{Terminal: commandtest.Terminal{T: t, CurrentEnv: s.administrators}}.as("elastic")
		s.upstream = testkit.Serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/stream" {
				_ = http.NewResponseController(w).Flush()
				<-r.Context().Done()
			}
		})).URL
		s.replace(s.caFile, string(s.cluster.CACert()))
		s.replace(s.caFile+".password", nodetest.Password)
		s.Must("account", "create", "shop/web")
		s.cluster.Trust(s.cluster.CACert())
		story.Must(t, s.cluster.Leader(), http.MethodPut, "/_security/role/monitor", `{"cluster":["monitor"]}`)
		for _, team := range []string{"shop", "billing"} {
			s.Must("role", "create", team, "--manage", team+"/*")
			s.Must("user", "create", team, "--role", team, "--role", "monitor", "--new-password-file", s.caFile+".password")
		}
		play(s)
	})
}

func (s *site) nodes(caFile string) []string {
	var urls []string
	for _, n := range s.cluster.Running() {
		urls = append(urls, n.URL())
	}
	return []string{"JETON_URL=" + strings.Join(urls, ","), "JETON_CACERT=" + caFile}
}

func (s *site) administrators() []string {
	return append(s.nodes(s.caFile), "JETON_PASSWORD="+nodetest.Password)
}

// service creates a service that admits shop/web, and its account.
func (s *site) service(name string, flags ...string) {
	s.Helper()
	s.Must("account", "create", name)
	s.Must(append([]string{"service", "create", name, "--rule", "web: accounts=shop/web", "--service-url", "http://" + testkit.FreeAddress(s.T)}, flags...)...)
}

func (s *site) restartOneByOne() {
	for _, n := range s.cluster.Nodes {
		n.Stop()
		n.RestartAtSameAddress()
		s.Must("health", "--wait-for-status", "green")
	}
}

func (s *site) wantMetric(line string, present bool) {
	s.Helper()
	if metrics := story.Must(s.T, s.cluster.Leader(), http.MethodGet, "/metrics", "").Body; strings.Contains(metrics, line) != present {
		s.Fatalf("the metrics have %q: %t, want %t", line, !present, present)
	}
}

// process is a guard or a proxy with a separate token, CA file and network.
type process struct {
	*commandtest.Server
	url, caFile, tokenFile string
	link                   *link
}

var tokens atomic.Int32

func (s *site) start(account string, args ...string) *process {
	s.Helper()
	dir, on := s.TempDir(), testkit.Machine(s.T)
	p := &process{caFile: filepath.Join(dir, "ca.crt"), tokenFile: filepath.Join(dir, "token"), link: &link{Network: on.Network}}
	s.Must("token", "create", account+"/"+fmt.Sprint("t", tokens.Add(1)), "--output-file", p.tokenFile)
	s.replace(p.caFile, testkit.ReadFile(s.T, s.caFile))
	on.Network = p.link
	p.Server = commandtest.StartOn(s.T, on, s.nodes(p.caFile), append(args, "--token-file", p.tokenFile)...)
	p.url = p.Ready()
	time.Sleep(3 * time.Second) // for its outage time and its report
	return p
}

func (s *site) guard(service string) *process {
	s.Helper()
	return s.start(service, "guard", service, "--listen", testkit.FreeAddress(s.T), "--upstream", s.upstream)
}

func (s *site) proxy(services ...string) *process {
	s.Helper()
	args := []string{"proxy", "--account", "shop/web"}
	for _, service := range services {
		args = append(args, service+"=0")
	}
	return s.start("shop/web", args...)
}

// kill ends the process without a word to the nodes.
func (p *process) kill() {
	p.link.cut.Store(true)
	p.Stop()
}

// link is a network on which a process can lose the connections that it opens.
type link struct {
	machine.Network
	cut atomic.Bool
}

var errPartitioned = errors.New("the process is partitioned")

func (l *link) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	if l.cut.Load() {
		return nil, errPartitioned
	}
	c, err := l.Network.DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	return linked{c, l}, nil
}

type linked struct {
	net.Conn
	link *link
}

func (c linked) Write(p []byte) (int, error) {
	if c.link.cut.Load() {
		return 0, errPartitioned
	}
	return c.Conn.Write(p)
}

func (c linked) CloseWrite() error { return c.Conn.(interface{ CloseWrite() error }).CloseWrite() }
