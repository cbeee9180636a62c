package httpapi

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"jeton/auth"
	"jeton/internal/overload"
	"jeton/internal/system/sockets"
)

func askHandler(h http.Handler, method, uri, body string) *httptest.ResponseRecorder {
	return askHandlerAs(h, asElastic, method, uri, body)
}

func askHandlerAs(h http.Handler, authorization, method, uri, body string) *httptest.ResponseRecorder {
	request := httptest.NewRequest(method, uri, strings.NewReader(body))
	request.Header.Set("Authorization", authorization)
	request.Header.Set("Content-Type", jsonType)
	recorder := httptest.NewRecorder()
	h.ServeHTTP(recorder, request)
	return recorder
}

// ask sends one request as elastic, without a network: "METHOD URI BODY".
func (w *world) ask(request string) *httptest.ResponseRecorder {
	method, rest, _ := strings.Cut(request, " ")
	uri, body, _ := strings.Cut(rest, " ")
	return askHandler(New(w.with(Config{})), method, uri, body)
}

func TestRecordsAreStoredAsSent(t *testing.T) {
	const (
		token    = "/_security/service/apps/paused/credential/token/new"
		unrolled = `,"full_name":null,"email":null,"metadata":{},"enabled":true}}`
	)
	for _, c := range []struct{ send, read, want string }{
		{
			`PUT /_security/user/a%2Fb%20c {"password":"s3krit-password","roles":["r1","r2"],"full_name":"A B","email":"a@b","metadata" : {"n":1.50, "deep":{"a":[1]}},"enabled":false}`,
			"GET /_security/user/a%2Fb%20c",
			`{"a/b c":{"username":"a/b c","roles":["r1","r2"],"full_name":"A B","email":"a@b","metadata":{"n":1.50,"deep":{"a":[1]}},"enabled":false}}`,
		},
		{
			`PUT /_security/user/new {"password_hash":"$2a$10$uuCzGHRrEz/QMB/.bmL8qOKXHhPNt57dYBbWCH/Hbb3SjUyZ.Hf1i","roles":[],"full_name":null,"email":null}`,
			"GET /_security/user/new", `{"new":{"username":"new","roles":[]` + unrolled,
		},
		{`PUT /_security/user/mary {"roles":"r1,r2"}`, "GET /_security/user/mary", `{"mary":{"username":"mary","roles":["r1","r2"]` + unrolled},
		{`PUT /_security/user/mary {"roles":["r1,r2"]}`, "GET /_security/user/mary", `{"mary":{"username":"mary","roles":["r1,r2"]` + unrolled},
		{`PUT /_security/user/mary {"roles":""}`, "GET /_security/user/mary", `{"mary":{"username":"mary","roles":[]` + unrolled},
		{
			`PUT /_security/role/reader {"cluster":"monitor","run_as":["joe"],"description":"reads"}`, "GET /_security/role/reader",
			`{"reader":{"cluster":["monitor"],"indices":[],"applications":[],"run_as":["joe"],"metadata":{},"transient_metadata":{"enabled":true},"description":"reads"}}`,
		},
		{
			`PUT /_security/privilege {"zoo":{"p2":{"actions":["b:*","a:*"],"metadata":{"n":1.5}}}}`, "GET /_security/privilege/zoo",
			`{"zoo":{"p2":{"application":"zoo","name":"p2","actions":["b:*","a:*"],"metadata":{"n":1.5}}}}`,
		},
		{
			`PUT /_security/service/apps/new {"roles":["a","b"],"enabled":false}`, "GET /_security/service/apps/new?type=user_managed",
			`{"apps/new":{"type":"user_managed","roles":["a","b"],"enabled":false,"created_by":{"username":"elastic","realm":"reserved","realm_type":"reserved"},"created_at":1767222000000}}`,
		},
		{
			`PUT /_security/service/apps/new {"roles":"a,b"}`, "GET /_security/service/apps/new?type=user_managed",
			`{"apps/new":{"type":"user_managed","roles":["a,b"],"enabled":true,"created_by":{"username":"elastic","realm":"reserved","realm_type":"reserved"},"created_at":1767222000000}}`,
		},
		{
			"POST " + token + ` {"expiration":"36h","metadata": {"a" : [1.50]} }`, "GET /_security/service/apps/paused/credential?detail&filter_path=**.expiration,**.metadata",
			`{"tokens":{"new":{"expiration":1767351600000,"metadata":{"a":[1.50]}}}}`,
		},
	} {
		w := newWorld()
		if a := w.ask(c.send); a.Code != http.StatusOK {
			t.Errorf("%s: %d %s", c.send, a.Code, a.Body)
		}
		if got := w.ask(c.read).Body.String(); got != c.want {
			t.Errorf("%s:\n%s, want\n%s", c.send, got, c.want)
		}
	}
}

func TestTheNestingOfABodyIsLimited(t *testing.T) {
	for depth, want := range map[int]int{maxDepth - 1: http.StatusOK, maxDepth: http.StatusBadRequest} {
		nested := strings.Repeat(`[`, depth-1) + `"[{\"[["` + strings.Repeat(`]`, depth-1)
		a := newWorld().ask(`PUT /_security/user/mary {"roles":[],"metadata":{"a":` + nested + `}}`)
		if a.Code != want {
			t.Errorf("%d levels: %d %s", depth+1, a.Code, a.Body)
		}
	}
}

func TestABodyMustBeUTF8(t *testing.T) {
	a := newWorld().ask("PUT /_security/user/mary {\"metadata\":{\"a\":\"\xff\"}}")
	if a.Code != http.StatusBadRequest || !strings.Contains(a.Body.String(), "UTF-8") {
		t.Errorf("%d %s", a.Code, a.Body)
	}
}

func TestAPasswordIsInNoLogAndNoResponse(t *testing.T) {
	var j journal
	address := serve(t, Config{Logger: j.logger()})
	for _, body := range []string{
		`{"password":"hush1","roles":["bug"]}`, `{"password":"hush1"`, `{"password":["hush1"]}`, `{"password_hash":"hush1","hush1":1}`, `{"password":hush1}`,
	} {
		for _, uri := range []string{"/_security/user/mary", "/_security/user/bug", "/_security/user/_password", "/_security/user/joe/_password"} {
			a := exchange(t, address, "POST "+uri+"\nContent-Type: application/json\n\n"+body)
			if strings.Contains(strings.ReplaceAll(a.body, "unexpected field [hush1]", ""), "hush") {
				t.Errorf("%s: %s", body, a.body)
			}
		}
	}
	if strings.Contains(j.String(), "hush") {
		t.Error(j.String())
	}
}

func TestListsOfNames(t *testing.T) {
	for list, want := range map[string]string{"": "", ",": "", "a": "a", "a,b": "a b", "b,,a,b,": "b a", "*": "*"} {
		if got := strings.Join(namesOf(list), " "); got != want {
			t.Errorf("%q: %q", list, got)
		}
	}
	for list, all := range map[string]bool{"": true, "*": true, "_all": true, "a": false, "*,a": false} {
		if got := namesOrAll(list) == nil; got != all {
			t.Errorf("%q: %v", list, got)
		}
	}
}

// Every body of every route is either understood or refused with a reason, and
// the answer can be read.
func FuzzBodiesOfRoutes(f *testing.F) {
	for _, body := range []string{
		`{}`, `[]`, `{"a":`, `null`, `"s"`, "{\"username\":\"\xff\"}", `{"a":1,"a":2}`,
		`{"password":"s3krit-password2","roles":["a"],"full_name":null,"metadata":{"k":[{"a":1}]},"enabled":true,"username":"x"}`,
		`{"roles":{"new":{"cluster":["all"]},"x":{}}}`, `{"names":["old","lost","x"]}`,
		`{"cluster":["all"],"indices":[{"names":"*","privileges":["read"],"query":"{}"}],"description":"d"}`,
		`{"cluster":["all"],"index":[{"names":"a*","privileges":"read"}],"application":[{"application":"app","privileges":["a"],"resources":["r"]}]}`,
		`{"x":{"p":{"application":"x","name":"p","actions":["a:b"],"metadata":{"a":null}}}}`,
		`{"query":{"bool":{"must":[{"term":{"username":"a"}}]}},"sort":[{"username":"asc"}],"from":0,"size":1,"search_after":["a"]}`,
		`{"grant_type":"password","username":"u","password":"p","refresh_token":"r","scope":"s"}`,
		`{"token":"t","refresh_token":"r","username":"u","realm_name":"r"}`,
		`{"roles":["r"],"enabled":false}`, `{"expiration":"1d","metadata":{"a":1}}`, `{"grace_period":"1h"}`, `{"ttl":"1h"}`, `{"node":"n"}`,
		`{"persistent":{"auth":{"lease":"2s","available.max_age":null}},"transient":{"a*":null}}`, `{"persistent":{"auth.lease":["a"],"auth":1e9}}`,
	} {
		f.Add(body)
	}
	w := newWorld()
	handler := New(w.with(Config{}))
	f.Fuzz(func(t *testing.T, body string) {
		for method, rt := range eachRoute {
			if rt.body == noBody || rt.path == backupPath { // a backup is not JSON
				continue
			}
			uri := strings.NewReplacer(":username", "x", ":application", "x", ":namespace", "x", ":service", "x", ":name", "x").Replace(rt.path)
			checkAnswer(t, method+" "+rt.path, askHandler(handler, method, uri, body))
		}
	})
}

func checkAnswer(t *testing.T, request string, a *httptest.ResponseRecorder) {
	t.Helper()
	var answered struct {
		Error  json.RawMessage `json:"error"`
		Status int             `json:"status"`
	}
	err := json.Unmarshal(a.Body.Bytes(), &answered)
	switch {
	case a.Code >= http.StatusInternalServerError:
		t.Errorf("%s: %d %s", request, a.Code, a.Body)
	case err != nil:
		t.Errorf("%s: %v: %s", request, err, a.Body)
	case a.Code >= http.StatusBadRequest && answered.Error != nil && answered.Status != a.Code && !strings.Contains(a.Body.String(), `"error_description"`):
		t.Errorf("%s: %d %s", request, a.Code, a.Body)
	}
}

// Windows tools write a byte order mark before a text. Within a value, it is part of the value.
func TestAByteOrderMarkBeforeABodyIsSkipped(t *testing.T) {
	const mark = "\uFEFF"
	w := newWorld()
	if a := w.ask("PUT /_security/user/mary " + mark + `{"password":"` + mark + `secret\r\n","roles":[]}`); a.Code != http.StatusOK {
		t.Errorf("%d %s", a.Code, a.Body)
	}
	credentials := base64.StdEncoding.EncodeToString([]byte("mary:" + mark + "secret\r\n"))
	if _, err := w.Core.Service.Authenticate(t.Context(), "Basic "+credentials, ""); err != nil {
		t.Error(err)
	}
	if a := w.ask("POST /_jeton/nodes/_local/_leave " + mark); a.Code != http.StatusOK {
		t.Errorf("a byte order mark alone counts as a body: %d %s", a.Code, a.Body)
	}
	if a := w.ask("POST /_jeton/backup/_restore " + mark + unlocked + w.backup()); a.Code != http.StatusOK {
		t.Errorf("%d %s", a.Code, a.Body)
	}
}

func TestAQueryMayBeSentInTheURL(t *testing.T) {
	w := newWorld()
	const source = "source=%7B%22cluster%22%3A%5B%22all%22%5D%7D"
	for _, path := range []string{"/_security/user/_has_privileges", "/_security/user/joe/_has_privileges", "/_security/_query/user", "/_security/_query/role", "/_security/_query/service"} {
		for _, method := range []string{"GET", "POST"} {
			want := w.ask(method + " " + path + ` {"cluster":["all"]}`)
			for _, kind := range []string{"application/json", "application/vnd.elasticsearch%2Bjson%3B%20compatible-with%3D8"} {
				if a := w.ask(method + " " + path + "?" + source + "&source_content_type=" + kind); a.Code != want.Code || a.Body.String() != want.Body.String() {
					t.Errorf("%s %s: %d %s, want %d %s", method, path, a.Code, a.Body, want.Code, want.Body)
				}
			}
		}
		for query, reason := range map[string]string{
			source: "source and source_content_type parameters are required",
			source + "&source_content_type=text/plain": "Unknown value for source_content_type [text/plain]",
		} {
			if a := w.ask("GET " + path + "?" + query); a.Code != http.StatusBadRequest || !strings.Contains(a.Body.String(), reason) {
				t.Errorf("%s %s: %d %s", path, query, a.Code, a.Body)
			}
		}
	}
}

// Proxies log URLs.
func TestABodyThatMayHoldASecretIsNeverTakenFromTheURL(t *testing.T) {
	w := newWorld()
	handler := New(w.with(Config{}))
	for method, rt := range eachRoute {
		if rt.body == noBody || strings.Contains(rt.path, "_has_privileges") || strings.HasPrefix(rt.path, queryPath) {
			continue
		}
		path, authorization := permittedCall(rt)
		a := askHandlerAs(handler, authorization, method, path+"?source=%7B%22password%22%3A%22hush%22%7D&source_content_type=application/json", "")
		want := "unrecognized parameters: [source]"
		if rt.body == formBody { // OAuth 2.0 ignores unknown parameters
			want = "is missing"
		}
		if a.Code != http.StatusBadRequest || !strings.Contains(a.Body.String(), want) || strings.Contains(a.Body.String(), "hush") {
			t.Errorf("%s %s: %d %s", method, rt.path, a.Code, a.Body)
		}
	}
}

// slowWorld returns a world whose node has to ask the leader about large requests. The leader
// answers when answer is closed.
func slowWorld() (w *world, asked, answer chan struct{}) {
	w = newWorld(func(c *auth.Config) { c.AuthTimeout = time.Minute })
	asked, answer = make(chan struct{}, 2), make(chan struct{})
	w.log.onRound = func(ctx context.Context) {
		asked <- struct{}{}
		select {
		case <-answer:
		case <-ctx.Done():
		}
	}
	return w, asked, answer
}

// askPrivileges asks for the privileges of a caller who has few.
func askPrivileges(h http.Handler, query, body string) int {
	return askPrivilegesAs(h, known(asFleet), query, body)
}

func askPrivilegesAs(h http.Handler, as, query, body string) int {
	request := httptest.NewRequest(http.MethodPost, usersPath+"/_has_privileges"+query, strings.NewReader(body))
	request.Header.Set("Authorization", as)
	request.Header.Set("Content-Type", jsonType)
	recorder := httptest.NewRecorder()
	h.ServeHTTP(recorder, request)
	return recorder.Code
}

func largeRequest() string {
	const entry = `{"names":["a"],"privileges":["read"]}`
	return `{"index":[` + entry + strings.Repeat(","+entry, smallBody/len(entry)) + `]}`
}

func TestLargeRequestsWaitOnlyForEachOther(t *testing.T) {
	w, asked, answer := slowWorld()
	s := newServer(w.with(Config{}))
	s.turns = overload.NewTurns(1)
	h := s.handler()
	first := make(chan int)
	go func() { first <- askPrivileges(h, "", largeRequest()) }()
	<-asked
	if status := askPrivileges(h, "?timeout=100ms", largeRequest()); status != http.StatusServiceUnavailable {
		t.Errorf("a large request beside another: %d", status)
	}
	list := `["a"` + strings.Repeat(`,"a"`, 99) + `]`
	many := `{"index":[{"names":` + list + `,"privileges":` + strings.ReplaceAll(list, "a", "read") + `}]}`
	if status := askPrivileges(h, "?timeout=100ms", many); status != http.StatusServiceUnavailable {
		t.Errorf("a few bytes that ask for 10,000 answers: %d", status)
	}
	if status := askPrivileges(h, "", `{"cluster":["monitor"]}`); status != http.StatusOK {
		t.Errorf("a small request: %d", status)
	}
	close(answer)
	if status := <-first; status != http.StatusOK {
		t.Errorf("the first request: %d", status)
	}
	if status := askPrivileges(h, "", largeRequest()); status != http.StatusOK {
		t.Errorf("a large request afterwards: %d", status)
	}
}

func TestTheNumberOfLargeBodiesIsLimited(t *testing.T) {
	w, asked, answer := slowWorld()
	s := newServer(w.with(Config{}))
	s.largeBodies = sockets.NewLimiter(2) // one for each of two callers
	s.turns = overload.NewTurns(2)
	h := s.handler()
	first := make(chan int)
	go func() { first <- askPrivileges(h, "", largeRequest()) }()
	<-asked
	if status := askPrivileges(h, "?timeout=100ms", largeRequest()); status != http.StatusServiceUnavailable {
		t.Errorf("another large body: %d", status)
	}
	if status := askPrivilegesAs(h, asElastic, "", largeRequest()); status != http.StatusOK {
		t.Errorf("a large body of another caller behind the same gateway: %d", status)
	}
	close(answer)
	if status := <-first; status != http.StatusOK {
		t.Errorf("the first large body: %d", status)
	}
}
