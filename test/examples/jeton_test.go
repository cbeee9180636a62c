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

	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
)

const (
	patience = time.Minute
	password = programtest.Password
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
	node := programtest.NewProcess(t, "node0")
	node.Program = programtest.MustBuild(t)
	j := &jeton{bin: filepath.Dir(node.Program)}
	if out, err := exec.Command("go", "build", "-C", "../..", "-buildvcs=false", "-o", j.bin, "./examples/go-service").CombinedOutput(); err != nil {
		t.Fatalf("build the service: %v\n%s", err, out)
	}
	j.recordArguments(t)
	node.Start("--bootstrap", "-E", "xpack.security.http.ssl.enabled=true",
		"-E", "xpack.security.authc.token.timeout=5s") // so that the Python client has to renew its access token
	j.url, j.path = node.Ready(), "PATH="+j.bin+string(os.PathListSeparator)+os.Getenv("PATH")
	j.env = []string{j.path, "JETON_CACERT=" + filepath.Join(node.Dir, "data", "ca.crt"), "JETON_USER=elastic", "JETON_PASSWORD=" + password}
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
	service := exec.Command(filepath.Join(j.bin, "go-service"), "-listen", address)
	service.Env = append(slices.Clone(j.env), "JETON_URL="+jetonURL)
	programtest.NewProcess(t, "the service").Run(service)
	testkit.Eventually(t, "the service", func() bool {
		conn, err := net.Dial("tcp", address)
		if err == nil {
			_ = conn.Close()
		}
		return err == nil
	})
	return "http://" + address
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
