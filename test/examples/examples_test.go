package examples

import (
	"bufio"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/common/config"
	"go.yaml.in/yaml/v3"

	"jeton/internal/testing/testkit"
)

func TestExamples(t *testing.T) {
	j := startJeton(t)
	service := j.startService(t, j.url)
	first := newExample(t, j, "go-service", service)
	setup, _ := lastLine(first.documented(0))
	first.run(setup)
	for name, run := range map[string]func(*testing.T, *example){
		"go-service": goService, "python-client": pythonClient, "cron-job": cronJob, "ci-runner": ciRunner, "prometheus": prometheus,
		"team-pipeline": teamPipeline,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newExample(t, j, name, service)
			run(t, e)
			for _, c := range e.calls() {
				if name != "go-service" && !strings.HasPrefix(c.authorization, "Bearer AQEB") {
					t.Error("the service got something other than an access token")
				}
			}
		})
	}
}

func goService(t *testing.T, e *example) {
	e.run(`for account in apps/orders other/orders; do
		jeton account create $account; jeton token create $account/x >$(dirname $account).token
	done`)
	orders, other := "Bearer "+e.read("apps.token"), "Bearer "+e.read("other.token")
	for _, c := range []struct {
		name, method, authorization string
		status                      int
		body                        string
	}{
		{"a token", "POST", orders, 200, "Hello, apps/orders!"},
		{"no token", "OPTIONS", "", 401, "Unauthorized"},
		{"a wrong token", "GET", orders + "x", 401, "Unauthorized"},
		{"another account", "GET", other, 403, "Forbidden"},
	} {
		if status, body := ask(t, c.method, e.service, c.authorization); status != c.status || body != c.body {
			t.Errorf("%s: %d %s", c.name, status, body)
		}
	}
	alone := e.startService(t, "https://"+testkit.FreeAddress(t))
	if status, _ := ask(t, "GET", alone, orders); status != http.StatusServiceUnavailable {
		t.Errorf("without Jeton: %d", status)
	}
}

func pythonClient(t *testing.T, e *example) {
	needs(t, "python3", "curl")
	setup, client := lastLine(e.documented(0))
	e.run(setup)
	cmd := e.command("exec " + client)
	cmd.Stderr = os.Stderr
	stdout, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	}()
	lines := bufio.NewScanner(stdout)
	next := func() call {
		if !lines.Scan() || lines.Text() != "Hello, apps/report!" {
			t.Fatalf("the client printed %q", lines.Text())
		}
		return e.calls()[len(e.calls())-1]
	}

	// The client gets another access token before the first one expires, so no call fails.
	first := next()
	second := next()
	for second == first {
		second = next()
	}
	for _, c := range e.calls() {
		if c.status != http.StatusOK {
			t.Errorf("the client used an expired access token: %d", c.status)
		}
	}
	e.run("echo 'Authorization: " + second.authorization + "' >revoked.token; " +
		"JETON_ACCOUNT=apps/report JETON_TOKEN=$(cat report.token) examples/ci-runner/access-token.sh revoke revoked.token")
	later := len(e.calls()) + 1 // one call may be on its way, and the lines of earlier ones may be unread
	for len(e.calls()) <= later {
		next()
	}
	if slices.Contains(e.calls()[later:], second) {
		t.Error("the service accepts a revoked access token")
	}

	e.run("jeton account create other/report; jeton token create other/report/python >report.token")
	out, err := e.command(strings.Replace(client, "apps/report", "other/report", 1)).CombinedOutput()
	if err == nil || !strings.HasSuffix(string(out), ": HTTP Error 403: Forbidden\n") || strings.Count(string(out), "\n") != 1 {
		t.Errorf("a refused client: %v %s", err, out)
	}
}

func cronJob(t *testing.T, e *example) {
	needs(t, "curl")
	setup, job := lastLine(e.documented(0))
	e.run(setup)
	if out := e.run(job); out != "" {
		t.Errorf("cron would mail %q", out)
	}
	e.run("jeton token revoke apps/cron/nightly")
	if out, err := e.command(job).CombinedOutput(); err == nil || !strings.Contains(string(out), "cannot log in") {
		t.Errorf("a refused job: %v %s", err, out)
	}
}

func ciRunner(t *testing.T, e *example) {
	needs(t, "curl")
	e.run(e.documented(0))
	secret := e.run("jeton token create apps/ci/github 2>/dev/null")
	out, err := e.command("JETON_ACCOUNT=apps/ci JETON_TOKEN=wrong examples/ci-runner/access-token.sh create wrong.token orders").CombinedOutput()
	if _, absent := os.Stat(filepath.Join(e.dir, "wrong.token")); err == nil || absent == nil || !strings.Contains(string(out), "401") {
		t.Errorf("a refused job: %v %s", err, out)
	}

	var workflow struct {
		Env  map[string]string
		Jobs struct {
			Deploy struct {
				Steps []struct {
					Run string
					Env map[string]string
				}
			}
		}
	}
	text := strings.ReplaceAll(e.read("examples/ci-runner/deploy.yml"), "${{ secrets.JETON_TOKEN }}", secret)
	if err := yaml.Unmarshal([]byte(text), &workflow); err != nil {
		t.Fatal(err)
	}
	e.run("ln -s examples/ci-runner ci; cp $JETON_CACERT ci/jeton-ca.crt")
	for _, step := range workflow.Jobs.Deploy.Steps {
		cmd := e.command(step.Run)
		cmd.Env = []string{e.path, "RUNNER_TEMP=" + e.dir, "GITHUB_SHA=1234"}
		for _, env := range []map[string]string{workflow.Env, step.Env} {
			for name, value := range env {
				cmd.Env = append(cmd.Env, name+"="+value)
			}
		}
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v %s", step.Run, err, out)
		}
	}

	calls := e.calls()
	if len(calls) != 2 {
		t.Fatalf("%d deployments, want one by hand and one by the workflow", len(calls))
	}
	for _, c := range calls {
		if status, _ := ask(t, "GET", e.service, c.authorization); c.status != http.StatusOK || status != http.StatusUnauthorized {
			t.Errorf("the deployment got %d; afterwards its access token gets %d", c.status, status)
		}
	}
}

func prometheus(t *testing.T, e *example) {
	setup, _ := lastLine(e.documented(0))
	e.run(setup)
	var file struct {
		ScrapeConfigs []struct {
			Scheme string
			Client config.HTTPClientConfig      `yaml:",inline"`
			Static []struct{ Targets []string } `yaml:"static_configs"`
		} `yaml:"scrape_configs"`
	}
	if err := yaml.Unmarshal([]byte(e.read("examples/prometheus/prometheus.yml")), &file); err != nil {
		t.Fatal(err)
	}
	job := file.ScrapeConfigs[0]
	job.Client.SetDirectory(filepath.Join(e.dir, "examples", "prometheus"))
	_, node, _ := strings.Cut(e.url, ",") // unlike those of `jeton dev`, it has TLS
	job.Client.OAuth2.TokenURL = strings.Replace(job.Client.OAuth2.TokenURL, "http://127.0.0.1:9200", node, 1)
	job.Client.OAuth2.TLSConfig.CAFile = e.run("echo $JETON_CACERT")
	if err := job.Client.Validate(); err != nil {
		t.Fatal(err)
	}
	client, err := config.NewClientFromConfig(job.Client, "orders")
	if err != nil {
		t.Fatal(err)
	}
	// The second rotation revokes the first value.
	for range 3 {
		response, err := client.Get(job.Scheme + "://" + job.Static[0].Targets[0] + "/metrics")
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		if response.StatusCode != http.StatusOK {
			t.Errorf("a scrape got %s", response.Status)
		}
		e.run(e.documented(1))
	}
}

func needs(t *testing.T, programs ...string) {
	t.Helper()
	for _, program := range programs {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("%s is not installed", program)
		}
	}
}
