package httpapi

import (
	"bufio"
	"bytes"
	"encoding/base64"
	"io"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"jeton/security/token"
)

// get asks without a network. Each header is "Name: value".
func get(h http.Handler, uri string, headers ...string) *http.Response {
	request, recorder := httptest.NewRequest(http.MethodGet, uri, nil), httptest.NewRecorder()
	for _, line := range headers {
		name, value, _ := strings.Cut(known(line), ": ")
		request.Header.Add(name, value)
	}
	h.ServeHTTP(recorder, request)
	return recorder.Result()
}

func TestARepeatedRequestIsAnsweredTheSame(t *testing.T) {
	for _, c := range []struct {
		request []string
		kept    bool
	}{
		{[]string{authenticatePath, "Authorization: " + asFleet}, true},
		{[]string{authenticatePath, "Authorization: " + asElastic}, true},
		{[]string{authenticatePath, "Authorization: " + asJoe}, true},
		{[]string{authenticatePath + "?pretty&filter_path=token.*", "Authorization: " + asFleet}, true},
		{[]string{authenticatePath, "Authorization: " + asFleet, "Accept: application/vnd.elasticsearch+json;compatible-with=8"}, true},
		{[]string{authenticatePath, "Authorization: Bearer $access"}, false},
		{[]string{authenticatePath, "Authorization: " + asElastic, "es-security-runas-user: mary"}, false},
		{[]string{authenticatePath, "Authorization: " + asFleet, "X-Opaque-Id: mine"}, false},
		{[]string{authenticatePath + "?hush", "Authorization: " + asFleet}, false},
		{[]string{gatewayPath + "?account=elastic/*", "Authorization: " + asFleet}, true},
		{[]string{gatewayPath + "?role=superuser&users=true", "Authorization: " + asElastic}, true},
		{[]string{gatewayPath + "?role=viewer&users=true", "Authorization: " + asJoe}, false},
		{[]string{gatewayPath + "?account=elastic/kibana", "Authorization: " + asFleet}, false},
		{[]string{"/", "Authorization: " + asFleet}, false},
	} {
		w := newWorld()
		var seen []Observation
		h := New(Config{Security: w.Service, Admin: w.admin, Observe: func(o Observation) {
			o.Took = 0
			seen = append(seen, o)
		}})
		first, second := get(h, c.request[0], c.request[1:]...), get(h, c.request[0], c.request[1:]...)
		accept := ""
		if len(c.request) > 2 {
			accept = strings.TrimPrefix(c.request[2], "Accept: ")
		}
		if kept := w.Recall(c.request[0], accept, known(strings.TrimPrefix(c.request[1], "Authorization: "))) != nil; kept != c.kept {
			t.Errorf("%q: kept %v", c.request, kept)
		}
		if first.Header.Get(requestIDHeader) == second.Header.Get(requestIDHeader) {
			t.Errorf("%q: two requests have one id", c.request)
		}
		first.Header.Del(requestIDHeader)
		second.Header.Del(requestIDHeader)
		if !reflect.DeepEqual(first, second) {
			t.Errorf("%q: first %+v, then %+v", c.request, first, second)
		}
		if !reflect.DeepEqual(seen[0], seen[1]) {
			t.Errorf("%q: observed as %+v, then as %+v", c.request, seen[0], seen[1])
		}
	}
}

func TestAnAppendedResponseIsThatOfAServer(t *testing.T) {
	w := newWorld()
	h := New(Config{Security: w.Service, Admin: w.admin})
	server := httptest.NewServer(h)
	defer server.Close()
	read := func(res *http.Response, err error) []any {
		must(err)
		defer res.Body.Close()
		body, err := io.ReadAll(res.Body)
		must(err)
		_, err = http.ParseTime(res.Header.Get("Date"))
		must(err)
		res.Header.Del("Date")
		return []any{res.Status, res.Header, string(body)}
	}
	for _, uri := range []string{authenticatePath, gatewayPath + "?account=elastic/*"} {
		request, err := http.NewRequest(http.MethodGet, server.URL+uri, nil)
		must(err)
		request.Header = http.Header{"Authorization": {known(asFleet)}, requestIDHeader: {"mine"}}
		want := read(server.Client().Do(request))
		again := httptest.NewRequest(http.MethodGet, uri, nil)
		again.Header = request.Header
		got := read(http.ReadResponse(bufio.NewReader(bytes.NewReader(h.AppendRepeated(nil, again))), nil))
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s:\ngot  %v\nwant %v", uri, got, want)
		}
	}
}

func TestAKeptAnswerIsOnlyForTheSameRequest(t *testing.T) {
	w := newWorld()
	h := New(Config{Security: w.Service, Admin: w.admin})
	get(h, authenticatePath, "Authorization: "+asFleet)
	for _, c := range []struct {
		headers []string
		status  int
	}{
		{[]string{"Authorization: " + asFleet}, http.StatusOK},
		{[]string{"Authorization: " + asFleet, "Authorization: " + asElastic}, http.StatusBadRequest},
		{[]string{"Authorization: " + asFleet, "es-security-runas-user: "}, http.StatusBadRequest},
		{[]string{"Authorization: " + asFleet, "Accept: application/vnd.elasticsearch+json;compatible-with=5"}, http.StatusBadRequest},
		{[]string{"Authorization: Bearer $wrong"}, http.StatusUnauthorized},
		{nil, http.StatusUnauthorized},
	} {
		if a := get(h, authenticatePath, c.headers...); a.StatusCode != c.status {
			t.Errorf("%q: %d, want %d", c.headers, a.StatusCode, c.status)
		}
	}

	const gateway = gatewayPath + "?account=elastic/*"
	get(h, gateway, "Authorization: "+asFleet)
	if a := get(h, gateway, "Authorization: "+asFleet, "X-Forwarded-Uri: /?account=elastic/*"); a.StatusCode != http.StatusForbidden {
		t.Errorf("a requirement that the client has written: %d", a.StatusCode)
	}
}

func TestALargeResponseIsNotKept(t *testing.T) {
	w := newWorld()
	h := New(Config{Security: w.Service, Admin: w.admin})
	for size, want := range map[int]bool{maxKept / 2: true, maxKept: false} {
		body := `{"password":"long enough","roles":[],"metadata":{"note":"` + strings.Repeat("x", size) + `"}}`
		put := httptest.NewRequest(http.MethodPut, "/_security/user/large", strings.NewReader(body))
		put.Header = http.Header{"Authorization": {asElastic}, "Content-Type": {"application/json"}}
		h.ServeHTTP(httptest.NewRecorder(), put)
		asLarge := "Basic " + base64.StdEncoding.EncodeToString([]byte("large:long enough"))
		res := get(h, authenticatePath, "Authorization: "+asLarge)
		if kept := w.Recall(authenticatePath, "", asLarge) != nil; res.StatusCode != http.StatusOK || kept != want {
			t.Errorf("%d bytes of metadata: %s, kept: %t", size, res.Status, kept)
		}
	}
}

func TestAGuessInAFloodPausesBeforeItIsRouted(t *testing.T) {
	w := newWorld()
	h := New(Config{Security: w.Service, Admin: w.admin})
	guess := "Authorization: Bearer " + token.Bearer{Namespace: "elastic", Service: "kibana", Name: "guess", Secret: token.NewSecret()}.Encode()
	synctest.Test(t, func(t *testing.T) {
		for range 200 {
			get(h, authenticatePath, guess)
		}
		began := time.Now()
		if get(h, "/no/such/path", guess); time.Since(began) == 0 {
			t.Error("there was no pause")
		}
	})
}
