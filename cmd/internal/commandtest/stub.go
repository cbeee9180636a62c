package commandtest

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"jeton/internal/testing/testkit"
)

// Stub is a server with fixed responses that records its requests.
type Stub struct {
	*httptest.Server
	mu       sync.Mutex
	Requests []string    // method, path, body
	Header   http.Header // of the last request
}

// NewStub starts a Stub. The keys of answers are METHOD PATH, the values JSON, after the
// status and a space if that is not 200.
func NewStub(t *testing.T, answers map[string]string) *Stub {
	t.Helper()
	a := &Stub{}
	a.Server = testkit.Serve(t, a.Handler(answers))
	return a
}

// Handler records each request, and responds from answers, as NewStub describes.
func (a *Stub) Handler(answers map[string]string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(io.LimitReader(r.Body, 1000))
		a.mu.Lock()
		a.Requests = append(a.Requests, strings.TrimSpace(r.Method+" "+r.RequestURI+" "+string(body)))
		a.Header = r.Header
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

// Run runs a command against the server.
func (a *Stub) Run(t *testing.T, args ...string) Outcome {
	t.Helper()
	return Jeton(t, []string{"JETON_URL=" + a.URL, "JETON_USER=u", "JETON_PASSWORD=p"}, "", args...)
}

// LastRequest returns the last of the Requests.
func (a *Stub) LastRequest() string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.Requests[len(a.Requests)-1]
}

// GreenHealth is a response to GET /_cluster/health.
const GreenHealth = `{"cluster_name":"jeton","status":"green","timed_out":false,"number_of_nodes":3,"failure_tolerance":1}`
