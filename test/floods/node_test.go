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
	"path/filepath"
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/programtest"
)

const password = programtest.Password

var program = flag.String("floods.program", "", "flood this `program` instead of the working copy's")

func TestMain(m *testing.M) {
	if variable := os.Getenv(floodVariable); variable != "" {
		runFlood(variable)
	}
	flag.Parse()
	dir, err := os.MkdirTemp("", "jeton-program-")
	if err == nil && *program == "" {
		*program, err = programtest.Build(dir)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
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

func startNode(t *testing.T) *node {
	t.Helper()
	p := programtest.NewProcess(t, "node0")
	p.Program, p.Env = *program, []string{"GOMEMLIMIT=400MiB"} // as in docker-compose.yml
	p.Within = []string{"sh", "-c", fmt.Sprintf(`ulimit -n %d; exec "$0" "$@"`, 2*places)}
	p.Start("--bootstrap", "-E", "xpack.security.http.ssl.enabled=true")
	address := strings.TrimPrefix(p.Ready(), "https://")
	n := &node{t: t, pid: p.Cmd.Process.Pid, target: target{address: address, ca: filepath.Join(p.Dir, "data", "ca.crt")}}
	if err := n.user().authenticate(t.Context()); err != nil {
		t.Fatal(err)
	}
	return n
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
	pem, _ := os.ReadFile(n.ca) // without it, the handshake fails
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
	return u.send(ctx, http.MethodGet, "/_security/_authenticate")
}

func (u *user) createToken(ctx context.Context) error {
	return u.send(ctx, http.MethodPost, "/_security/service/elastic/kibana/credential/token")
}

func (u *user) send(ctx context.Context, method, path string) error {
	r, err := http.NewRequestWithContext(ctx, method, u.url+path, nil)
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
