package guard

import (
	"fmt"
	"net/http"
)

// adminHandler serves --admin-listen.
func (g *process) adminHandler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /livez", func(http.ResponseWriter, *http.Request) {})
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) {
		if err := g.unready(); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		}
	})
	mux.HandleFunc("GET /metrics", func(w http.ResponseWriter, _ *http.Request) {
		s, number := g.guard.Status(), map[bool]int{true: 1}
		w.Header().Set("Content-Type", "text/plain; version=0.0.4")
		fmt.Fprintf(w, metrics, number[g.unready() == nil], number[s.Lease], s.Cached, s.Open, s.Local, s.Asked, s.Refused, s.Failed, s.Revoked, s.Dropped,
			number[g.proxy.reach.Cause(g.proxy.target()) != ""])
		if s.Outage > 0 {
			fmt.Fprintf(w, outageMetric, g.service, s.Outage.Seconds())
		}
		if !s.CertificateExpires.IsZero() {
			fmt.Fprintf(w, certificateMetric, s.CertificateExpires.Unix())
		}
	})
	return mux
}

// outageMetric has the name of the nodes' metric, so that one alert covers both.
const outageMetric = `# HELP jeton_outage_remaining_seconds The time that is left while a service runs on its outage time.
# TYPE jeton_outage_remaining_seconds gauge
jeton_outage_remaining_seconds{service=%q,at="guard"} %.0f
`

const certificateMetric = `# HELP jeton_guard_certificate_expiry_timestamp_seconds When the certificate of --tls auto expires.
# TYPE jeton_guard_certificate_expiry_timestamp_seconds gauge
jeton_guard_certificate_expiry_timestamp_seconds %d
`

const metrics = `# HELP jeton_guard_ready Whether /readyz succeeds.
# TYPE jeton_guard_ready gauge
jeton_guard_ready %d
# HELP jeton_guard_has_lease Whether the guard can decide without asking a node.
# TYPE jeton_guard_has_lease gauge
jeton_guard_has_lease %d
# HELP jeton_guard_cached_credentials Credentials that the guard has cached.
# TYPE jeton_guard_cached_credentials gauge
jeton_guard_cached_credentials %d
# HELP jeton_guard_open_requests Admitted requests in progress.
# TYPE jeton_guard_open_requests gauge
jeton_guard_open_requests %d
# HELP jeton_guard_requests_total Requests, by how they were decided.
# TYPE jeton_guard_requests_total counter
jeton_guard_requests_total{result="local"} %d
jeton_guard_requests_total{result="asked"} %d
jeton_guard_requests_total{result="refused"} %d
jeton_guard_requests_total{result="failed"} %d
# HELP jeton_guard_aborted_requests_total Open requests that the guard has ended.
# TYPE jeton_guard_aborted_requests_total counter
jeton_guard_aborted_requests_total{reason="revoked"} %d
jeton_guard_aborted_requests_total{reason="unconfirmed"} %d
# HELP jeton_guard_upstream_failing Whether the guard has been unable to connect to its service for ten seconds.
# TYPE jeton_guard_upstream_failing gauge
jeton_guard_upstream_failing %d
`
