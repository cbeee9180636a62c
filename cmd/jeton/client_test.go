package main

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"io"
	"math/big"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"jeton/internal/testing/testkit"
)

// api is a server with fixed responses that records its requests.
type api struct {
	*httptest.Server
	mu       sync.Mutex
	requests []string // method, path, body
	header   http.Header
}

// newAPI starts an api. The keys of answers are METHOD PATH, the values JSON, after the
// status and a space if that is not 200.
func newAPI(t *testing.T, answers map[string]string) *api {
	t.Helper()
	a := &api{}
	a.Server = testkit.Serve(t, a.handler(answers))
	return a
}

func (a *api) handler(answers map[string]string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(io.LimitReader(r.Body, 1000))
		a.mu.Lock()
		a.requests = append(a.requests, strings.TrimSpace(r.Method+" "+r.RequestURI+" "+string(body)))
		a.header = r.Header
		a.mu.Unlock()
		status, answer := 200, answers[r.Method+" "+r.URL.Path]
		if answer == "" {
			status, answer = 404, `{"error":"no such thing","status":404}`
		}
		if _, err := fmt.Sscanf(answer, "%d ", &status); err == nil {
			_, answer, _ = strings.Cut(answer, " ")
		}
		w.WriteHeader(status)
		fmt.Fprint(w, answer)
	})
}

// run runs a command against the server.
func (a *api) run(t *testing.T, args ...string) outcome {
	t.Helper()
	return jeton(t, []string{"JETON_URL=" + a.URL, "JETON_USER=u", "JETON_PASSWORD=p"}, "", args...)
}

func (a *api) lastRequest() string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.requests[len(a.requests)-1]
}

func TestCredentialsComeFromFlagsThenFromTheEnvironment(t *testing.T) {
	a := newAPI(t, map[string]string{"GET /_jeton/nodes": "{}"})
	file := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(file, []byte("from-file\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	basic := func(text string) string { return "Basic " + base64.StdEncoding.EncodeToString([]byte(text)) }
	tests := map[string]struct {
		env   []string
		flags []string
		want  string
	}{
		"nothing":                     {nil, nil, ""},
		"user of the environment":     {[]string{"JETON_USER=u", "JETON_PASSWORD=p"}, nil, basic("u:p")},
		"password alone is elastic's": {[]string{"JETON_PASSWORD=p"}, nil, basic("elastic:p")},
		"token of the environment":    {[]string{"JETON_TOKEN=abc"}, nil, "Bearer abc"},
		"password file":               {nil, []string{"--user", "u", "--password-file", file}, basic("u:from-file")},
		"password on stdin":           {nil, []string{"--user", "u", "--password-file", "-"}, basic("u:from-stdin")},
		"flag's user, environment's":  {[]string{"JETON_PASSWORD=p", "JETON_TOKEN=t"}, []string{"--user", "u"}, basic("u:p")},
		"token file hides user":       {[]string{"JETON_USER=u", "JETON_PASSWORD=p"}, []string{"--token-file", file}, "Bearer from-file"},
		"token":                       {[]string{"JETON_TOKEN=t"}, []string{"--token", "abc"}, "Bearer abc"},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			args := append([]string{"node", "list", "--url", a.URL}, test.flags...)
			if o := jeton(t, test.env, "from-stdin\n", args...); o.code != exitOK {
				t.Fatalf("%+v", o)
			}
			if got := a.header.Get("Authorization"); got != test.want {
				t.Errorf("Authorization %q, want %q", got, test.want)
			}
		})
	}
}

func TestContradictoryCredentialsAreRefused(t *testing.T) {
	tests := map[string]struct {
		env    []string
		args   []string
		code   int
		stderr string
	}{
		"token and user":        {nil, []string{"--token", "t", "--user", "u"}, exitUsage, "exclude each other"},
		"both in environment":   {[]string{"JETON_TOKEN=t", "JETON_USER=u"}, nil, exitUsage, "JETON_TOKEN and JETON_USER"},
		"no password":           {nil, []string{"--user", "u"}, exitUsage, "the password of u is missing"},
		"password in user":      {nil, []string{"--user", "u:p"}, exitUsage, "must not contain a colon"},
		"password in address":   {nil, []string{"--url", "http://u:p@127.0.0.1"}, exitUsage, "must not contain a password"},
		"no scheme":             {nil, []string{"--url", "127.0.0.1:9200"}, exitUsage, "http://host:port"},
		"line break in token":   {[]string{"JETON_TOKEN=a\nb"}, nil, exitUsage, "one line of base64"},
		"absent file":           {nil, []string{"--token-file", "/no/such/file"}, exitFailed, "/no/such/file"},
		"empty password":        {nil, []string{"--user", "u", "--password-file", os.DevNull}, exitFailed, "is empty"},
		"CA that is none":       {nil, []string{"--cacert", os.DevNull}, exitFailed, "contains no PEM certificate"},
		"nobody listens":        {nil, []string{"--url", "http://127.0.0.1:1"}, exitFailed, "cannot reach http://127.0.0.1:1: connection refused; start a node with 'jeton start'"},
		"endless file as token": {nil, []string{"--token-file", "/dev/zero"}, exitFailed, "is larger than"},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			jeton(t, test.env, "", append([]string{"node", "list"}, test.args...)...).expect(t, test.code, "", test.stderr)
		})
	}
}

func TestAServersReasonIsShownWithItsStatus(t *testing.T) {
	tests := map[string]string{
		`403 {"error":{"type":"security_exception","reason":"action [x] is unauthorized"},"status":403}`: "jeton: action [x] is unauthorized (HTTP 403)\n",
		`400 {"error":{"reason":"Validation Failed: 1: name is wrong;"}}`:                                "jeton: name is wrong (HTTP 400)\n",
		`400 {"error":{"reason":"Validation Failed: 1: a;2: b;"}}`:                                       "jeton: correct these 2 mistakes:\n  a\n  b (HTTP 400)\n",
		`404 {"error":"plain text","status":404}`:                                                        "jeton: plain text (HTTP 404)\n",
		`502 <html>\x1b[31m</html>`:                                                                      "jeton: the server refused the request (HTTP 502)\n",
		"403 {\"error\":{\"reason\":\"a\\u001b[31mb\"}}":                                                 "jeton: a?[31mb (HTTP 403)\n",
		"400 Client sent an HTTP request to an HTTPS server.\n":                                          "jeton: the server speaks TLS: use https:// in JETON_URL (HTTP 400)\n",
		"200 <html>": "is not the expected JSON: is it a Jeton node?",
		"200 {" + strings.Repeat(" ", maxAnswer) + "}": "is larger than 16777216 bytes",
	}
	for answer, want := range tests {
		a := newAPI(t, map[string]string{"GET /_jeton/nodes": answer})
		a.run(t, "node", "list").expect(t, exitFailed, "", want)
	}
}

func TestMissingCredentialsAreExplained(t *testing.T) {
	a := newAPI(t, map[string]string{"GET /_jeton/nodes": `401 {"error":{"reason":"missing authentication credentials"}}`})
	o := jeton(t, nil, "", "node", "list", "--url", a.URL)
	o.expect(t, exitFailed, "", "missing authentication credentials (HTTP 401); give --user with --password-file, or --token-file, or set JETON_USER")
	a.run(t, "node", "list").expect(t, exitFailed, "", "(HTTP 401); check the credentials for "+a.URL+": the password in JETON_PASSWORD")
}

func TestCredentialsDoNotFollowARedirect(t *testing.T) {
	elsewhere := newAPI(t, map[string]string{"GET /_jeton/nodes": "{}"})
	here := httptest.NewServer(http.RedirectHandler(elsewhere.URL+"/_jeton/nodes", http.StatusTemporaryRedirect))
	defer here.Close()
	o := jeton(t, []string{"JETON_PASSWORD=p"}, "", "node", "list", "--url", here.URL)
	o.expect(t, exitFailed, "", "which this command does not follow: give the right address with --url (HTTP 307)")
	if len(elsewhere.requests) > 0 {
		t.Error("the other server was asked")
	}
}

func TestTheServersCertificateMustBeTrusted(t *testing.T) {
	a := &api{}
	a.Server = httptest.NewUnstartedServer(a.handler(map[string]string{"GET /_jeton/nodes": "{}"}))
	a.Config.ErrorLog = silent()
	a.StartTLS()
	defer a.Close()
	a.run(t, "node", "list").expect(t, exitFailed, "", "is signed by an unknown authority: give the cluster's CA, path.data/ca.crt of any node, with --cacert")

	ca := filepath.Join(t.TempDir(), "ca.crt")
	if err := os.WriteFile(ca, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: a.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	if o := a.run(t, "node", "list", "--cacert", ca); o.code != exitOK {
		t.Errorf("%+v", o)
	}
	plain := newAPI(t, nil)
	a.run(t, "node", "list", "--url", strings.Replace(plain.URL, "http:", "https:", 1)).expect(t, exitFailed, "", "speaks plain HTTP: use http:// in --url")
}

// `jeton ca rotate` must work after a bootstrap while a clock was two years ahead.
func TestACertificateThatIsNotValidYetIsAcceptedAndAnExpiredOneIsNot(t *testing.T) {
	const year = 365 * 24 * time.Hour
	for from, want := range map[time.Duration]int{2 * year: exitOK, -2 * year: exitFailed} {
		key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
		if err != nil {
			t.Fatal(err)
		}
		template := &x509.Certificate{
			SerialNumber: big.NewInt(1), IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, IsCA: true, BasicConstraintsValid: true,
			NotBefore: time.Now().Add(from), NotAfter: time.Now().Add(from + year),
		}
		der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
		if err != nil {
			t.Fatal(err)
		}
		a := &api{}
		a.Server = httptest.NewUnstartedServer(a.handler(map[string]string{"GET /_jeton/nodes": "{}"}))
		a.Config.ErrorLog = silent()
		a.TLS = &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}}
		a.StartTLS()
		defer a.Close()
		ca := filepath.Join(t.TempDir(), "ca.crt")
		writeFile(t, ca, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})))
		if o := a.run(t, "node", "list", "--cacert", ca); o.code != want {
			t.Errorf("valid from %s on: %+v", template.NotBefore, o)
		}
	}
}

func TestTheNextNodeIsAskedIfOneDoesNotAnswer(t *testing.T) {
	const down = "http://127.0.0.1:1"
	busy := newAPI(t, map[string]string{"POST /_jeton/leadership/_transfer": `503 {"error":{"type":"master_not_discovered_exception","reason":"no leader"}}`})
	failing := newAPI(t, map[string]string{"POST /_jeton/leadership/_transfer": `500 {"error":"outcome unknown"}`})
	good := newAPI(t, map[string]string{"POST /_jeton/leadership/_transfer": "{}"})
	run := func(urls ...string) outcome {
		return jeton(t, []string{"JETON_URL=" + strings.Join(urls, ",")}, "", "node", "transfer-leadership")
	}
	run(down, busy.URL, good.URL).expect(t, exitOK, "leadership was transferred\n", "")
	run(down, busy.URL).expect(t, exitFailed, "", "no leader (HTTP 503)")
	run(busy.URL, down).expect(t, exitFailed, "", "no leader (HTTP 503)")
	run(down, down).expect(t, exitFailed, "", "none of the 2 nodes can answer; the last one: cannot reach "+down)
	run(good.URL, "x").expect(t, exitUsage, "", "http://host:port")

	before := len(good.requests)
	run(failing.URL, good.URL).expect(t, exitFailed, "", "outcome unknown (HTTP 500)")
	if len(good.requests) != before {
		t.Error("a change that may have happened was sent to another node")
	}
	jeton(t, nil, "", "node", "leave", "--url", good.URL+","+down).expect(t, exitUsage, "", "give the address of one node")
}

// A proxy in front of the nodes may allow only the methods that the command has always used.
func TestUserPasswordIsAPut(t *testing.T) {
	a := newAPI(t, map[string]string{"PUT /_security/user/ada/_password": "{}"})
	file := filepath.Join(t.TempDir(), "password")
	if err := os.WriteFile(file, []byte("another-long-password"), 0o600); err != nil {
		t.Fatal(err)
	}
	a.run(t, "user", "password", "ada", "--new-password-file", file).expect(t, exitOK, "ada was updated\n", "")
}
