package proxy

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"

	"jeton/cmd/internal/forward"
)

// portState says whether a port works, and why not.
type portState struct {
	// unready is why the port has no token that could pass, or nil. The proxy updates it without any request.
	unready error
	// failure is why the last request with a token did not reach the service, or nil. Redact its text. It does
	// not fail /readyz: a pod that is not ready gets no requests, and would never notice a recovery.
	failure error
}

var (
	errNoLogin   = errors.New("the proxy has not logged in yet")
	errUndecided = errors.New("the service's guard reaches no node")
)

// state never waits, and sends nothing.
func (r *route) state() portState {
	s := r.session.State()
	state := portState{failure: *r.failure.Load()}
	switch {
	case !s.LoggedIn:
		state.unready = cmp.Or(s.Err, errNoLogin)
	case isOutage(s.Err) && state.failure == nil: // the service's outage time may admit even an expired token
	case isAboutRecord(s.Err), s.Expired, s.Refused:
		state.unready = s.Err
	}
	return state
}

// isReady reports whether any port can work.
func (x *process) isReady() bool {
	return !x.stopping.Load() && slices.ContainsFunc(x.routes, func(r *route) bool { return r.state().unready == nil })
}

func (x *process) serveAdmin() (*http.Server, error) {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /livez", func(http.ResponseWriter, *http.Request) {})
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) {
		if !x.isReady() {
			http.Error(w, "none of the proxy's ports can work, or it is stopping; its log says why", http.StatusServiceUnavailable)
		}
	})
	mux.HandleFunc("GET /metrics", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/plain; version=0.0.4")
		x.writeMetrics(w)
	})
	listener, err := x.machine.Listen(string(x.adminListen))
	if err != nil {
		return nil, err
	}
	server := forward.NewServer(mux, x.log)
	go func() { _ = server.Serve(listener) }()
	return server, nil
}

// forwarded is the result of a request that has got the response of the service or its guard.
const forwarded = "forwarded"

// results has forwarded and each value of errorHeader.
var results = [...]string{forwarded, "invalid_request", "foreign_host", "foreign_origin", "login_failed", "service_unreachable", "foreign_redirect", "jeton_unavailable"}

func (r *route) count(result string) { r.requests[slices.Index(results[:], result)].Add(1) }

func (x *process) writeMetrics(w io.Writer) {
	number := map[bool]int{true: 1}
	var ready, failing, requests []byte
	for _, r := range x.routes {
		state, labels := r.state(), fmt.Sprintf("service=%q,listen=%q", r.service, r.url())
		ready = fmt.Appendf(ready, "jeton_proxy_port_ready{%s} %d\n", labels, number[state.unready == nil])
		failing = fmt.Appendf(failing, "jeton_proxy_port_failing{%s} %d\n", labels, number[state.failure != nil])
		for i, result := range results {
			requests = fmt.Appendf(requests, "jeton_proxy_requests_total{%s,result=%q} %d\n", labels, result, r.requests[i].Load())
		}
	}
	fmt.Fprintf(w, metrics, number[x.isReady()], x.open.Load(), ready, failing, requests)
}

const metrics = `# HELP jeton_proxy_ready Whether /readyz succeeds.
# TYPE jeton_proxy_ready gauge
jeton_proxy_ready %d
# HELP jeton_proxy_open_requests Requests in progress.
# TYPE jeton_proxy_open_requests gauge
jeton_proxy_open_requests %d
# HELP jeton_proxy_port_ready Whether the port has a token for its service.
# TYPE jeton_proxy_port_ready gauge
%s# HELP jeton_proxy_port_failing Whether the port's last request did not reach its service.
# TYPE jeton_proxy_port_failing gauge
%s# HELP jeton_proxy_requests_total Requests that were forwarded, or else by the proxy's error.
# TYPE jeton_proxy_requests_total counter
%s`
