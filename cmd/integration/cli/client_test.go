package cli_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"io"
	"log"
	"math/big"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
)

func TestCredentialsComeFromFlagsThenFromTheEnvironment(t *testing.T) {
	a := commandtest.NewStub(t, map[string]string{"GET /_jeton/nodes": "{}"})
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
			if o := commandtest.Jeton(t, test.env, "from-stdin\n", args...); o.Code != exit.OK {
				t.Fatalf("%+v", o)
			}
			if got := a.Header.Get("Authorization"); got != test.want {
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
		"token and user":        {nil, []string{"--token", "t", "--user", "u"}, exit.Usage, "exclude each other"},
		"both in environment":   {[]string{"JETON_TOKEN=t", "JETON_USER=u"}, nil, exit.Usage, "JETON_TOKEN and JETON_USER"},
		"no password":           {nil, []string{"--user", "u"}, exit.Usage, "the password of u is missing"},
		"password in user":      {nil, []string{"--user", "u:p"}, exit.Usage, "must not contain a colon"},
		"password in address":   {nil, []string{"--url", "http://u:p@127.0.0.1"}, exit.Usage, "must not contain a password"},
		"no scheme":             {nil, []string{"--url", "127.0.0.1:9200"}, exit.Usage, "http://host:port"},
		"line break in token":   {[]string{"JETON_TOKEN=a\nb"}, nil, exit.Usage, "one line of base64"},
		"absent file":           {nil, []string{"--token-file", "/no/such/file"}, exit.Failed, "/no/such/file"},
		"empty password":        {nil, []string{"--user", "u", "--password-file", os.DevNull}, exit.Failed, "is empty"},
		"CA that is none":       {nil, []string{"--cacert", os.DevNull}, exit.Failed, "contains no PEM certificate"},
		"nobody listens":        {nil, []string{"--url", "http://127.0.0.1:1"}, exit.Failed, "cannot reach http://127.0.0.1:1: connection refused; start a node with 'jeton start'"},
		"endless file as token": {nil, []string{"--token-file", "/dev/zero"}, exit.Failed, "is larger than"},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			commandtest.Jeton(t, test.env, "", append([]string{"node", "list"}, test.args...)...).Expect(t, test.code, "", test.stderr)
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
		a := commandtest.NewStub(t, map[string]string{"GET /_jeton/nodes": answer})
		a.Run(t, "node", "list").Expect(t, exit.Failed, "", want)
	}
}

func TestMissingCredentialsAreExplained(t *testing.T) {
	a := commandtest.NewStub(t, map[string]string{"GET /_jeton/nodes": `401 {"error":{"reason":"missing authentication credentials"}}`})
	o := commandtest.Jeton(t, nil, "", "node", "list", "--url", a.URL)
	o.Expect(t, exit.Failed, "", "missing authentication credentials (HTTP 401); give --user with --password-file, or --token-file, or set JETON_USER")
	a.Run(t, "node", "list").Expect(t, exit.Failed, "", "(HTTP 401); check the credentials for "+a.URL+": the password in JETON_PASSWORD")
}

func TestCredentialsDoNotFollowARedirect(t *testing.T) {
	elsewhere := commandtest.NewStub(t, map[string]string{"GET /_jeton/nodes": "{}"})
	here := httptest.NewServer(http.RedirectHandler(elsewhere.URL+"/_jeton/nodes", http.StatusTemporaryRedirect))
	defer here.Close()
	o := commandtest.Jeton(t, []string{"JETON_PASSWORD=p"}, "", "node", "list", "--url", here.URL)
	o.Expect(t, exit.Failed, "", "which this command does not follow: give the right address with --url (HTTP 307)")
	if len(elsewhere.Requests) > 0 {
		t.Error("the other server was asked")
	}
}

func TestTheServersCertificateMustBeTrusted(t *testing.T) {
	a := &commandtest.Stub{}
	a.Server = httptest.NewUnstartedServer(a.Handler(map[string]string{"GET /_jeton/nodes": "{}"}))
	a.Config.ErrorLog = log.New(io.Discard, "", 0)
	a.StartTLS()
	defer a.Close()
	a.Run(t, "node", "list").Expect(t, exit.Failed, "", "is signed by an unknown authority: give the cluster's CA, path.data/ca.crt of any node, with --cacert")

	ca := filepath.Join(t.TempDir(), "ca.crt")
	if err := os.WriteFile(ca, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: a.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	if o := a.Run(t, "node", "list", "--cacert", ca); o.Code != exit.OK {
		t.Errorf("%+v", o)
	}
	plain := commandtest.NewStub(t, nil)
	a.Run(t, "node", "list", "--url", strings.Replace(plain.URL, "http:", "https:", 1)).Expect(t, exit.Failed, "", "speaks plain HTTP: use http:// in --url")
}

// `jeton ca rotate` must work after a bootstrap while a clock was two years ahead.
func TestACertificateThatIsNotValidYetIsAcceptedAndAnExpiredOneIsNot(t *testing.T) {
	const year = 365 * 24 * time.Hour
	for from, want := range map[time.Duration]int{2 * year: exit.OK, -2 * year: exit.Failed} {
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
		a := &commandtest.Stub{}
		a.Server = httptest.NewUnstartedServer(a.Handler(map[string]string{"GET /_jeton/nodes": "{}"}))
		a.Config.ErrorLog = log.New(io.Discard, "", 0)
		a.TLS = &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}}
		a.StartTLS()
		defer a.Close()
		ca := filepath.Join(t.TempDir(), "ca.crt")
		testkit.WriteFile(t, ca, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})))
		if o := a.Run(t, "node", "list", "--cacert", ca); o.Code != want {
			t.Errorf("valid from %s on: %+v", template.NotBefore, o)
		}
	}
}

func TestTheNextNodeIsAskedIfOneDoesNotAnswer(t *testing.T) {
	const down = "http://127.0.0.1:1"
	busy := commandtest.NewStub(t, map[string]string{"POST /_jeton/leadership/_transfer": `503 {"error":{"type":"master_not_discovered_exception","reason":"no leader"}}`})
	failing := commandtest.NewStub(t, map[string]string{"POST /_jeton/leadership/_transfer": `500 {"error":"outcome unknown"}`})
	good := commandtest.NewStub(t, map[string]string{"POST /_jeton/leadership/_transfer": "{}"})
	run := func(urls ...string) commandtest.Outcome {
		return commandtest.Jeton(t, []string{"JETON_URL=" + strings.Join(urls, ",")}, "", "node", "transfer-leadership")
	}
	run(down, busy.URL, good.URL).Expect(t, exit.OK, "leadership was transferred\n", "")
	run(down, busy.URL).Expect(t, exit.Failed, "", "no leader (HTTP 503)")
	run(busy.URL, down).Expect(t, exit.Failed, "", "no leader (HTTP 503)")
	run(down, down).Expect(t, exit.Failed, "", "none of the 2 nodes can answer; the last one: cannot reach "+down)
	run(good.URL, "x").Expect(t, exit.Usage, "", "http://host:port")

	before := len(good.Requests)
	run(failing.URL, good.URL).Expect(t, exit.Failed, "", "outcome unknown (HTTP 500)")
	if len(good.Requests) != before {
		t.Error("a change that may have happened was sent to another node")
	}
	commandtest.Jeton(t, nil, "", "node", "leave", "--url", good.URL+","+down).Expect(t, exit.Usage, "", "give the address of one node")
}

// A proxy in front of the nodes may allow only the methods that the command has always used.
func TestUserPasswordIsAPut(t *testing.T) {
	a := commandtest.NewStub(t, map[string]string{"PUT /_security/user/ada/_password": "{}"})
	file := filepath.Join(t.TempDir(), "password")
	if err := os.WriteFile(file, []byte("another-long-password"), 0o600); err != nil {
		t.Fatal(err)
	}
	a.Run(t, "user", "password", "ada", "--new-password-file", file).Expect(t, exit.OK, "ada was updated\n", "")
}
