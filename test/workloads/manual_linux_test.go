package workloads

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// The manual's commands name public hosts. They run in a network namespace that has only a loopback
// device, where this test is all of those hosts.
var hosts = []string{"token.actions.githubusercontent.com", "gitlab.com", "jeton.example", "api.example"}

const (
	hostsAddress = "192.0.2.1" // a node fetches no keys from 127.0.0.1 without consent
	insideEnv    = "JETON_TEST_MANUAL_DIR"
)

func TestTheManualsCommandsWorkAsTyped(t *testing.T) {
	if dir := os.Getenv(insideEnv); dir != "" {
		followManual(t, dir)
		return
	}
	t.Parallel()
	for _, program := range []string{"unshare", "ip", "mount", "curl"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("%s is not installed", program)
		}
	}
	dir := t.TempDir()
	isolated := func(command ...string) *exec.Cmd {
		const setup = `ip link set lo up && ip address add ` + hostsAddress + `/32 dev lo && mount --bind "$0" /etc/hosts && exec "$@"`
		file := write(t, dir, "hosts", "127.0.0.1 localhost\n"+hostsAddress+" "+strings.Join(hosts, " ")+"\n")
		cmd := exec.CommandContext(t.Context(), "unshare", append([]string{"--map-root-user", "--net", "--mount", "sh", "-c", setup, file}, command...)...)
		cmd.Env = []string{"PATH=" + dir + ":" + os.Getenv("PATH"), insideEnv + "=" + dir}
		return cmd
	}
	if out, err := isolated("true").CombinedOutput(); err != nil {
		t.Skipf("cannot create a network namespace: %v: %s", err, out)
	}
	if _, err := programtest.Build(dir); err != nil {
		t.Fatal(err)
	}
	if out, err := isolated(os.Args[0], "-test.run=^"+t.Name()+"$", "-test.timeout=3m").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}

func followManual(t *testing.T, dir string) {
	if devices, err := net.Interfaces(); err != nil || slices.ContainsFunc(devices, func(d net.Interface) bool { return d.Flags&(net.FlagUp|net.FlagLoopback) == net.FlagUp }) {
		t.Fatalf("the test is not isolated: %v %v", devices, err)
	}
	const node = "http://127.0.0.1:9200"
	github, gitlab := testissuer.Offline("https://"+hosts[0], "RS256"), testissuer.Offline("https://"+hosts[1], "RS256")
	ca := write(t, dir, "ca.crt", serveHosts(t, node, github, gitlab))
	runner := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_ = json.NewEncoder(w).Encode(map[string]string{"value": github.Sign(github.GitHub(r.FormValue("audience")).With("ref", r.FormValue("ref")))})
	}))
	defer runner.Close()

	shell := func(script string, env ...string) *exec.Cmd {
		cmd := exec.CommandContext(t.Context(), "sh", "-ec", script)
		cmd.Dir, cmd.Env = dir, append([]string{"PATH=" + os.Getenv("PATH"), "SSL_CERT_FILE=" + ca, "CURL_CA_BUNDLE=" + ca}, env...)
		cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
		return cmd
	}
	server := shell("exec jeton start --bootstrap --config . -E path.data=data -E xpack.security.authc.token.enabled=true", "ELASTIC_PASSWORD="+nodetest.Password)
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Wait() }) // the context's end kills it
	testkit.Eventually(t, "the node", func() bool { return shell("jeton ready", "JETON_URL="+node).Run() == nil })

	administer := func(script string) {
		t.Helper()
		if out, err := shell(script, "JETON_URL="+audience, "JETON_USER=elastic", "JETON_PASSWORD="+nodetest.Password).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", script, err, out)
		}
	}
	job := func(script, want string, env ...string) {
		t.Helper()
		if out, _ := shell(script, env...).CombinedOutput(); !strings.Contains(string(out), want) {
			t.Errorf("%s: want %q in:\n%s", script, want, out)
		}
	}
	onGitHub := func(branch, jetonURL string) []string {
		return []string{"JETON_URL=" + jetonURL, "ACTIONS_ID_TOKEN_REQUEST_TOKEN=job", "ACTIONS_ID_TOKEN_REQUEST_URL=" + runner.URL + "?ref=refs/heads/" + branch}
	}

	prerequisites, actions, ci := blocksOf(t, "Prerequisites"), blocksOf(t, "GitHub Actions"), blocksOf(t, "GitLab CI")
	var workflow struct {
		Env  map[string]string
		Jobs map[string]struct{ Steps []struct{ Run string } }
	}
	var pipeline map[string]struct {
		Variables map[string]string
		IDTokens  map[string]struct{ Aud string } `yaml:"id_tokens"`
		Script    string
	}
	if err := errors.Join(yaml.Unmarshal([]byte(actions[1]), &workflow), yaml.Unmarshal([]byte(ci[1]), &pipeline)); err != nil {
		t.Fatal(err)
	}

	administer(prerequisites[0])
	administer(actions[0])
	step, jetonURL := workflow.Jobs["deploy"].Steps[0].Run, workflow.Env["JETON_URL"]
	job(step, "apps/deploy by main", onGitHub("main", jetonURL)...)
	job(step, "[ref]", onGitHub("feature", jetonURL)...)

	administer(ci[0])
	deploy := pipeline["deploy"]
	job(deploy.Script, "apps/deploy by pipeline",
		"JETON_URL="+deploy.Variables["JETON_URL"], "JETON_JWT="+gitlab.Sign(gitlab.GitLab(deploy.IDTokens["JETON_JWT"].Aud)))

	const call = `curl -w 'status %{http_code}' -H "Authorization: Bearer $(cat token)" https://api.example/deploy`
	job("jeton login apps/deploy >token; "+call, "status 200", onGitHub("main", audience)...)
	administer("jeton trust delete apps/deploy/main")
	job(call, "status 401")
	job(step, "cannot log in", onGitHub("main", audience)...)
}

// blocksOf returns the code blocks of one section. It reduces a transcript to its commands.
func blocksOf(t *testing.T, heading string) (blocks []string) {
	t.Helper()
	section := testkit.ReadSection(t, "../../docs/call/workload-identity.md", heading)
	for _, block := range regexp.MustCompile("(?s)```(\\w+)\n(.*?)```").FindAllStringSubmatch(section, -1) {
		text := block[2]
		if block[1] == "console" {
			text = regexp.MustCompile(`(?m)^(?:\$ (.*)|.*)$`).ReplaceAllString(text, "$1")
		}
		blocks = append(blocks, text)
	}
	return blocks
}

// serveHosts serves the issuers, a load balancer before the node and a protected service. It returns
// their certificate.
func serveHosts(t *testing.T, node string, issuers ...*testissuer.Issuer) string {
	t.Helper()
	mux := http.NewServeMux()
	for _, i := range issuers {
		host := strings.TrimPrefix(i.URL, "https://")
		mux.HandleFunc(host+"/.well-known/openid-configuration", func(w http.ResponseWriter, _ *http.Request) {
			_ = json.NewEncoder(w).Encode(map[string]string{"issuer": i.URL, "jwks_uri": i.JWKSURL()})
		})
		mux.HandleFunc(host+"/keys", func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(i.JWKS()) })
	}
	mux.Handle("jeton.example/", httputil.NewSingleHostReverseProxy(must(url.Parse(node))))
	// The service's gateway asks the node.
	mux.HandleFunc("api.example/deploy", func(w http.ResponseWriter, r *http.Request) {
		check := must(http.NewRequestWithContext(r.Context(), r.Method, node+"/_jeton/check/apps/api/deploy", nil))
		check.Header.Set("Authorization", r.Header.Get("Authorization"))
		decision := must(http.DefaultClient.Do(check))
		defer decision.Body.Close()
		w.WriteHeader(decision.StatusCode)
		_, _ = io.WriteString(w, decision.Header.Get("Remote-User")+" by "+decision.Header.Get("X-Jeton-Trust"))
	})

	key := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	template := &x509.Certificate{DNSNames: hosts, NotAfter: time.Now().Add(time.Hour), IsCA: true, BasicConstraintsValid: true}
	template.Subject.CommonName = "test"
	certificate := must(x509.CreateCertificate(rand.Reader, template, template, key.Public(), key))
	server := &httptest.Server{
		Listener: must(net.Listen("tcp", hostsAddress+":443")), Config: &http.Server{Handler: mux},
		TLS: &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{certificate}, PrivateKey: key}}},
	}
	server.StartTLS()
	t.Cleanup(server.Close)
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}))
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
