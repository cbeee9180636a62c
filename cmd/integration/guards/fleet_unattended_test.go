//go:build unix

package guards_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/dnstest"
	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
)

// farm is nodes with names and TLS, and services that each have a guard and a caller's proxy. All are
// processes.
type farm struct {
	fleetUser
	dns             *dnstest.Server
	silent          bool // the resolver is silent, so the administrator uses IP addresses
	dir, caFile     string
	nodes           []*programtest.Process
	settings        []string // of the nodes
	guards, proxies []*agent
	upstream        string
}

// agent is a guard or a proxy, on a machine that has its own files.
type agent struct {
	*programtest.Process
	account, url      string
	token             string // its name
	identity          string // the enrolled directory, or "" if the files were copied to the machine
	caFile, tokenFile string
	args              []string
}

func serviceName(i int) string { return fmt.Sprintf("team%d/api", i) }

// newEmptyFarm starts the nodes and an upstream, but creates no service.
func newEmptyFarm(t *testing.T, dns *dnstest.Server, nodes int, settings ...string) *farm {
	f := &farm{dns: dns, dir: t.TempDir(), settings: append(settings, "-E", "xpack.security.http.ssl.enabled=true")}
	f.caFile = filepath.Join(f.dir, "ca.crt")
	f.fleetUser = fleetUser{Terminal: commandtest.Terminal{T: t, CurrentEnv: func() []string { return append(f.addresses(f.caFile), "JETON_PASSWORD="+programtest.Password) }}}.as("elastic")
	for i := range nodes {
		f.nodes = append(f.nodes, f.newNode(i))
	}
	f.formCluster()
	f.upstream = testkit.Serve(t, http.HandlerFunc(serveUpstream)).URL
	return f
}

func (f *farm) formCluster() {
	f.startNode(f.nodes[0], "--bootstrap")
	f.replace(f.caFile, testkit.ReadFile(f.T, filepath.Join(f.nodes[0].Dir, "data", "ca.crt")))
	f.joinOthers()
}

// joinOthers lets the other nodes join the first node.
func (f *farm) joinOthers() {
	for _, n := range f.nodes[1:] {
		f.startNode(n, "--join", f.joinToken())
	}
	f.awaitGreen()
}

func serveUpstream(w http.ResponseWriter, r *http.Request) {
	if r.Header.Get("Upgrade") != "" {
		w.Header().Set("Connection", "Upgrade")
		w.Header().Set("Upgrade", "websocket")
		w.WriteHeader(http.StatusSwitchingProtocols)
	}
	for r.URL.Path == "/stream" && r.Context().Err() == nil {
		fmt.Fprintln(w, "tick")
		_ = http.NewResponseController(w).Flush()
		time.Sleep(200 * time.Millisecond)
	}
}

// newFarm first creates the services whose machines get copied files, and then those whose machines enroll.
func newFarm(t *testing.T, dns *dnstest.Server, copied, enrolled int) *farm {
	f := newEmptyFarm(t, dns, 3, "-E", "xpack.security.authc.token.timeout=30s")
	for i := range copied + enrolled { // every second service has an outage time
		service, caller, address := serviceName(i), fmt.Sprintf("team%d/web", i), testkit.FreeAddress(t)
		f.Must("account", "create", service)
		f.Must("account", "create", caller)
		f.Must("service", "create", service, "--service-url", "http://"+address, "--rule", "web: accounts="+caller, "--outage", []string{"0", "1h"}[i%2])
		guard := []string{"guard", service, "--listen", address, "--upstream", f.upstream}
		if i%5 >= 2 { // three of five services use automatic TLS
			f.Must("service", "update", service, "--service-url", "https://"+address, "--tls", "auto")
			guard = append(guard, "--tls", "auto")
		}
		start := f.agent
		if i >= copied {
			start = f.enrolled
		}
		// A stream ends with the value of the token that has opened it, so only the guards' tokens are short-lived.
		f.guards = append(f.guards, start(service, "1m", guard...))
		f.proxies = append(f.proxies, start(caller, "1h", "proxy", service+"=0", "--account", caller))
	}
	return f
}

func hostOf(n *programtest.Process) string { return n.Name + ".jeton.test" }

// newNode prepares a node on a new machine, which has a new name and a new address.
func (f *farm) newNode(i int) *programtest.Process {
	n := programtest.NewProcess(f.T, fmt.Sprint("node", i))
	ip := f.dns.Add(hostOf(n))
	_, port, _ := net.SplitHostPort(n.HTTPAddress)
	n.HTTPAddress = net.JoinHostPort(ip, port)
	n.Ports = append(n.Ports, "-E", "network.host="+hostOf(n), "-E", "http.certificate_names="+ip)
	return n
}

func (f *farm) addresses(caFile string) []string {
	var urls []string
	for _, n := range f.nodes {
		host, port, _ := net.SplitHostPort(n.HTTPAddress)
		if !f.silent {
			host = hostOf(n)
		}
		urls = append(urls, "https://"+net.JoinHostPort(host, port))
	}
	return []string{"JETON_URL=" + strings.Join(urls, ","), "JETON_CACERT=" + caFile}
}

func (f *farm) startNode(n *programtest.Process, flags ...string) {
	n.Start(append(flags, f.settings...)...)
	n.Ready()
}

func (f *farm) joinToken() string { return strings.TrimSpace(f.Jeton("node", "join-token").Stdout) }

func (f *farm) awaitGreen() {
	f.Must("health", "--wait-for-status", "green", "--wait-for-nodes", fmt.Sprint(len(f.nodes)))
}

func (f *farm) newAgent(account, command string) *agent {
	name := fmt.Sprint("t", tokens.Add(1))
	return &agent{Process: programtest.NewProcess(f.T, command+"-"+name), account: account, token: name}
}

// enrolled starts a process on a newly enrolled machine.
func (f *farm) enrolled(account, lifetime string, args ...string) *agent {
	f.Helper()
	a := f.newAgent(account, args[0])
	a.identity = filepath.Join(a.Dir, "identity")
	a.args = append(args, "--identity", a.identity)
	enroll := programtest.Command(f.T, "enroll", a.identity)
	enroll.Stdin = strings.NewReader(f.Jeton("token", "create", account+"/"+a.token, "--enroll", "--expires", lifetime).Stdout)
	if o := programtest.Finish(f.T, enroll); o.Code != 0 {
		f.Fatalf("jeton enroll: %+v", o)
	}
	f.launch(a)
	return a
}

// agent starts a process with a new renewable token, fixed addresses and a copy of the CA.
func (f *farm) agent(account, lifetime string, args ...string) *agent {
	f.Helper()
	a := f.newAgent(account, args[0])
	a.caFile, a.tokenFile = filepath.Join(a.Dir, "ca.crt"), filepath.Join(a.Dir, a.token)
	a.args = append(args, "--token-file", a.tokenFile)
	f.Must("token", "create", account+"/"+a.token, "--renewable", "--expires", lifetime, "--output-file", a.tokenFile)
	f.replace(a.caFile, testkit.ReadFile(f.T, f.caFile))
	f.launch(a)
	return a
}

func (f *farm) launch(a *agent, environ ...string) {
	f.Helper()
	cmd := programtest.Command(f.T, a.args...)
	if a.identity == "" {
		cmd.Env = slices.Concat(cmd.Env, f.addresses(a.caFile), environ)
	}
	a.Run(cmd)
	a.url = a.Ready()
}

// distribute gives the administrator and all agents but one the cluster's certificates. Enrolled agents fetch them.
func (f *farm) distribute(except *agent) {
	certificates := f.Jeton("ca", "cert").Stdout
	f.replace(f.caFile, certificates)
	for _, a := range slices.Concat(f.guards, f.proxies) {
		if a != except && a.identity == "" {
			f.replace(a.caFile, certificates)
		}
	}
}

func (f *farm) await(what string, condition func() bool) {
	f.Helper()
	for began := time.Now(); !condition(); time.Sleep(time.Second) {
		if time.Since(began) > 3*time.Minute {
			f.Fatalf("waiting for %s; the status needs attention: %q", what, f.attention())
		}
	}
}

func (f *farm) rotateCA() {
	f.Must("ca", "rotate", "--prepare")
	f.refuses("lack the next CA", "ca", "rotate")
	f.distribute(nil)
	f.await("everybody to be ready", func() bool { return f.Jeton("ca", "rotate").Code == 0 })
	f.distribute(nil)
}

// passes calls a service through a proxy.
func passes(ctx context.Context, proxy *agent, path string, read func(io.Reader) error) error {
	req, _ := http.NewRequestWithContext(ctx, http.MethodGet, proxy.url+path, nil) // the URL is valid
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		body, _ := io.ReadAll(resp.Body) // only for the message
		return fmt.Errorf("%s: %s", resp.Status, body)
	}
	return read(resp.Body)
}

func discard(body io.Reader) error {
	_, err := io.Copy(io.Discard, body)
	return err
}

// keepCalling calls each service ten times a second, and keeps a stream of it open, until stop is called.
func (f *farm) keepCalling() (stop func()) {
	ctx, cancel := context.WithCancel(f.Context())
	var callers sync.WaitGroup
	var calls, lines atomic.Int64
	for _, proxy := range f.proxies {
		callers.Go(func() {
			for ; ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
				if err := passes(ctx, proxy, "/", discard); err != nil && ctx.Err() == nil {
					f.Errorf("a call of %s fails at %s: %v", proxy.account, time.Now().Format(time.TimeOnly), err)
				}
				calls.Add(1)
			}
		})
		callers.Go(func() {
			err := passes(ctx, proxy, "/stream", func(body io.Reader) error {
				scanner := bufio.NewScanner(body)
				for scanner.Scan() {
					lines.Add(1)
				}
				return scanner.Err()
			})
			if ctx.Err() == nil {
				f.Errorf("the stream of %s ends at %s: %v", proxy.account, time.Now().Format(time.TimeOnly), err)
			}
		})
	}
	stop = sync.OnceFunc(func() {
		cancel()
		callers.Wait()
		f.Logf("%d calls, and %d lines in %d streams", calls.Load(), lines.Load(), len(f.proxies))
	})
	f.Cleanup(stop)
	return stop
}

// named waits until a line of the status has these parts.
func (f *farm) named(parts ...string) {
	f.Helper()
	f.await(fmt.Sprintf("the status to name %q", parts), func() bool { return f.finding(parts...) != "" })
	f.Log(f.finding(parts...))
}

// runLong plays a story that only `make fleet` runs.
func runLong(t *testing.T, story func(*dnstest.Server)) {
	testkit.OnlyIn(t, testkit.Fleet)
	defer func() {
		if t.Skipped() {
			t.Error("make fleet needs Linux, unshare, iproute2 and user namespaces")
		}
	}()
	dnstest.Run(t, story)
}

func TestTenServicesRunUnattendedAndTheStatusNamesWhatBreaks(t *testing.T) {
	runLong(t, func(dns *dnstest.Server) { newFarm(t, dns, 5, 5).runUnattended() })
}

func (f *farm) runUnattended() {
	stop := f.keepCalling()

	f.rotateCA()
	f.restartNodes()
	lost := f.nodes[2]
	lost.Kill()
	f.Must("node", "remove", lost.Name)
	f.wipe(lost)
	f.startNode(lost, "--join", f.joinToken())
	f.awaitGreen()
	f.Must(f.remedy("the removed node " + lost.Name)...)
	f.rotateCA()
	stop()
	for _, a := range slices.Concat(f.guards, f.proxies) {
		if a.HasEnded() {
			f.Fatalf("%s has ended", a.Name)
		}
	}
	f.wantQuiet()

	f.breakInSixWays()
	f.await("a quiet status", func() bool { return len(f.attention()) == 0 })
	for _, proxy := range f.proxies {
		f.await(proxy.account+" to pass", func() bool { return passes(f.Context(), proxy, "/", discard) == nil })
	}

	// Only enrolled machines follow the nodes.
	for _, a := range slices.Concat(f.proxies[:5], f.guards[:5]) {
		a.Terminate()
	}
	f.named("no guard is connected", "team2/api, team3/api, team4/api")
	for i := range 5 {
		f.Must("service", "delete", serviceName(i), "--yes")
	}
	f.guards, f.proxies = f.guards[5:], f.proxies[5:]
	stop = f.keepCalling()
	f.replaceAllNodes()
	stop()
}

func (f *farm) wipe(nodes ...*programtest.Process) {
	for _, n := range nodes {
		if err := os.RemoveAll(filepath.Join(n.Dir, "data")); err != nil {
			f.Fatal(err)
		}
	}
}

func (f *farm) restartNodes() {
	for _, n := range f.nodes {
		n.Terminate()
		f.startNode(n)
		f.awaitGreen()
	}
}

// replaceAllNodes adds a node and removes a node, three times. The resolver is silent for the last removal, and for a
// rolling restart that makes every process connect again.
func (f *farm) replaceAllNodes() {
	for i, old := range f.nodes {
		token, added := f.joinToken(), f.newNode(3+i)
		f.startNode(added, "--join", token)
		f.nodes = append(f.nodes, added)
		f.awaitGreen()
		f.nodes = f.nodes[1:]
		if i == 2 {
			for _, a := range slices.Concat(f.guards, f.proxies) {
				f.awaitNodesIn(filepath.Join(a.identity, "url"))
			}
			f.silenceResolver()
		}
		f.Must("node", "remove", old.Name)
		f.await(old.Name+" to exit", old.HasEnded)
		f.dns.Remove(hostOf(old))
		f.awaitGreen()
	}
	f.restartNodes()
	f.revokeAt(f.nodes...)
	f.dns.Resume()
	f.silent = false
	for _, a := range slices.Concat(f.guards, f.proxies) {
		f.await(a.Name+" to drop the removed nodes", func() bool {
			return strings.Count(testkit.ReadFile(f.T, filepath.Join(a.identity, "url")), "https://") == len(f.nodes)
		})
	}
	f.wantQuiet()
}

// breakInSixWays follows each remedy that the status gives.
func (f *farm) breakInSixWays() {
	// The last guard of a service is killed.
	f.guards[0].Kill()
	// One of two guards with an outage time is killed.
	twin := f.agent(serviceName(1), "1h", "guard", serviceName(1), "--listen", testkit.FreeAddress(f.T), "--upstream", f.upstream)
	f.await("the twin's outage time", func() bool { return len(f.fleet(serviceName(1)).Instances) == 3 })
	time.Sleep(2 * time.Second)
	twin.Kill()
	// A proxy sleeps until its token has expired.
	f.proxies[2].Terminate()
	sleeper := f.agent("team2/web", "30s", "proxy", serviceName(2)+"=0", "--account", "team2/web")
	f.proxies[2] = sleeper
	f.signal(sleeper, syscall.SIGSTOP)
	// A service's owner takes away the rule for a proxy.
	admit := []string{"service", "update", serviceName(6), "--service-url", f.guards[6].url, "--rule"}
	f.Must(append(admit, "web: accounts=team6/other")...)
	// A guard gets its renewable token in the environment, where nothing can replace it.
	stuck := f.guards[4]
	stuck.Terminate()
	f.Must("token", "rotate", stuck.account+"/"+filepath.Base(stuck.tokenFile), "--renewable", "--expires", "1h", "--grace", "0", "--output-file", stuck.tokenFile)
	withFile := stuck.args
	stuck.args = withFile[:len(withFile)-2]
	f.launch(stuck, "JETON_TOKEN="+strings.TrimSpace(testkit.ReadFile(f.T, stuck.tokenFile)))
	// A proxy does not get the next CA.
	f.Must("ca", "rotate", "--prepare")
	f.distribute(f.proxies[3])

	f.named("lack the next CA", "the proxy of team3/web")
	f.replace(f.proxies[3].caFile, f.Jeton(f.remedy("lack the next CA")...).Stdout)

	f.named("the guard of team4/api", "cannot renew its token", "its log says what to do")
	stuck.WaitLogged("give --token-file")
	stuck.Terminate()
	stuck.args = withFile
	f.launch(stuck)

	f.named("the service team0/api has no guard")
	f.Must("token", "rotate", serviceName(0)+"/"+filepath.Base(f.guards[0].tokenFile), "--yes", "--output-file", f.guards[0].tokenFile) // it lives for a minute
	f.launch(f.guards[0])

	f.named("revocations warn", "the guard of team1/api")
	testkit.WantIn(f.T, f.Printed(0, "token", "revoke", serviceName(1), filepath.Base(twin.tokenFile)), "warning")
	f.Must(f.remedy("revocations warn", "the guard of team1/api")...)

	f.named("the proxy of team6/web", "cannot call team6/api")
	testkit.WantIn(f.T, f.Printed(0, f.remedy("cannot call team6/api")...), "team6/other")
	f.Must(append(admit, "web: accounts=team6/web")...)

	f.await("the sleeper's token to expire", func() bool { return strings.Contains(f.Printed(0, "token", "list", sleeper.account), "expired") })
	f.signal(sleeper, syscall.SIGCONT)
	f.named("the token team2/web/", "while it was in use")
	f.Must(append(f.remedy("the token team2/web/"), "--output-file", sleeper.tokenFile)...)
}

func (f *farm) signal(a *agent, signal syscall.Signal) {
	if err := a.Cmd.Process.Signal(signal); err != nil {
		f.Fatal(err)
	}
}
