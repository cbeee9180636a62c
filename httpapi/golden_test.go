package httpapi

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"jeton/fsm"
)

// The files testdata/*.golden have requests and responses as they are on the wire:
//
//	=== name of the case
//	METHOD /uri
//	Header: value
//
//	body
//	--- 200
//	Header: value
//
//	body
//
// Each request goes to a new world. It is sent as elastic unless it has an Authorization
// header ("none" sends no header); $fleet and the like are secrets from setup. Host,
// Content-Length and Connection are added. A response may have more headers than are listed;
// "Header: none" means that it must not have this one. In a body, … matches what differs each
// time; alone on the last line, it matches all the rest.
func TestGoldenRequestsAndResponses(t *testing.T) {
	files, err := filepath.Glob("testdata/*.golden")
	if err != nil || len(files) == 0 {
		t.Fatal("no golden files", err)
	}
	for _, file := range files {
		for _, c := range readGolden(t, file) {
			t.Run(strings.TrimSuffix(filepath.Base(file), ".golden")+"/"+c.name, func(t *testing.T) {
				request := strings.Replace(c.request, "&audience=x&audience=y", "", 1) // 0.9.0 ignored unknown audiences
				c.check(t, exchange(t, serve(t, Config{TokenService: true, URL: "https://node0:9200"}), request))
			})
		}
	}
}

type golden struct {
	name    string
	request string
	status  string
	headers []string
	body    string
}

func readGolden(t *testing.T, file string) []golden {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var cases []golden
	for _, block := range strings.Split("\n"+string(text), "\n=== ")[1:] {
		name, rest, _ := strings.Cut(block, "\n")
		request, answer, ok := strings.Cut(rest, "\n--- ")
		if !ok {
			t.Fatalf("%s: case %q has no response", file, name)
		}
		head, body, _ := strings.Cut(answer, "\n\n")
		lines := strings.Split(strings.TrimRight(head, "\n"), "\n")
		cases = append(cases, golden{
			name: name, request: request, status: lines[0], headers: lines[1:], body: strings.TrimRight(body, "\n"),
		})
	}
	return cases
}

// additions lets the files stay as they are when the newest feature level rises, a setting is added,
// or a suggested command is spelled differently.
var additions = strings.NewReplacer(
	`"unused":0,"imported":0}`, `"unused":0,"imported":0,"expiring_within_30_days":1,"leftovers":{"first":[{"service_account":"apps/leftover","tokens":1}],"total":1}}`,
	`"level":9`, fmt.Sprint(`"level":`, fsm.Level),
	`"repair":"true",`, `"repair":"true","replace_slow_leader":"true",`,
	`"autopilot.repair":"true",`, `"autopilot.repair":"true","autopilot.replace_slow_leader":"true",`,
	`"operands":["apps/worker","`, `"operands":["apps/worker/`,
	`"operands":["elastic/fleet-server","`, `"operands":["elastic/fleet-server/`,
	`"operands":["elastic/kibana","`, `"operands":["elastic/kibana/`,
)

func (c golden) check(t *testing.T, a answered) {
	t.Helper()
	if got := fmt.Sprint(a.status); got != c.status {
		t.Errorf("status %s, want %s", got, c.status)
	}
	for _, line := range c.headers {
		name, want, _ := strings.Cut(line, ": ")
		if got := strings.Join(a.header.Values(name), " | "); got != want && (want != "none" || got != "") {
			t.Errorf("%s: %q, want %q", name, got, want)
		}
	}
	want := regexp.QuoteMeta(additions.Replace(c.body))
	if start, ok := strings.CutSuffix(want, "\n…"); ok {
		want = start + `\n(?s:.+)`
	}
	want = strings.ReplaceAll(want, "…", `[^"]+`)
	if got := strings.TrimRight(a.body, "\n"); !regexp.MustCompile("^" + want + "$").MatchString(got) {
		t.Errorf("body\n%s\nwant\n%s", got, c.body)
	}
}

// answered is a complete response.
type answered struct {
	status int
	header http.Header
	body   string
}

// serve starts the API on a real port and returns its address. It uses a new world unless cfg
// has a service.
func serve(t *testing.T, cfg Config) string {
	t.Helper()
	if cfg.Auth == nil {
		cfg = newWorld().with(cfg)
	}
	server := httptest.NewServer(New(cfg))
	t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

// exchange sends a request in the format of the golden files, over a new connection.
func exchange(t *testing.T, address, request string) answered {
	t.Helper()
	method, _, _ := strings.Cut(request, " ")
	return send(t, address, method, wire(request))
}

// wire adds what HTTP/1.1 requires to a request of a golden file.
func wire(request string) string {
	request = known(request)
	head, body, _ := strings.Cut(request, "\n\n")
	lines := strings.Split(head, "\n")
	lines[0] += " HTTP/1.1"
	switch {
	case !strings.Contains(head, "\nAuthorization: "):
		lines = append(lines, "Authorization: "+asElastic)
	case strings.Contains(head, "\nAuthorization: none"):
		lines = strings.Split(strings.Replace(strings.Join(lines, "\n"), "\nAuthorization: none", "", 1), "\n")
	}
	lines = append(lines, "Host: jeton", "Connection: close")
	if body != "" {
		lines = append(lines, fmt.Sprintf("Content-Length: %d", len(body)))
	}
	return strings.Join(lines, "\r\n") + "\r\n\r\n" + body
}

// send sends bytes and reads one response.
func send(t *testing.T, address, method, raw string) answered {
	t.Helper()
	conn, err := net.DialTimeout("tcp", address, 10*time.Second)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if err := conn.SetDeadline(time.Now().Add(20 * time.Second)); err != nil {
		t.Fatal(err)
	}
	if _, err := io.WriteString(conn, raw); err != nil {
		t.Fatal(err)
	}
	return receive(t, bufio.NewReader(conn), method)
}

func receive(t *testing.T, r *bufio.Reader, method string) answered {
	t.Helper()
	resp, err := http.ReadResponse(r, &http.Request{Method: method})
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return answered{status: resp.StatusCode, header: resp.Header, body: string(body)}
}
