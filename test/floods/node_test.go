//go:build linux

package floods

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"flag"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"jeton/internal/testing/testkit"
)

const password = "correct-horse-battery"

var program = flag.String("floods.program", "", "flood this `program` instead of the working copy's")

func TestMain(m *testing.M) {
	if variable := os.Getenv(floodVariable); variable != "" {
		runFlood(variable)
	}
	flag.Parse()
	dir, err := os.MkdirTemp("", "jeton-program-")
	if err == nil && *program == "" {
		*program = filepath.Join(dir, "jeton")
		build := exec.Command("go", "build", "-buildvcs=false", "-o", *program, "./cmd/jeton")
		build.Dir, build.Stderr = filepath.Join("..", ".."), os.Stderr
		err = build.Run()
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "build the program:", err)
		os.Exit(1)
	}
	code := m.Run()
	_ = os.RemoveAll(dir)
	os.Exit(code)
}

// target is the client port of a node, with TLS.
type target struct{ address, ca string }

// node is one node of the program.
type node struct {
	target
	t   testing.TB
	pid int
}

func startNode(t testing.TB) *node {
	t.Helper()
	dir := t.TempDir()
	n := &node{t: t, target: target{address: testkit.FreeAddress(t), ca: filepath.Join(dir, "data", "ca.crt")}}
	_, port, _ := net.SplitHostPort(n.address)
	log, err := os.Create(filepath.Join(dir, "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	cmd := exec.Command("sh", "-c", fmt.Sprintf(`ulimit -n %d; exec "$0" "$@"`, 2*places), *program, "start", "--bootstrap",
		"--config", dir, "-E", "path.data="+filepath.Join(dir, "data"),
		"-E", "http.port="+port, "-E", "transport.port=0", "-E", "xpack.security.http.ssl.enabled=true")
	cmd.Env = []string{"ELASTIC_PASSWORD=" + password, "GOMEMLIMIT=400MiB"} // as in docker-compose.yml
	cmd.Stdout, cmd.Stderr = log, log
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	n.pid = cmd.Process.Pid
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		if text, _ := os.ReadFile(log.Name()); t.Failed() {
			t.Logf("the node's log ends with\n%s", text[max(0, len(text)-2000):])
		}
	})
	for began := time.Now(); ; time.Sleep(20 * time.Millisecond) {
		err := n.user().authenticate(t.Context())
		if err == nil {
			return n
		}
		if time.Since(began) > time.Minute {
			t.Fatal("the node does not start:", err)
		}
	}
}

// memory reads a line of the process's status, in MiB: VmRSS is its memory now, VmHWM the most
// that it had.
func (n *node) memory(line string) (mib int) {
	n.t.Helper()
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", n.pid))
	_, after, _ := strings.Cut(string(status), line+":")
	if _, err := fmt.Sscan(after, &mib); err != nil {
		n.t.Fatal("the node has ended")
	}
	return mib >> 10
}

func (n *target) dial(ctx context.Context) (net.Conn, error) {
	return (&net.Dialer{}).DialContext(ctx, "tcp", n.address)
}

func (n *target) dialTLS(ctx context.Context, proto string) (net.Conn, error) {
	d := tls.Dialer{Config: n.trust()}
	d.Config.NextProtos = []string{proto}
	return d.DialContext(ctx, "tcp", n.address)
}

func (n *target) trust() *tls.Config {
	pem, _ := os.ReadFile(n.ca) // not there before the node has started
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(pem)
	return &tls.Config{RootCAs: roots}
}

// user is a client with the right password.
type user struct {
	url    string
	client *http.Client
}

func (n *target) user() *user {
	return &user{"https://" + n.address, &http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{TLSClientConfig: n.trust()}}}
}

func (u *user) authenticate(ctx context.Context) error {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, u.url+"/_security/_authenticate", nil)
	if err != nil {
		return err
	}
	r.SetBasicAuth("elastic", password)
	res, err := u.client.Do(r)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK {
		return fmt.Errorf("answered %s", res.Status)
	}
	return nil
}
