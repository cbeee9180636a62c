package processes_test

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
	"jeton/node/settings"
)

// project is a team's directory, in which it runs `jeton dev`.
type project struct {
	t                    *testing.T
	dir, temporary, path string
}

const shopRules = `accounts:
  shop/web: {}
services:
  shop/orders:
    allow:
      web: {accounts: [shop/web]}
`

// newProject has the file shop.yml. When the test ends, it checks that no run has left a temporary file.
func newProject(t *testing.T) project {
	p := project{t, t.TempDir(), t.TempDir(), installed(t)}
	p.write("shop.yml", shopRules)
	t.Cleanup(func() {
		if left, err := os.ReadDir(p.temporary); err != nil || len(left) > 0 {
			t.Errorf("left behind in the temporary directory: %v %v", left, err)
		}
	})
	return p
}

func (p project) write(name, content string) {
	testkit.WriteFile(p.t, filepath.Join(p.dir, name), content)
}

// dev starts one node, unless the arguments ask for more.
func (p project) dev(args ...string) *exec.Cmd {
	cmd := programtest.Command(p.t, append([]string{"dev", "--nodes", "1"}, args...)...)
	cmd.Dir, cmd.Env = p.dir, programtest.Environ("PATH="+p.path, "TMPDIR="+p.temporary)
	return cmd
}

// ended is the result of a run.
type ended struct {
	programtest.Outcome
	t *testing.T
}

func (p project) finish(cmd *exec.Cmd) ended { return ended{programtest.Finish(p.t, cmd), p.t} }

func (p project) run(args ...string) ended { return p.finish(p.dev(args...)) }

// want accepts further lines on standard error, because the nodes may warn on a busy machine.
func (e ended) want(code int, stdout, inStderr string) {
	e.t.Helper()
	if e.Code != code || e.Stdout != stdout || !strings.Contains(e.Stderr, inStderr) {
		e.t.Errorf("want exit code %d, the output %q and %q on standard error, but got %+v", code, stdout, inStderr, e.Outcome)
	}
}

func TestDevRunsACommandAndEndsAsItDoes(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	cmd := p.dev("-f", "shop.yml", "--", "sh", "-c", "cat; jeton service list | grep -o shop/orders; exit 7")
	cmd.Stdin = strings.NewReader("typed\n")
	p.finish(cmd).want(7, "typed\nshop/orders\n", "")

	p.run("-E", "xpack.security.http.ssl.enabled=true", "--", "sh", "-c", "jeton whoami | grep -o elastic").want(exit.OK, "elastic\n", "")
	p.run("--", "no-such-program").want(127, "", "cannot run the command")
	p.run("--", "make test").want(127, "", "no quotes")
	p.run("--", "./shop.yml").want(126, "", "cannot run the command")
	p.run("-f", "shop.yml", "--").want(64, "", "the command after -- is missing")
	p.run("-f", "shop.yml", "make", "test").want(64, "", "-- before a command")
	p.run("-f", "", "--", "true").want(64, "", "--file is empty")
}

func TestDevRefusesBadFilesBeforeTheCommandStarts(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	p.run("-f", "missing.yml", "--", "echo", "ran").want(exit.Failed, "", "missing.yml")
	p.write("typo.yml", strings.Replace(shopRules, "allow", "alow", 1))
	p.run("-f", "typo.yml", "--", "echo", "ran").want(exit.Failed, "", `typo.yml:5: service shop/orders: unknown key "alow"`)

	p.write("job.yml", `accounts: {shop/job: {roles: [platform-read], trusts: {main: {issuer: ci, claims: {sub: job}}}}}`)
	p.run("-f", "job.yml", "--", "echo", "ran").want(exit.Failed, "", "add the file that defines it with another -f")
	p.write("platform.yml", `issuers: {ci: {url: "https://ci.example", jwks: {keys: [{kty: EC, crv: P-256, kid: one,
  x: MKBCTNIcKUSDii11ySs3526iDZ8AiTo7Tu6KPAqv7D4, "y": 4Etl6SRW2YiLUrN5vfvVHuhp7x8PxltmWWlbbM4IFyM}]}}}`)
	p.run("-f", "job.yml", "-f", "platform.yml", "--", "echo", "ran").want(exit.OK, "ran\n", "role platform-read does not exist")
}

func TestProductionStaysOutOfADevRun(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("curl"); err != nil {
		t.Skip("curl is not installed")
	}
	p := newProject(t)
	production := programtest.NewProcess(t, "production")
	production.Start()
	url := production.Ready()
	p.write("browser", curlAsBrowser)
	programtest.MustClient(t, url, "account", "create", "shop/live")
	own := []string{"XDG_CONFIG_HOME=" + t.TempDir(), "JETON_URL=" + url, "JETON_PASSWORD=" + programtest.Password, "BROWSER=./browser"}
	shell := exec.Command("sh", "-ec", "chmod +x browser; echo tutorial-password | jeton user create jane --role superuser; unset JETON_PASSWORD; jeton login")
	shell.Dir, shell.Env = p.dir, slices.Concat(p.dev().Env, own, []string{"no_proxy=*"})
	if o := programtest.Finish(t, shell); o.Code != exit.OK {
		t.Fatalf("signing in to production: %+v", o)
	}

	cmd := p.dev("-f", "shop.yml", "--", "sh", "-c", `env; jeton account list
		jeton token create shop/web | jeton proxy shop/orders=0 --token-file - --to shop/orders=http://127.0.0.1:1 -- jeton account list --url "$1"
		unset JETON_USER JETON_PASSWORD; jeton account list --url "$1"`, "sh", url)
	cmd.Env = append(cmd.Env, own...)
	for _, name := range []string{"JETON_TOKEN", "JETON_USER", "JETON_CACERT", "JETON_JWT", "JETON_JWT_FILE", "ACTIONS_ID_TOKEN_REQUEST_TOKEN"} {
		cmd.Env = append(cmd.Env, name+"=of-production")
	}
	o := programtest.Finish(t, cmd)
	if o.Code != exit.Failed || !strings.Contains(o.Stdout, "shop/web") || strings.Count(o.Stderr, "HTTP 401") != 2 {
		t.Errorf("the run does not have its own cluster, or has the sign-in: %+v", o)
	}
	for _, leak := range []string{"of-production", "shop/live", url + "\n", programtest.Password} {
		if strings.Contains(o.Stdout, leak) {
			t.Errorf("the command saw %q", leak)
		}
	}
	if accounts := programtest.MustClient(t, url, "account", "list"); strings.Contains(accounts, "shop/web") {
		t.Errorf("production has received the files:\n%s", accounts)
	}
}

func TestTheClusterOfDevOutlivesASignalledCommand(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	signalled := func(script string, signal syscall.Signal) (output string, status syscall.WaitStatus) {
		var out testkit.Log
		cmd := p.dev("--", "sh", "-c", script)
		cmd.Stdout, cmd.Stderr = &out, &out
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		defer func() { _ = cmd.Process.Kill() }()
		testkit.Eventually(t, "the command to start", func() bool { return out.Count("started") > 0 })
		if err := cmd.Process.Signal(signal); err != nil {
			t.Fatal(err)
		}
		_ = cmd.Wait() // the caller checks the status
		return out.String(), cmd.ProcessState.Sys().(syscall.WaitStatus)
	}
	const cleansUp = `trap 'jeton account create shop/last; exit 3' TERM; echo started; for i in $(seq 600); do sleep 0.1; done`
	if out, status := signalled(cleansUp, syscall.SIGTERM); status.ExitStatus() != 3 || !strings.Contains(out, "shop/last was created") {
		t.Errorf("a command that handles the signal: %v %s", status, out)
	}
	if out, status := signalled("echo started; exec sleep 60", syscall.SIGTERM); status.Signal() != syscall.SIGTERM {
		t.Errorf("a command that dies by the signal: %v %s", status, out)
	}
}

func TestTwoRunsOfDevShareAMachine(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	p.run("-f", "shop.yml", "--", "jeton", "dev", "--nodes", "1", "-f", "shop.yml", "--", "echo", "both run").want(exit.OK, "both run\n", "")

	busy, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer busy.Close()
	p.run("--http-port", fmt.Sprint(busy.Addr().(*net.TCPAddr).Port), "--", "echo", "ran").want(exit.Failed, "", "is in use")
}

// The test takes the port of node1 while node0 starts. If it comes too late, it tries again.
func TestDevStartsAgainIfAnotherProgramTakesAFreePort(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	testkit.EventuallyWithin(t, 3*programtest.Patience, "a run that has lost a port", func() bool {
		done, taken := make(chan struct{}), make(chan net.Listener, 1)
		go func() { taken <- takePortOfNode1(p.temporary, done) }()
		o := p.run("--nodes", "2", "--", "echo", "ran")
		close(done)
		listener := <-taken
		if listener != nil {
			_ = listener.Close()
		}
		o.want(exit.OK, "ran\n", "")
		return strings.Contains(o.Stderr, "starting again")
	})
}

// takePortOfNode1 returns nil if done is closed before it has that node's client port.
func takePortOfNode1(temporary string, done <-chan struct{}) net.Listener {
	for {
		select {
		case <-done:
			return nil
		case <-time.After(time.Millisecond):
		}
		configs, _ := filepath.Glob(filepath.Join(temporary, "*", "node1", "config"))
		for _, config := range configs {
			if s, _, err := settings.Read(config, nil, nil); err == nil && s.NodeName == "node1" {
				if listener, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", s.HTTPPort)); err == nil {
					return listener
				}
			}
		}
	}
}

func TestDevAppliesFilesToTheClusterOfAnEarlierRun(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	p.run(append(ownPorts(t), "--data", "kept", "-f", "shop.yml", "--", "true")...).want(exit.OK, "", "")
	p.write("more.yml", "accounts: {shop/report: {}}")
	const list = "jeton account list shop | grep -o 'shop/[a-z]*'"
	p.run("--data", "kept", "-f", "more.yml", "--", "sh", "-c", list).want(exit.OK, "shop/report\nshop/web\n", "")

	if err := os.Remove(filepath.Join(p.dir, "kept", "node0", "data", "initial_password")); err != nil {
		t.Fatal(err)
	}
	p.run("--data", "kept", "--", "echo", "ran").want(exit.Failed, "", "set ELASTIC_PASSWORD")
	wrong := p.dev("--data", "kept", "-f", "shop.yml", "--", "echo", "ran")
	wrong.Env = append(wrong.Env, "ELASTIC_PASSWORD=a wrong password")
	p.finish(wrong).want(exit.Failed, "", "set ELASTIC_PASSWORD")
}

func TestThePageOnDevelopingWorks(t *testing.T) {
	t.Parallel()
	const page, build = "docs/protect/develop.md", "go build -o greeter ./examples/greeter"
	p := newProject(t)
	var ports []string
	for _, port := range []string{"8080", "8000", "8001"} {
		_, free, _ := net.SplitHostPort(testkit.FreeAddress(t))
		ports = append(ports, port, free)
	}
	r := reader{terminal: openTerminal(t, p.path, "true"), ports: strings.NewReplacer(ports...)}
	tests := documented(t, page, "Run tests against your rules")
	if !strings.Contains(tests, build) {
		t.Fatalf("the page lacks %q", build)
	}
	r.paste(fmt.Sprintf("%s; cd '%s'; export TMPDIR='%s'", strings.Replace(build, "-o ", "-o '"+p.dir+"'/", 1), p.dir, p.temporary))
	p.write("shop.yml", lastBlock(tests, "yaml"))
	p.write("test.sh", r.ports.Replace(lastBlock(tests, "sh")))
	r.typeIn(r.ports.Replace(lastBlock(tests, "console")))

	// The test fails once the rules admit too much.
	p.write("wide.yml", strings.Replace(lastBlock(tests, "yaml"), ", methods: [GET]", "", 1))
	r.paste("jeton dev --nodes 1 -f wide.yml -- sh test.sh || echo exit code $?")
	if !strings.Contains(r.screen.String(), "exit code 1\n") {
		t.Error("test.sh passes although shop/web may delete orders")
	}

	dev := startDev(t, t.TempDir(), p.path, "--nodes", "1", "-f", filepath.Join(p.dir, "shop.yml"))
	if !strings.Contains(dev.welcome, "The files of -f were applied.") {
		t.Errorf("jeton dev prints\n%s", dev.welcome)
	}
	r.paste(dev.export)
	r.typeIn(lastBlock(documented(t, page, "Develop by hand"), "console"))
}

func TestDevRefusesASettingWithoutEffect(t *testing.T) {
	t.Parallel()
	newProject(t).run("-E", "kubernetes.ca_config_map=ca", "--", "true").want(exit.Failed, "", "without effect")
}
