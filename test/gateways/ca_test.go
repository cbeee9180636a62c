//go:build unix

package gateways

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
)

func TestTheDocumentedCARotationFailsNoRequestThroughNginx(t *testing.T) {
	slow(t)
	need(t, nginx.binary)
	page, err := os.ReadFile("../../docs/operate/certificates.md")
	if err != nil {
		t.Fatal(err)
	}
	steps := regexp.MustCompile("(?s)## Replace the CA\n.*?```sh\n(.*?)```").FindSubmatch(page)
	if steps == nil {
		t.Fatal("the page has no steps")
	}

	c := startProcesses(t)
	c.leader(t)
	c.jeton(t, "account", "create", "apps/ci")
	token, previous := strings.TrimSpace(c.jeton(t, "token", "create", "apps/ci/build")), c.jeton(t, "ca", "cert")
	address := testkit.FreeAddress(t)
	config := c.jeton(t, "gateway", "nginx", "--require", "account=apps/ci", "--upstream", newService(t, http.HandlerFunc(echo)), "--listen", address)
	// A connection or a TLS session that nginx keeps would hide a wrong CA for a while.
	config = strings.NewReplacer("keepalive_requests 100000;", "keepalive_requests 1;", "proxy_ssl_verify on;", "proxy_ssl_verify on; proxy_ssl_session_reuse off;").Replace(config)
	g := nginx.run(t, address, config, "", []byte(previous))

	const ownNginx = `nginx() { command nginx -p "$PWD" -e stderr -c "$PWD/nginx.conf" "$@"; }; `
	for step := range strings.Lines(string(steps[1])) {
		// The cluster has only just started, so it cannot yet rule out proxies that lack the next CA.
		step = strings.Replace(step, "ca rotate\n", "ca rotate --yes\n", 1)
		cmd := exec.Command("sh", "-ec", ownNginx+strings.ReplaceAll(step, "/etc/nginx", g.dir))
		cmd.Dir, cmd.Env = g.dir, append([]string{"PATH=" + filepath.Dir(c.binary) + ":" + os.Getenv("PATH")}, c.env...)
		done := make(chan error, 1)
		go func() {
			out, err := cmd.CombinedOutput()
			if err != nil {
				err = fmt.Errorf("%w: %s", err, out)
			}
			done <- err
		}()
		var failed []int
		for running := true; running; {
			running = len(done) == 0 // so the last request follows the step
			if r := g.ask("GET", "/", "", bearer(token)...); r.status != http.StatusOK {
				failed = append(failed, r.status)
			}
		}
		if err := <-done; err != nil || failed != nil {
			t.Fatalf("%s: %v, and %d requests failed: %v", strings.TrimSpace(step), err, len(failed), failed[:min(len(failed), 5)])
		}
	}

	trusted, err := os.ReadFile(filepath.Join(g.dir, "jeton-ca.crt"))
	if err != nil || strings.Count(string(trusted), "BEGIN CERTIFICATE") != 1 || string(trusted) == previous {
		t.Errorf("the gateway does not trust the new CA alone: %v\n%s", err, trusted)
	}
}
