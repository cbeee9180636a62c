package gateways

import (
	"cmp"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"jeton/internal/testing/testkit"
	generator "jeton/model/gateway"
	"jeton/node/nodetest"
)

// program is a gateway that can run here.
type program struct {
	name, binary string
	needs        []string // files of further packages
	// write writes a configuration, with what the system's own files put around it, and returns
	// the program's arguments.
	write func(t *testing.T, dir, config string) []string
}

var nginx = program{name: "nginx", binary: "nginx", write: func(t *testing.T, dir, config string) []string {
	around := "user root; daemon off; pid " + dir + "/pid; error_log stderr; events { worker_connections 768; }\nhttp { access_log off; client_max_body_size 20m;\n"
	for _, kind := range []string{"client_body", "proxy", "fastcgi", "uwsgi", "scgi"} {
		around += kind + "_temp_path " + dir + "/" + kind + ";\n"
	}
	return []string{"-p", dir, "-e", "stderr", "-c", write(t, dir, "nginx.conf", around+config+"}\n")}
}}

var programs = []program{
	nginx,
	{name: "haproxy", binary: "haproxy", write: func(t *testing.T, dir, config string) []string {
		return []string{"-db", "-f", write(t, dir, "haproxy.cfg", config)}
	}},
	{name: "caddy", binary: "caddy", write: func(t *testing.T, dir, config string) []string {
		if !strings.HasPrefix(config, "{\n") {
			config = "{\n}\n" + config
		}
		return []string{"run", "--config", write(t, dir, "Caddyfile", "{\n\tadmin off\n\tauto_https disable_redirects"+config[1:])}
	}},
	{name: "apache", binary: "apache2", needs: []string{"/usr/share/lua/5.3/socket.lua", "/usr/share/lua/5.3/ssl.lua"}, write: func(t *testing.T, dir, config string) []string {
		// Apache drops root's rights, and must still read the CA and the script.
		if err := os.Chmod(filepath.Dir(dir), 0o755); err != nil {
			t.Fatal(err)
		}
		around := "ServerName localhost\nUser www-data\nGroup www-data\nErrorLog /dev/stderr\nDefaultRuntimeDir " + dir + "\nPidFile " + dir + "/pid\n"
		for _, module := range []string{"mpm_event", "authz_core", "headers", "lua", "proxy", "proxy_http", "setenvif", "ssl"} {
			around += apacheModule(module)
		}
		return []string{"-D", "FOREGROUND", "-f", write(t, dir, "apache2.conf", around+config)}
	}},
	{name: "traefik", binary: "traefik", write: func(t *testing.T, dir, config string) []string {
		const private = "global: {checkNewVersion: false, sendAnonymousUsage: false}\n"
		config = private + strings.ReplaceAll(config, "127.0.0.1:9199", testkit.FreeAddress(t))
		return []string{"--configFile", write(t, dir, "traefik.yml", config)}
	}},
}

func programNamed(name string) program {
	return programs[slices.IndexFunc(programs, func(p program) bool { return p.name == name })]
}

// awaitTraefik waits for its routers, which it loads after it has begun to listen.
func awaitTraefik(t *testing.T, g *gateway) {
	t.Helper()
	check := regexp.MustCompile(`http://\S+/_jeton/auth/`).FindString(testkit.ReadFile(t, filepath.Join(g.dir, "traefik.yml")))
	testkit.Eventually(t, "Traefik's routers", func() bool {
		status := read(g.client.Get(check)).status
		return status != 0 && status != http.StatusNotFound
	})
}

const apacheModules = "/usr/lib/apache2/modules/"

func apacheModule(name string) string {
	return "LoadModule " + name + "_module " + apacheModules + "mod_" + name + ".so\n"
}

// need skips the test unless these programs and files exist.
func need(t *testing.T, names ...string) {
	t.Helper()
	for _, name := range names {
		if !installed(name) {
			t.Skipf("%s is not installed", name)
		}
	}
}

func installed(name string) bool {
	_, err := exec.LookPath(name)
	if filepath.IsAbs(name) {
		_, err = os.Stat(name)
	}
	return err == nil
}

// eachProgram runs the test for every gateway, one after the other.
func eachProgram(t *testing.T, test func(*testing.T, program)) {
	for _, p := range programs {
		t.Run(p.name, func(t *testing.T) {
			need(t, append(p.needs, p.binary)...)
			test(t, p)
		})
	}
}

func slow(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("make gateways runs this test")
	}
}

func write(t *testing.T, dir, name, text string) (path string) {
	t.Helper()
	path = filepath.Join(dir, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	return path
}

// generate skips the test if the command refuses an option for this gateway.
func (p program) generate(t *testing.T, o generator.Options) string {
	t.Helper()
	config, err := generator.Generate(p.name, o)
	if err != nil && strings.Contains(err.Error(), "not available for "+p.name) {
		t.Skip(err)
	}
	if err != nil || config.Skipped != nil {
		t.Fatal(err, config.Skipped)
	}
	return config.Text
}

// start runs the gateway with the generated configuration, after the operator's edits: pairs of
// old and new strings.
func (p program) start(t *testing.T, ca []byte, o generator.Options, edits ...string) *gateway {
	t.Helper()
	o.Listen = cmp.Or(o.Listen, testkit.FreeAddress(t))
	config := p.generate(t, o)
	for i := 0; i < len(edits); i += 2 {
		if !strings.Contains(config, edits[i]) {
			t.Fatalf("the configuration has no %q", edits[i])
		}
	}
	return p.run(t, o.Listen, strings.NewReplacer(edits...).Replace(config), generator.Script(p.name), ca)
}

// run runs the gateway, with a temporary directory in place of its own below /etc.
func (p program) run(t *testing.T, address, config, script string, ca []byte) *gateway {
	t.Helper()
	dir := t.TempDir()
	write(t, dir, "jeton-ca.crt", string(ca))
	write(t, dir, "jeton.lua", script)
	cmd := exec.Command(p.binary, p.write(t, dir, strings.ReplaceAll(config, "/etc/"+p.binary, dir))...)
	cmd.Env = append(os.Environ(), "HOME="+dir, "XDG_DATA_HOME="+dir, "XDG_CONFIG_HOME="+dir)
	g := &gateway{name: p.name, url: "http://" + address, log: serve(t, cmd, address), dir: dir, client: newClient(t)}
	if p.name == "traefik" {
		awaitTraefik(t, g)
	}
	return g
}

// serve runs a server until the test ends, and returns when it listens.
func serve(t *testing.T, cmd *exec.Cmd, address string) (logFile string) {
	t.Helper()
	log, err := os.Create(filepath.Join(t.TempDir(), "log")) // Apache opens /dev/stderr again
	if err != nil {
		t.Fatal(err)
	}
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	exited := make(chan struct{})
	go func() {
		_ = cmd.Wait()
		close(exited)
	}()
	t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		<-exited
		_ = log.Close()
		if text, _ := os.ReadFile(log.Name()); t.Failed() {
			t.Logf("%s: %s", cmd.Path, text[max(0, len(text)-3000):])
		}
	})
	for deadline := time.After(nodetest.Patience); ; {
		conn, err := net.Dial("tcp", address)
		if err == nil {
			_ = conn.Close()
			return log.Name()
		}
		select {
		case <-exited:
			t.Fatalf("%s has exited", cmd.Path)
		case <-deadline:
			t.Fatalf("%s does not listen: %v", cmd.Path, err)
		case <-time.After(20 * time.Millisecond):
		}
	}
}
