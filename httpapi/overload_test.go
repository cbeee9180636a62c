package httpapi

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"jeton/internal/overload"
	"jeton/protect/lending"
)

const (
	workerService = "/_jeton/service/apps/worker"
	workerLease   = workerService + "/_lease"
	asWorker      = "Authorization: Bearer $worker"
)

// lateNode serves the service apps/worker. Its rounds take a minute once a test calls fallBehind, so it then sheds
// whatever exceeds one round.
type lateNode struct {
	t      *testing.T
	h      http.Handler
	gate   *overload.Gate
	behind chan struct{}
}

func withLateNode(t *testing.T, test func(*lateNode)) {
	t.Helper()
	begun() // outside of the bubble, because other tests share it
	synctest.Test(t, func(t *testing.T) {
		w, n := newWorld(), &lateNode{t: t, gate: overload.New(), behind: make(chan struct{})}
		n.h = New(w.with(Config{Gate: n.gate}))
		go n.gate.Run(t.Context(), func() {
			select {
			case <-n.behind:
				time.Sleep(time.Minute)
			default:
			}
		})
		n.send(t.Context(), http.MethodPut, workerService, `{"url":"https://worker.example"}`, "Authorization: "+asElastic)
		test(n)
		t.Cleanup(func() { time.Sleep(time.Hour) }) // the last round and the sessions end
	})
}

func (n *lateNode) fallBehind() {
	close(n.behind)
	time.Sleep(time.Second)
}

func (n *lateNode) send(ctx context.Context, method, uri, body string, headers ...string) *http.Response {
	request, recorder := httptest.NewRequestWithContext(ctx, method, uri, strings.NewReader(body)), httptest.NewRecorder()
	request.Header.Set("Content-Type", "application/json")
	for _, line := range headers {
		name, value, _ := strings.Cut(known(line), ": ")
		request.Header.Add(name, value)
	}
	n.h.ServeHTTP(recorder, request)
	return recorder.Result()
}

// classOf finds out a request's class by letting its client go, which the node counts as shed.
func (n *lateNode) classOf(method, uri string, headers ...string) overload.Class {
	ctx, disconnect := context.WithCancel(n.t.Context())
	disconnect()
	before := n.gate.Shed()
	response := n.send(ctx, method, uri, "", headers...)
	if h := response.Header; response.StatusCode != http.StatusServiceUnavailable || h.Get(overloadedHeader) != "true" || h.Get("Retry-After") != "1" || h.Get("Connection") != "" {
		n.t.Errorf("%s %s was shed with %s and %v", method, uri, response.Status, h)
	}
	for class, count := range n.gate.Shed() {
		if count > before[class] {
			return overload.Class(class)
		}
	}
	return overload.Other
}

func TestOnlyASessionOrAValidCredentialMakesARequestUrgent(t *testing.T) {
	withLateNode(t, func(n *lateNode) {
		var opened lending.Response
		must(json.NewDecoder(n.send(n.t.Context(), http.MethodPost, workerLease, `{"floor":0}`, asWorker).Body).Decode(&opened))
		n.fallBehind()
		if got := n.classOf(http.MethodPost, workerLease, sessionHeader+": "+opened.Session); got != overload.Urgent {
			t.Errorf("a renewal that states its session is in the class %v", got)
		}
		n.send(n.t.Context(), http.MethodGet, "/_security/_authenticate", "", "Authorization: "+asElastic)
		n.send(n.t.Context(), http.MethodGet, "/_security/_authenticate", "", "Authorization: Bearer $wrong")
		for _, c := range []struct {
			method, uri, header string
			want                overload.Class
		}{
			{http.MethodPost, workerLease, asWorker, overload.Urgent},
			{http.MethodPost, workerLease, "Authorization: Bearer $wrong", overload.Other},
			{http.MethodPost, workerLease, sessionHeader + ": guessed", overload.Other},
			{http.MethodDelete, "/_security/user/mary", "Authorization: " + asElastic, overload.Urgent},
			{http.MethodPut, "/_security/user/mary/_disable", "Authorization: " + asElastic, overload.Urgent},
			{http.MethodDelete, "/_security/user/mary", "Authorization: Bearer $wrong", overload.Other},
			{http.MethodGet, "/_security/user/mary", "Authorization: " + asElastic, overload.Other},
			{http.MethodGet, gatewayPath, asWorker, overload.Check},
			{http.MethodHead, "/readyz", asWorker, overload.Probe},
			{http.MethodGet, "/_jeton/login/info", asWorker, overload.Probe},
			{http.MethodGet, "/no/such/path", asWorker, overload.Other},
		} {
			if got := n.classOf(c.method, c.uri, c.header); got != c.want {
				t.Errorf("%s %s with %s is in the class %v, want %v", c.method, c.uri, c.header, got, c.want)
			}
		}
	})
}

func TestALateNodeSaysSoAndStaysReady(t *testing.T) {
	withLateNode(t, func(n *lateNode) {
		saysLate := func(want bool) {
			for _, response := range []*http.Response{
				n.send(n.t.Context(), http.MethodHead, "/readyz", ""),
				n.send(n.t.Context(), http.MethodGet, gatewayPath+"?account=apps/worker", "", asWorker),
				n.send(n.t.Context(), http.MethodPost, workerService+"/_recheck", `{"floor":0}`, asWorker),
				n.send(n.t.Context(), http.MethodPost, workerLease, `{"session":"earlier","floor":0}`, asWorker),
			} {
				if late := response.Header.Get(lateHeader); response.StatusCode != http.StatusOK || (late != "") != want {
					t.Errorf("%s with %s: %q", response.Status, lateHeader, late)
				}
			}
		}
		saysLate(false)
		n.fallBehind()
		saysLate(true)
	})
}

func TestAFloodOfChecksAndNewSessionsShedsNoOtherTeamAndNoRenewal(t *testing.T) {
	withLateNode(t, func(n *lateNode) {
		const asKibana, check = "Authorization: Bearer $kibana", gatewayPath + "?account=*/*"
		n.fallBehind()
		get(n.h, check, asWorker)
		get(n.h, check, asKibana)
		for range 200 * runtime.GOMAXPROCS(0) {
			go get(n.h, check, asWorker)
			go n.send(n.t.Context(), http.MethodPost, workerLease, `{"floor":0}`, asWorker)
		}
		synctest.Wait()
		if response := get(n.h, check, asKibana); response.StatusCode != http.StatusOK {
			t.Errorf("a different team at the same address gets %s", response.Status)
		}
		time.Sleep(time.Hour)
		if shed := n.gate.Shed(); shed[overload.Check] == 0 || shed[overload.NewSession] == 0 || shed[overload.Urgent] != 0 {
			t.Errorf("the node has shed %v", shed)
		}
	})
}
