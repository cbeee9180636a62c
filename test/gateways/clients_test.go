package gateways

import (
	"archive/zip"
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"net/http/cgi"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/testkit"
	generator "jeton/model/gateway"
	"jeton/node/nodetest"
)

var withBasic = []string{"account=apps/ci", "challenge=basic"}

func TestATokenPassesAsThePasswordOfAnyUser(t *testing.T) {
	slow(t)
	s := newSite(t, 1, withTLS)
	eachProgram(t, func(t *testing.T, p program) {
		g := s.start(t, p, generator.Options{Require: withBasic})
		for _, user := range []string{"", "x-access-token", "elastic"} {
			g.ask("GET", "/", "", basic(user, s.ci)...).shows(t, "the user "+user, asCI)
		}
		right, wrong := g.ask("GET", "/", "", basic("elastic", nodetest.Password)...), g.ask("GET", "/", "", basic("elastic", "wrong")...)
		if right.status != wrong.status || right.status == http.StatusOK {
			t.Errorf("a user's password gets %d, and a wrong one %d", right.status, wrong.status)
		}
		offered := g.ask("GET", "/", "").header.Values("WWW-Authenticate")
		if len(offered) != 1 || !strings.HasPrefix(offered[0], "Basic realm=") {
			t.Errorf("the challenges are %q", offered)
		}
	})
}

// These clients get in with the token of apps/ci as its password, and not with that of apps/cron. The table
// of entrances has git, wget and skopeo.
func TestRealClientsGetInThroughNginx(t *testing.T) {
	slow(t)
	need(t, "nginx")
	s := newSite(t, 1, withTLS)
	for _, c := range []struct {
		program string
		// prepare returns the service's URL, and a function that uses it at the gateway's address.
		prepare func(*testing.T) (string, func(address, token string) error)
	}{{"pip", pipClient}, {"prometheus", prometheusClient}} {
		t.Run(c.program, func(t *testing.T) {
			need(t, c.program)
			service, use := c.prepare(t)
			address := strings.TrimPrefix(s.start(t, nginx, generator.Options{Service: service, Require: withBasic}).url, "http://")
			if err := use(address, s.ci); err != nil {
				t.Errorf("apps/ci: %v", err)
			}
			if err := use(address, s.cron); err == nil {
				t.Error("apps/cron gets in")
			}
		})
	}
}

// run runs programs in the directory, without the settings of whoever runs the test.
func run(t *testing.T, dir string, commands ...[]string) error {
	ctx, cancel := context.WithTimeout(t.Context(), nodetest.Patience)
	defer cancel()
	for _, words := range commands {
		cmd := exec.CommandContext(ctx, words[0], words[1:]...)
		cmd.Dir, cmd.Env = dir, []string{"PATH=" + os.Getenv("PATH"), "HOME=" + dir, "XDG_RUNTIME_DIR=" + dir, "GIT_TERMINAL_PROMPT=0", "PIP_CONFIG_FILE=" + os.DevNull}
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("%s: %w: %s", words[0], err, out)
		}
	}
	return nil
}

func gitClient(t *testing.T) (string, func(address, token string) error) {
	need(t, "git")
	root := t.TempDir()
	git, _ := exec.LookPath("git")
	if err := run(t, root, []string{"git", "init", "--bare", "shop.git"}); err != nil {
		t.Fatal(err)
	}
	service := newService(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// Git accepts a push only from a named user.
		env := []string{"GIT_PROJECT_ROOT=" + root, "GIT_HTTP_EXPORT_ALL=1", "REMOTE_USER=" + r.Header.Get("Remote-User")}
		(&cgi.Handler{Path: git, Args: []string{"http-backend"}, Env: env, Stderr: io.Discard}).ServeHTTP(w, r)
	}))
	return service, func(address, token string) error {
		return run(t, t.TempDir(),
			[]string{"git", "clone", "http://ci:" + token + "@" + address + "/shop.git", "shop"},
			[]string{"git", "-C", "shop", "-c", "user.name=ci", "-c", "user.email=ci@example.com", "commit", "--allow-empty", "-m", "Build"},
			[]string{"git", "-C", "shop", "push", "origin", "HEAD"})
	}
}

func wgetClient(t *testing.T) (string, func(address, token string) error) {
	need(t, "wget")
	return newService(t, http.HandlerFunc(echo)), func(address, token string) error {
		return run(t, t.TempDir(), []string{"wget", "--no-config", "--user", "ci", "--password", token, "http://" + address + "/release.tar"})
	}
}

func pipClient(t *testing.T) (string, func(address, token string) error) {
	var wheel bytes.Buffer
	archive := zip.NewWriter(&wheel)
	for name, text := range map[string]string{
		"shop.py":                     "",
		"shop-1.0.dist-info/METADATA": "Metadata-Version: 2.1\nName: shop\nVersion: 1.0\n",
		"shop-1.0.dist-info/WHEEL":    "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n",
		"shop-1.0.dist-info/RECORD":   "",
	} {
		file, _ := archive.Create(name)
		_, _ = io.WriteString(file, text)
	}
	if err := archive.Close(); err != nil {
		t.Fatal(err)
	}
	root := t.TempDir()
	write(t, root, "simple/shop/shop-1.0-py3-none-any.whl", wheel.String())
	return newService(t, http.FileServer(http.Dir(root))), func(address, token string) error {
		return run(t, t.TempDir(), []string{"pip", "install", "--no-input", "--disable-pip-version-check", "--target", "site",
			"--index-url", "http://__token__:" + token + "@" + address + "/simple", "shop"})
	}
}

func prometheusClient(t *testing.T) (string, func(address, token string) error) {
	service := newService(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/plain; version=0.0.4")
		_, _ = io.WriteString(w, "orders 7\n")
	}))
	return service, func(address, token string) error {
		dir, own := t.TempDir(), testkit.FreeAddress(t)
		config := write(t, dir, "prometheus.yml", fmt.Sprintf(`scrape_configs:
- job_name: shop
  scrape_interval: 1s
  basic_auth: {username: prometheus, password: %q}
  static_configs: [{targets: [%q]}]
`, token, address))
		serve(t, exec.Command("prometheus", "--config.file", config, "--storage.tsdb.path", filepath.Join(dir, "data"), "--web.listen-address", own), own)
		client := newClient(t)
		for deadline := time.Now().Add(nodetest.Patience); time.Now().Before(deadline); time.Sleep(200 * time.Millisecond) {
			switch targets := read(client.Get("http://" + own + "/api/v1/targets")).body; {
			case strings.Contains(targets, `"health":"up"`):
				return nil
			case strings.Contains(targets, "returned HTTP status"):
				return fmt.Errorf("the scrape failed: %s", targets)
			}
		}
		t.Fatal("Prometheus does not scrape")
		return nil
	}
}

func skopeoClient(t *testing.T) (string, func(address, token string) error) {
	need(t, "skopeo", "docker-registry")
	dir, registry := t.TempDir(), testkit.FreeAddress(t)
	config := write(t, dir, "registry.yml", fmt.Sprintf("version: 0.1\nstorage: {inmemory: {}}\nhttp: {addr: %q}\n", registry))
	serve(t, exec.Command("docker-registry", "serve", config), registry)

	blob := func(mediaType, text string) string {
		digest := fmt.Sprintf("%x", sha256.Sum256([]byte(text)))
		write(t, dir, "image/"+digest, text)
		return fmt.Sprintf(`{"mediaType":"application/vnd.oci.image.%s","digest":"sha256:%s","size":%d}`, mediaType, digest, len(text))
	}
	emptyTar := strings.Repeat("\x00", 1024)
	image := fmt.Sprintf(`{"architecture":"amd64","os":"linux","rootfs":{"type":"layers","diff_ids":["sha256:%x"]}}`, sha256.Sum256([]byte(emptyTar)))
	write(t, dir, "image/manifest.json", `{"schemaVersion":2,"mediaType":"application/vnd.oci.image.manifest.v1+json","config":`+
		blob("config.v1+json", image)+`,"layers":[`+blob("layer.v1.tar", emptyTar)+`]}`)

	return "http://" + registry, func(address, token string) error {
		copyImage := []string{"skopeo", "--insecure-policy", "copy", "--src-tls-verify=false", "--dest-tls-verify=false"}
		return run(t, t.TempDir(),
			[]string{"skopeo", "login", "--tls-verify=false", "--username", "ci", "--password", token, address},
			slices.Concat(copyImage, []string{"dir:" + dir + "/image", "docker://" + address + "/shop:1"}),
			slices.Concat(copyImage, []string{"docker://" + address + "/shop:1", "dir:pulled"}))
	}
}
