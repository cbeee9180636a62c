package examples

import (
	"io/fs"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"jeton/internal/testing/testkit"
)

// example is one example, in a copy of examples/ that uses the test's addresses.
type example struct {
	*jeton
	t       *testing.T
	name    string
	dir     string
	service string // address of the Go service, behind a proxy that records the calls

	mu   sync.Mutex
	seen []call
}

// call is a request to the service.
type call struct {
	authorization string
	status        int
}

func newExample(t *testing.T, j *jeton, name, service string) *example {
	t.Helper()
	target, err := url.Parse(service)
	if err != nil {
		t.Fatal(err)
	}
	e := &example{jeton: j, t: t, name: name, dir: t.TempDir()}
	proxy := httputil.NewSingleHostReverseProxy(target)
	proxy.ModifyResponse = func(r *http.Response) error {
		e.mu.Lock()
		defer e.mu.Unlock()
		e.seen = append(e.seen, call{r.Request.Header.Get("Authorization"), r.StatusCode})
		return nil
	}
	server := httptest.NewServer(proxy)
	t.Cleanup(server.Close)
	e.service = server.URL
	e.copyExamples()
	t.Cleanup(func() {
		arguments, _ := os.ReadFile(filepath.Join(e.dir, "arguments"))
		if secrets.Match(arguments) {
			t.Errorf("everybody can see a secret in the arguments of curl:\n%s", arguments)
		}
	})
	return e
}

// secrets finds service tokens and access tokens by their first bytes.
var secrets = regexp.MustCompile(`AAEAAW|AQEB`)

func (e *example) copyExamples() {
	e.t.Helper()
	adapt := strings.NewReplacer(
		"127.0.0.1:8085", strings.TrimPrefix(e.service, "http://"),
		"https://orders.example", e.service,
		"https://jeton.example:9200", e.url,
	)
	from := os.DirFS(filepath.Join("..", ".."))
	err := fs.WalkDir(from, "examples", func(name string, entry fs.DirEntry, err error) error {
		to := filepath.Join(e.dir, name)
		if err != nil || entry.IsDir() {
			return os.MkdirAll(to, 0o700)
		}
		text, err := fs.ReadFile(from, name)
		if err != nil {
			return err
		}
		return os.WriteFile(to, []byte(adapt.Replace(string(text))), 0o700)
	})
	if err == nil {
		err = os.Symlink(e.bin, filepath.Join(e.dir, "bin"))
	}
	if err != nil {
		e.t.Fatal(err)
	}
}

// calls returns the calls so far.
func (e *example) calls() []call {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Clone(e.seen)
}

func (e *example) read(name string) string {
	e.t.Helper()
	return strings.TrimSpace(testkit.ReadFile(e.t, filepath.Join(e.dir, name)))
}

// documented returns block i of the example's commands in the README.
func (e *example) documented(i int) string {
	e.t.Helper()
	_, section, _ := strings.Cut(e.read("examples/README.md"), "]("+e.name+"/")
	section, _, _ = strings.Cut(section, "\n## ")
	blocks := strings.Split(section, "\n```sh\n")
	if len(blocks) < i+2 {
		e.t.Fatalf("examples/README.md has too few commands for %s", e.name)
	}
	block, _, _ := strings.Cut(blocks[i+1], "\n```")
	return block
}

// lastLine separates the last line of a block, which runs the example, from those before it.
func lastLine(block string) (before, last string) {
	i := strings.LastIndex(block, "\n")
	return block[:i], block[i+1:]
}

// command is a shell that runs the script in the directory of the example.
func (e *example) command(script string) *exec.Cmd {
	cmd := exec.Command("sh", "-ec", script)
	cmd.Dir, cmd.Env = e.dir, e.env
	return cmd
}

// run returns what the script prints to stdout.
func (e *example) run(script string) string {
	e.t.Helper()
	cmd := e.command(script)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		e.t.Fatalf("%s\n%v: %s", script, err, stderr.String())
	}
	return strings.TrimSpace(string(out))
}
