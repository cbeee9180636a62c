package examples

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/testkit"
)

const (
	patience = time.Minute
	password = "correct-horse-battery"
)

// jeton is a node with TLS for clients.
type jeton struct {
	url  string   // JETON_URL: a node that is down, then this one
	bin  string   // has the programs
	path string   // PATH=…, with bin
	env  []string // path, and what `jeton dev` prints
}

func startJeton(t *testing.T) *jeton {
	t.Helper()
	dir, address := t.TempDir(), testkit.FreeAddress(t)
	j := &jeton{url: "https://" + address, bin: filepath.Join(dir, "bin")}
	build := exec.Command("go", "build", "-buildvcs=false", "-o", j.bin+"/", "./cmd/jeton", "./examples/go-service")
	build.Dir = filepath.Join("..", "..")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build the programs: %v\n%s", err, out)
	}
	j.path = "PATH=" + j.bin + string(os.PathListSeparator) + os.Getenv("PATH")
	j.env = []string{j.path, "JETON_URL=" + j.url, "JETON_CACERT=" + filepath.Join(dir, "ca.crt"), "JETON_USER=elastic", "JETON_PASSWORD=" + password}
	j.recordArguments(t)

	_, port, _ := net.SplitHostPort(address)
	start(t, []string{"ELASTIC_PASSWORD=" + password}, filepath.Join(j.bin, "jeton"), "start", "--bootstrap", "--config", dir, "-E", "path.data="+dir,
		"-E", "http.port="+port, "-E", "transport.port=0", "-E", "xpack.security.http.ssl.enabled=true",
		"-E", "xpack.security.authc.token.timeout=5s") // so that the Python client has to renew its access token
	testkit.Eventually(t, "Jeton", func() bool {
		ready := exec.Command(filepath.Join(j.bin, "jeton"), "ready")
		ready.Env = j.env
		return ready.Run() == nil
	})
	j.url = "https://" + testkit.FreeAddress(t) + "," + j.url
	j.env = append(j.env, "JETON_URL="+j.url)
	return j
}

// recordArguments puts another curl before the system's. It writes its arguments, which every user
// of a machine can see, to the file `arguments`.
func (j *jeton) recordArguments(t *testing.T) {
	t.Helper()
	curl, err := exec.LookPath("curl")
	if err != nil {
		return
	}
	script := fmt.Sprintf("#!/bin/sh\necho \"$*\" >>arguments\nexec '%s' \"$@\"\n", curl)
	if err := os.WriteFile(filepath.Join(j.bin, "curl"), []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
}

// startService starts the Go service, which asks Jeton at that URL, and returns its own URL.
func (j *jeton) startService(t *testing.T, jetonURL string) string {
	t.Helper()
	address := testkit.FreeAddress(t)
	start(t, append(slices.Clone(j.env), "JETON_URL="+jetonURL), filepath.Join(j.bin, "go-service"), "-listen", address)
	testkit.Eventually(t, "the service", func() bool {
		conn, err := net.Dial("tcp", address)
		if err == nil {
			_ = conn.Close()
		}
		return err == nil
	})
	return "http://" + address
}

// start runs a program until the test ends.
func start(t *testing.T, env []string, program string, args ...string) {
	t.Helper()
	var log strings.Builder
	cmd := exec.Command(program, args...)
	cmd.Env, cmd.Stdout, cmd.Stderr = env, &log, &log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		if t.Failed() {
			t.Logf("log of %s:\n%s", filepath.Base(program), log.String())
		}
	})
}

// ask returns the service's answer.
func ask(t *testing.T, method, url, authorization string) (status int, body string) {
	t.Helper()
	r, err := http.NewRequest(method, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	if authorization != "" {
		r.Header.Set("Authorization", authorization)
	}
	r.Header.Set("Remote-User", "apps/forged")
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Fatal(err)
	}
	return answer.StatusCode, strings.TrimSpace(string(text))
}
