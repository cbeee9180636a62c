package httpapi

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"time"

	"jeton/auth"
	"jeton/internal/system/sockets"
	"jeton/model/account"
	"jeton/ops"
	"jeton/store/oauth"
	"jeton/store/query"
	"jeton/store/tokens"
)

const createToken = "POST /_security/service/elastic/fleet-server/credential/token HTTP/1.1\r\nHost: jeton\r\nConnection: close\r\nAuthorization: " + asElastic + "\r\n"

// eachRoute yields every route by each of its methods.
func eachRoute(yield func(string, route) bool) {
	for _, rt := range allRoutes() {
		for method := range strings.FieldsSeq(rt.methods) {
			if !yield(method, rt) {
				return
			}
		}
	}
}

// permittedCall returns a path of the route, and the Authorization of a caller who may use it.
func permittedCall(rt route) (path, authorization string) {
	if rt.guard {
		return strings.Replace(rt.path, ":namespace/:name", "apps/worker", 1), known("Bearer $worker")
	}
	return rt.path, asElastic
}

func TestAnEmptyChunkedBodyIsNoBody(t *testing.T) {
	a := send(t, serve(t, Config{}), "POST", createToken+"Transfer-Encoding: chunked\r\n\r\n0\r\n\r\n")
	if a.status != http.StatusOK {
		t.Fatalf("%d %s", a.status, a.body)
	}
}

func TestAChunkedBodyIsRefusedWhereNoneIsAllowed(t *testing.T) {
	const leave = "POST /_jeton/nodes/_local/_leave HTTP/1.1\r\nHost: jeton\r\nConnection: close\r\nAuthorization: " + asElastic + "\r\n"
	a := send(t, serve(t, Config{}), "POST",
		leave+"Content-Type: application/json\r\nTransfer-Encoding: chunked\r\n\r\n2\r\n{}\r\n0\r\n\r\n")
	if a.status != http.StatusBadRequest || !strings.Contains(a.body, "does not support having a body") {
		t.Fatalf("%d %s", a.status, a.body)
	}
}

func TestABodyLongerThanTheLimitIs413(t *testing.T) {
	address := serve(t, Config{MaxContentLength: 16})
	const want = `{"error":{"root_cause":[{"type":"content_too_long_exception","reason":"the request's body is longer than the [16] bytes that http.max_content_length allows"}],` +
		`"type":"content_too_long_exception","reason":"the request's body is longer than the [16] bytes that http.max_content_length allows"},"status":413}`
	seventeen := strings.Repeat(" ", 17)
	for name, body := range map[string]string{
		"by its length": "Content-Length: 17\r\n\r\n" + seventeen,
		"by its chunks": "Transfer-Encoding: chunked\r\n\r\n11\r\n" + seventeen + "\r\n0\r\n\r\n",
		"as it says":    "Content-Length: 9000000000000000000\r\n\r\n",
	} {
		t.Run(name, func(t *testing.T) {
			a := send(t, address, "POST", createToken+"Content-Type: application/json\r\n"+body)
			if a.status != http.StatusRequestEntityTooLarge || a.body != want {
				t.Fatalf("%d %s", a.status, a.body)
			}
		})
	}
}

func TestALargeBodyThatDoesNotArriveGivesItsPlaceToAnother(t *testing.T) {
	w := newWorld()
	s := newServer(w.with(Config{RequestTimeout: 10 * time.Second}))
	s.largeBodies = sockets.NewLimiter(1)
	server := httptest.NewServer(s.handler())
	defer server.Close()
	address := server.Listener.Addr().String()
	length := "Content-Type: application/json\r\nContent-Length: " + strconv.Itoa(2*smallBody) + "\r\n\r\n"
	slow := make(chan answered)
	go func() { slow <- send(t, address, "POST", createToken+length+strings.Repeat(" ", smallBody)) }()
	for taken := 0; taken == 0; taken, _ = s.largeBodies.Stats() {
		time.Sleep(time.Millisecond)
	}
	if a := send(t, address, "POST", createToken+length+"{}"+strings.Repeat(" ", 2*smallBody-2)); a.status != http.StatusOK {
		t.Errorf("another large body: %d %s", a.status, a.body)
	}
	if a := <-slow; a.status != http.StatusServiceUnavailable || !strings.Contains(a.body, "es_rejected_execution_exception") {
		t.Errorf("the body that does not arrive: %d %s", a.status, a.body)
	}
}

func TestABodyThatDoesNotArriveIs408(t *testing.T) {
	address := serve(t, Config{RequestTimeout: MinTimeout})
	a := send(t, address, "POST", createToken+"Content-Type: application/json\r\nContent-Length: 2\r\n\r\n{")
	if a.status != http.StatusRequestTimeout {
		t.Fatalf("%d %s", a.status, a.body)
	}
}

func TestABodyThatEndsEarlyIs400(t *testing.T) {
	address := serve(t, Config{})
	a := send(t, address, "POST", createToken+"Content-Type: application/json\r\nTransfer-Encoding: chunked\r\n\r\nnot a chunk\r\n")
	if a.status != http.StatusBadRequest || a.body != `{"error":"the request's body could not be read to its end","status":400}` {
		t.Fatalf("%d %s", a.status, a.body)
	}
}

func TestARequestLineThatIsTooLongIs400(t *testing.T) {
	a := exchange(t, serve(t, Config{}), "GET /?filter_path="+strings.Repeat("a", maxURI))
	if a.status != http.StatusBadRequest || !strings.Contains(a.body, `"reason":"An HTTP line is larger than 4096 bytes."`) {
		t.Fatalf("%d %s", a.status, a.body)
	}
}

func TestAConnectionSurvivesAPanic(t *testing.T) {
	conn, err := net.Dial("tcp", serve(t, Config{}))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if err := conn.SetDeadline(time.Now().Add(20 * time.Second)); err != nil {
		t.Fatal(err)
	}
	r := bufio.NewReader(conn)
	for name, status := range map[string]int{"panic": http.StatusInternalServerError, "calm": http.StatusOK} {
		request := strings.Replace(createToken, "Connection: close\r\n", "X-Request-Id: "+name+"\r\n", 1)
		if _, err := io.WriteString(conn, request+"\r\n"); err != nil {
			t.Fatal(err)
		}
		if a := receive(t, r, "POST"); a.status != status {
			t.Fatalf("%s: %d %s", name, a.status, a.body)
		}
	}
}

func TestHeadersAreSpelledAsInElasticsearch(t *testing.T) {
	conn, err := net.Dial("tcp", serve(t, Config{}))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if _, err := io.WriteString(conn, "GET / HTTP/1.1\r\nHost: jeton\r\nConnection: close\r\n\r\n"); err != nil {
		t.Fatal(err)
	}
	raw, err := io.ReadAll(conn)
	if err != nil {
		t.Fatal(err)
	}
	for _, line := range []string{"\r\nX-elastic-product: Elasticsearch\r\n", "\r\nWWW-Authenticate: ApiKey\r\n"} {
		if !strings.Contains(string(raw), line) {
			t.Errorf("no line %q in\n%s", line, raw)
		}
	}
}

func TestPrettyEndsWithANewlineAndPlainDoesNot(t *testing.T) {
	address := serve(t, Config{})
	for uri, want := range map[string]string{
		"/?filter_path=name":        `{"name":"node0"}`,
		"/?filter_path=name&pretty": "{\n  \"name\" : \"node0\"\n}\n",
	} {
		if a := exchange(t, address, "GET "+uri); a.body != want {
			t.Errorf("%s: %q", uri, a.body)
		}
	}
}

func TestEveryClosedRouteIs401WithoutCredentials(t *testing.T) {
	address := serve(t, Config{})
	for method, rt := range eachRoute {
		if rt.open {
			continue
		}
		a := exchange(t, address, method+" "+rt.path+"\nAuthorization: none")
		if a.status != http.StatusUnauthorized {
			t.Errorf("%s %s: %d", method, rt.path, a.status)
		}
	}
}

// A browser adds the password that was entered for this node to requests from any page.
func TestAPageOfAnotherOriginChangesNothing(t *testing.T) {
	address := serve(t, Config{})
	for method, rt := range eachRoute {
		for _, header := range []string{"Sec-Fetch-Site: cross-site", "Sec-Fetch-Site: same-site", "Origin: https://example.com"} {
			a := exchange(t, address, method+" "+rt.path+"\n"+header)
			safe := method == http.MethodGet || method == http.MethodHead
			if (a.status == http.StatusForbidden) == safe {
				t.Errorf("%s %s with %s: %d %s", method, rt.path, header, a.status, a.body)
			}
		}
	}
	const enable = "PUT /_security/user/joe/_enable"
	for _, header := range []string{"Sec-Fetch-Site: same-origin\nOrigin: https://proxy", "Sec-Fetch-Site: none", "Origin: http://jeton"} {
		if a := exchange(t, address, enable+"\n"+header); a.status != http.StatusOK {
			t.Errorf("%s with %s: %d %s", enable, header, a.status, a.body)
		}
	}
}

func TestEveryRouteRefusesUnknownParametersAndUnwantedBodies(t *testing.T) {
	address := serve(t, Config{})
	for method, rt := range eachRoute {
		path, authorization := permittedCall(rt)
		if a := exchange(t, address, method+" "+path+"?nonsense\nAuthorization: "+authorization); a.status != http.StatusBadRequest {
			t.Errorf("%s %s with an unknown parameter: %d", method, rt.path, a.status)
		}
		if rt.body != noBody {
			continue
		}
		a := exchange(t, address, method+" "+rt.path+"\nContent-Type: application/json\n\n{}")
		if a.status != http.StatusBadRequest {
			t.Errorf("%s %s with a body: %d", method, rt.path, a.status)
		}
	}
}

// These bodies are invalid, so reading them would result in a 400.
func TestNoBodyIsReadForACallerWithoutThePrivilege(t *testing.T) {
	address := serve(t, Config{})
	for method, rt := range eachRoute {
		want := http.StatusForbidden
		switch {
		case rt.body == noBody:
			continue
		case rt.path == tokenServicePath && method == http.MethodPost, rt.path == oldTokenPath && method == http.MethodPost:
			want = http.StatusBadRequest // the body decides which action it is
		case account.GrantedToSelf(rt.action) && !strings.Contains(rt.path, ":username"), rt.path == renewalPath, rt.path == "/_jeton/addresses":
			want = http.StatusBadRequest // everybody has the privilege
		case rt.open:
			want = http.StatusBadRequest // it needs no credentials
		case rt.body == formBody:
			want = http.StatusBadRequest // it may have the caller's credentials
		}
		a := exchange(t, address, method+" "+rt.path+"\nAuthorization: "+asJoe+"\nContent-Type: application/json\n\n{\"a")
		if a.status != want {
			t.Errorf("%s %s: %d, want %d", method, rt.path, a.status, want)
		}
	}
}

func TestEveryRouteThatChangesSomethingSaysHowToFindOutTheOutcome(t *testing.T) {
	for method, rt := range eachRoute {
		reads := method == http.MethodGet || method == http.MethodHead || rt.reads
		if !reads && rt.findOut == "" {
			t.Errorf("%s %s", method, rt.path)
		}
	}
}

func TestEveryErrorOfTheDomainHasARow(t *testing.T) {
	for _, err := range everyRefusal() {
		f, known := describe(&request{}, fmt.Errorf("wrapped: %w", err))
		if !known || f.status < 400 || f.kind == "" && f.whole == nil || f.reason == "" {
			t.Errorf("%v: %+v", err, f)
		}
	}
}

// everyRefusal returns an error of each kind that the table must know.
func everyRefusal() []error {
	all := []error{
		&auth.AuthenticationError{Kind: auth.MissingCredentials}, &auth.AuthenticationError{Kind: auth.TokenExpired},
		&auth.AuthenticationError{Kind: auth.NotTried, Cause: &auth.TLSRequiredError{Feature: "x"}},
		&auth.TLSRequiredError{Feature: "x"}, &tokens.TokenUnknownError{Principal: "apps/worker", Name: "token1"},
		&oauth.GrantError{Code: "invalid_grant", Description: "why"}, oauth.ErrTokensDisabled, oauth.ErrNothingToInvalidate,
		&auth.PermissionError{}, &auth.TokenNameError{}, &auth.EmptyPathError{}, &auth.UnknownAccountError{},
		&tokens.TokenExistsError{},
		&auth.ArgumentError{Reason: "why"}, &auth.ValidationError{Reasons: []string{"why"}}, auth.ErrTooLarge,
		&account.DescriptorError{Reason: "why"}, &account.DescriptorError{Reason: "why", Validation: true},
		&query.Error{Reason: "why"}, &query.Error{Reason: "[1:1] why", Syntax: true},
		&ops.NodeError{Kind: ops.NodeUnknown, Reason: "why"}, &ops.NodeError{Kind: ops.NodeConflict, Reason: "why"},
		&ops.NodeError{Kind: ops.NodeInvalid, Reason: "why"}, &ops.NodeError{Kind: ops.NodeDenied, Reason: "why"},
	}
	for name, err := range failures {
		if name != "bug" && name != "abort" {
			all = append(all, err)
		}
	}
	return all
}

func TestReadyzSaysWhyANodeIsNotReady(t *testing.T) {
	for id, c := range map[string]struct{ want, inDetail string }{
		"no-leader": {auth.ErrNoLeader.Error(), whyNoLeader(ops.VoterStatus{Voters: 3, Unreachable: []string{"node1", "node2"}})},
		"bug":       {internalError().reason, internalError().reason},
	} {
		w := newWorld()
		w.silent = []string{"id1", "id2", "id3"}
		address := serve(t, w.with(Config{}))
		a := exchange(t, address, "GET /readyz\nAuthorization: none\nX-Request-Id: "+id)
		if a.status != http.StatusServiceUnavailable || a.body != "not ready: "+c.want+"\n" {
			t.Errorf("%d %q", a.status, a.body)
		}
		a = exchange(t, address, "GET /readyz?verbose\nAuthorization: none\nX-Request-Id: "+id)
		if want := "[+]http ok\n[-]cluster failed: " + c.inDetail + "\n[+]lease ok: 4.6s left\n[+]failure_tolerance ok: 1\nreadyz check failed\n"; a.body != want {
			t.Errorf("%q", a.body)
		}
	}
}

func TestAStoppingNodeIsNotReady(t *testing.T) {
	address := serve(t, Config{Stopping: func() bool { return true }})
	a := exchange(t, address, "GET /readyz\nAuthorization: none")
	if a.status != http.StatusServiceUnavailable || a.body != "not ready: this node is stopping\n" {
		t.Errorf("%d %q", a.status, a.body)
	}
	if a = exchange(t, address, "GET /livez\nAuthorization: none"); a.status != http.StatusOK {
		t.Errorf("it must still be live: %d %q", a.status, a.body)
	}
}

func TestAHandlerMayAbortTheConnection(t *testing.T) {
	defer func() {
		if v := recover(); v != http.ErrAbortHandler {
			t.Fatalf("recovered %v", v)
		}
	}()
	request := httptest.NewRequest("GET", "/readyz", nil)
	request.Header.Set("X-Request-Id", "abort")
	w := newWorld()
	New(w.with(Config{})).ServeHTTP(httptest.NewRecorder(), request)
}
