//go:build unix

package fleet_test

import (
	"bufio"
	"context"
	"flag"
	"fmt"
	"io"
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

	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
)

var unattended = flag.Bool("fleet", false, "run the story with real processes")

// farm is three nodes with TLS, and ten services that each have a guard and a caller's proxy. All are processes.
type farm struct {
	terminal
	dir, caFile     string
	nodes           []*programtest.Process
	guards, proxies []*agent
	upstream        string
}

// agent is a guard or a proxy, on a machine that has its own files.
type agent struct {
	*programtest.Process
	account, url      string
	caFile, tokenFile string
	args              []string
}

func serviceName(i int) string { return fmt.Sprintf("team%d/api", i) }

func newFarm(t *testing.T) *farm {
	f := &farm{dir: t.TempDir()}
	f.caFile = filepath.Join(f.dir, "ca.crt")
	f.terminal = terminal{t, func() []string { return append(f.addresses(f.caFile), "JETON_PASSWORD="+programtest.Password) }, "elastic"}
	for i := range 3 {
		f.nodes = append(f.nodes, programtest.NewProcess(t, fmt.Sprint("node", i)))
	}
	f.startNode(f.nodes[0], "--bootstrap")
	f.replace(f.caFile, testkit.ReadFile(t, filepath.Join(f.nodes[0].Dir, "data", "ca.crt")))
	for _, n := range f.nodes[1:] {
		f.startNode(n, "--join", f.joinToken())
	}
	f.awaitGreen()
	f.upstream = testkit.Serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		for r.URL.Path == "/stream" && r.Context().Err() == nil {
			fmt.Fprintln(w, "tick")
			_ = http.NewResponseController(w).Flush()
			time.Sleep(200 * time.Millisecond)
		}
	})).URL
	for i := range 10 { // every second service has an outage time
		service, caller, address := serviceName(i), fmt.Sprintf("team%d/web", i), testkit.FreeAddress(t)
		f.jeton("account", "create", service)
		f.jeton("account", "create", caller)
		f.jeton("service", "create", service, "--url", "http://"+address, "--rule", "web: accounts="+caller, "--outage", []string{"0", "1h"}[i%2])
		// A stream ends with the value of the token that has opened it, so only the guards' tokens are short-lived.
		f.guards = append(f.guards, f.agent(service, "1m", "guard", service, "--listen", address, "--upstream", f.upstream))
		f.proxies = append(f.proxies, f.agent(caller, "1h", "proxy", service+"=0", "--account", caller))
	}
	return f
}

func (f *farm) addresses(caFile string) []string {
	var urls []string
	for _, n := range f.nodes {
		urls = append(urls, "https://"+n.HTTPAddress)
	}
	return []string{"JETON_URL=" + strings.Join(urls, ","), "JETON_CACERT=" + caFile}
}

func (f *farm) startNode(n *programtest.Process, flags ...string) {
	n.Start(append(flags, "-E", "xpack.security.http.ssl.enabled=true", "-E", "xpack.security.authc.token.timeout=30s")...)
	n.Ready()
}

func (f *farm) joinToken() string { return strings.TrimSpace(f.run("node", "join-token").Stdout) }

func (f *farm) awaitGreen() { f.jeton("health", "--wait-for-status", "green", "--wait-for-nodes", "3") }

// agent starts a process with a new renewable token.
func (f *farm) agent(account, lifetime string, args ...string) *agent {
	f.Helper()
	name := fmt.Sprint("t", tokens.Add(1))
	a := &agent{Process: programtest.NewProcess(f.T, args[0]+"-"+name), account: account}
	a.caFile, a.tokenFile = filepath.Join(a.Dir, "ca.crt"), filepath.Join(a.Dir, name)
	a.args = append(args, "--token-file", a.tokenFile)
	f.jeton("token", "create", account, name, "--renewable", "--expires", lifetime, "--output-file", a.tokenFile)
	f.replace(a.caFile, testkit.ReadFile(f.T, f.caFile))
	f.launch(a)
	return a
}

func (f *farm) launch(a *agent, environ ...string) {
	f.Helper()
	cmd := programtest.Command(f.T, a.args...)
	cmd.Env = slices.Concat(cmd.Env, f.addresses(a.caFile), environ)
	a.Run(cmd)
	a.url = a.Ready()
}

// distribute gives the administrator and all agents but one the cluster's certificates.
func (f *farm) distribute(except *agent) {
	certificates := f.run("node", "ca").Stdout
	f.replace(f.caFile, certificates)
	for _, a := range slices.Concat(f.guards, f.proxies) {
		if a != except {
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
	f.jeton("ca", "rotate", "--prepare")
	f.refuses("lack the next CA", "ca", "rotate", "--if-ready")
	f.distribute(nil)
	f.await("everybody to be ready", func() bool { return f.run("ca", "rotate", "--if-ready").Code == 0 })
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
		f.Logf("%d calls, and %d lines in 10 streams", calls.Load(), lines.Load())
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

func TestTenServicesRunUnattendedAndTheStatusNamesWhatBreaks(t *testing.T) {
	if !*unattended {
		t.Skip("make fleet runs it")
	}
	f := newFarm(t)
	stop := f.keepCalling()

	f.rotateCA()
	for _, n := range f.nodes {
		n.Terminate()
		f.startNode(n)
		f.awaitGreen()
	}
	lost := f.nodes[2]
	lost.Kill()
	f.jeton("node", "remove", lost.Name)
	if err := os.RemoveAll(filepath.Join(lost.Dir, "data")); err != nil {
		t.Fatal(err)
	}
	f.startNode(lost, "--join", f.joinToken())
	f.awaitGreen()
	f.jeton(f.remedy("the removed node " + lost.Name)...)
	f.rotateCA()
	stop()
	for _, a := range slices.Concat(f.guards, f.proxies) {
		if a.HasEnded() {
			t.Fatalf("%s has ended", a.Name)
		}
	}
	f.wantQuiet()

	f.breakInSixWays()
	f.await("a quiet status", func() bool { return len(f.attention()) == 0 })
	for _, proxy := range f.proxies {
		f.await(proxy.account+" to pass", func() bool { return passes(t.Context(), proxy, "/", discard) == nil })
	}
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
	admit := []string{"service", "create", serviceName(6), "--replace", "--url", f.guards[6].url, "--rule"}
	f.jeton(append(admit, "web: accounts=team6/other")...)
	// A guard gets its renewable token in the environment, where nothing can replace it.
	stuck := f.guards[4]
	stuck.Terminate()
	f.jeton("token", "rotate", stuck.account, filepath.Base(stuck.tokenFile), "--renewable", "--expires", "1h", "--grace", "0", "--output-file", stuck.tokenFile)
	withFile := stuck.args
	stuck.args = withFile[:len(withFile)-2]
	f.launch(stuck, "JETON_TOKEN="+strings.TrimSpace(testkit.ReadFile(f.T, stuck.tokenFile)))
	// A proxy does not get the next CA.
	f.jeton("ca", "rotate", "--prepare")
	f.distribute(f.proxies[5])

	f.named("lack the next CA", "the proxy of team5/web")
	f.replace(f.proxies[5].caFile, f.run(f.remedy("lack the next CA")...).Stdout)

	f.named("the guard of team4/api", "cannot renew its token", "its log says what to do")
	stuck.WaitLogged("give --token-file")
	stuck.Terminate()
	stuck.args = withFile
	f.launch(stuck)

	f.named("the service team0/api has no guard")
	f.jeton("token", "rotate", serviceName(0), filepath.Base(f.guards[0].tokenFile), "--output-file", f.guards[0].tokenFile) // it lives for a minute
	f.launch(f.guards[0])

	f.named("revocations warn", "the guard of team1/api")
	f.wantIn(f.jeton("token", "revoke", serviceName(1), filepath.Base(twin.tokenFile)), "warning")
	f.jeton(f.remedy("revocations warn", "the guard of team1/api")...)

	f.named("the proxy of team6/web", "cannot call team6/api")
	f.wantIn(f.jeton(f.remedy("cannot call team6/api")...), "team6/other")
	f.jeton(append(admit, "web: accounts=team6/web")...)

	f.await("the sleeper's token to expire", func() bool { return strings.Contains(f.jeton("token", "list", sleeper.account), "expired") })
	f.signal(sleeper, syscall.SIGCONT)
	f.named("the token team2/web/", "while it was in use")
	f.jeton(append(f.remedy("the token team2/web/"), "--output-file", sleeper.tokenFile)...)
}

func (f *farm) signal(a *agent, signal syscall.Signal) {
	if err := a.Cmd.Process.Signal(signal); err != nil {
		f.Fatal(err)
	}
}
