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

// NewStub starts a Stub. Each key of responses has the form "GET /path". Each value is a JSON body, which
// may follow a status and a space.
func NewStub(t *testing.T, responses map[string]string) *Stub {
	t.Helper()
	s := &Stub{}
	s.Server = testkit.Serve(t, s.Handler(responses))
	return s
}

// Handler records each request, and responds from responses, as NewStub describes.
func (s *Stub) Handler(responses map[string]string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(io.LimitReader(r.Body, 1000))
		s.mu.Lock()
		s.Requests = append(s.Requests, strings.TrimSpace(r.Method+" "+r.RequestURI+" "+string(body)))
		s.Header = r.Header
		s.mu.Unlock()
		status, response := 200, responses[r.Method+" "+r.URL.Path]
		if response == "" {
			status, response = 404, `{"error":"no such thing","status":404}`
		}
		if _, err := fmt.Sscanf(response, "%d ", &status); err == nil {
			_, response, _ = strings.Cut(response, " ")
		}
		w.WriteHeader(status)
		fmt.Fprint(w, response)
	})
}

// Run runs a command against the server.
func (s *Stub) Run(t *testing.T, args ...string) Outcome {
	t.Helper()
	return Jeton(t, []string{"JETON_URL=" + s.URL, "JETON_USER=u", "JETON_PASSWORD=p"}, "", args...)
}

// LastRequest returns the last of the Requests.
func (s *Stub) LastRequest() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.Requests[len(s.Requests)-1]
}

// GreenHealth is a response to GET /_cluster/health.
const GreenHealth = `{"cluster_name":"jeton","status":"green","timed_out":false,"number_of_nodes":3,"failure_tolerance":1}`
