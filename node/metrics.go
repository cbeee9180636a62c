package node

import (
	"bytes"
	"cmp"
	"crypto/x509"
	"net/http"
	"runtime"
	"strconv"
	"sync"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/common/expfmt"

	"jeton/auth/audit"
	"jeton/httpapi"
	"jeton/ops"
)

// metrics are the numbers of GET /metrics. Only the metrics*.go files use Prometheus. They
// count requests, and read all other numbers from other packages on each scrape.
//
// Label values come from a small fixed set, or name a record that exists. They are never
// chosen by a stranger, and never secrets.
type metrics struct {
	registry        *prometheus.Registry
	requests        *prometheus.CounterVec
	durations       *prometheus.HistogramVec
	authentications *prometheus.CounterVec

	mu     sync.RWMutex
	series map[labels]*series // guarded by mu
}

// labels are those of one request.
type labels struct {
	method, route  string
	status         int
	authenticated  bool
	authentication httpapi.Authentication
}

// series are the metrics of all requests with the same labels. Prometheus needs longer to find
// them than the node to answer.
type series struct {
	requests, authentications prometheus.Counter
	durations                 prometheus.Observer
}

// latencies are the bounds of the histogram, in seconds: from an answer from memory to one
// that waited for an election.
var latencies = []float64{.0005, .001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10}

// newMetrics registers the metrics of requests and those of the collectors.
func newMetrics(version string, node ...prometheus.Collector) *metrics {
	m := &metrics{
		registry: prometheus.NewRegistry(),
		series:   map[labels]*series{},
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "jeton_http_requests_total",
			Help: "Requests that were answered, by route and class of the status.",
		}, []string{"method", "route", "code"}),
		durations: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name:    "jeton_http_request_duration_seconds",
			Help:    "Time from a request's header to the end of its answer, by route.",
			Buckets: latencies,
		}, []string{"method", "route"}),
		authentications: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "jeton_authentications_total",
			Help: "Authentications, by outcome, realm, type of credential and how this node decided.",
		}, []string{"outcome", "realm", "type", "read"}),
	}
	m.registry.MustRegister(
		collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
		buildInfo(version), m.requests, m.durations, m.authentications,
	)
	m.registry.MustRegister(node...)
	return m
}

// buildInfo is always 1; its labels have the versions.
func buildInfo(version string) prometheus.Collector {
	info := prometheus.NewGauge(prometheus.GaugeOpts{
		Name:        "jeton_build_info",
		Help:        "Always 1; the labels are the versions of Jeton and of Go.",
		ConstLabels: prometheus.Labels{"version": version, "goversion": runtime.Version()},
	})
	info.Set(1)
	return info
}

// observe counts a request.
func (m *metrics) observe(o httpapi.Observation) {
	l := labels{method: o.Method, route: o.Route, status: o.Status}
	if o.Authentication != nil {
		l.authenticated, l.authentication = true, *o.Authentication
	}
	m.mu.RLock()
	s, ok := m.series[l]
	m.mu.RUnlock()
	if !ok {
		s = m.find(l)
	}
	s.requests.Inc()
	if s.durations != nil {
		s.durations.Observe(o.Took.Seconds())
	}
	if l.authenticated {
		s.authentications.Inc()
	}
}

func (m *metrics) find(l labels) *series {
	s := &series{requests: m.requests.WithLabelValues(l.method, l.route, statusClass(l.status))}
	if l.route != httpapi.GuardLeaseRoute {
		s.durations = m.durations.WithLabelValues(l.method, l.route)
	}
	if a := l.authentication; l.authenticated {
		s.authentications = m.authentications.WithLabelValues(a.Outcome, a.Realm, a.Type, a.Read)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.series[l] = s
	return s
}

// statusClass is 2xx for 201.
func statusClass(status int) string { return strconv.Itoa(status/100) + "xx" }

// expose returns all metrics in the text format of Prometheus, or in that of OpenMetrics
// if the Accept header asks for it.
func (m *metrics) expose(accept string) (contentType string, body []byte, err error) {
	families, err := m.registry.Gather()
	if err != nil {
		return "", nil, err
	}
	format := expfmt.NegotiateAccept(http.Header{"Accept": {accept}}, expfmt.FmtOpenMetrics_1_0_0, expfmt.FmtOpenMetrics_0_0_1, expfmt.FmtText)
	var text bytes.Buffer
	encoder := expfmt.NewEncoder(&text, format)
	for _, family := range families {
		if err := encoder.Encode(family); err != nil {
			return "", nil, err
		}
	}
	if closer, ok := encoder.(expfmt.Closer); ok {
		err = closer.Close() // writes the last line of OpenMetrics
	}
	return string(format), text.Bytes(), err
}

// measure is one metric, computed from a T.
type measure[T any] struct {
	name, help string
	kind       prometheus.ValueType
	of         func(T) float64
}

// measures collects metrics that are all computed from one T.
type measures[T any] struct {
	read  func() (T, bool) // false if there is nothing to read yet
	table []measure[T]
	descs []*prometheus.Desc
}

func newMeasures[T any](read func() (T, bool), table []measure[T]) *measures[T] {
	m := &measures[T]{read: read, table: table}
	for _, row := range table {
		m.descs = append(m.descs, prometheus.NewDesc(row.name, row.help, nil, nil))
	}
	return m
}

// Describe implements prometheus.Collector.
func (m *measures[T]) Describe(out chan<- *prometheus.Desc) {
	for _, d := range m.descs {
		out <- d
	}
}

// Collect implements prometheus.Collector.
func (m *measures[T]) Collect(out chan<- prometheus.Metric) {
	now, ok := m.read()
	if !ok {
		return
	}
	for i, row := range m.table {
		out <- prometheus.MustNewConstMetric(m.descs[i], row.kind, row.of(now))
	}
}

// newAuditCollector has the metrics of the audit log; they are 0 if it is off.
func newAuditCollector(stats func() audit.Stats) prometheus.Collector {
	const gauge, counter = prometheus.GaugeValue, prometheus.CounterValue
	return newMeasures(func() (audit.Stats, bool) { return stats(), true }, []measure[audit.Stats]{
		{"jeton_audit_events_total", "Events that were written to the audit log.", counter, func(s audit.Stats) float64 { return float64(s.Events) }},
		{"jeton_audit_dropped_total", "Events that are missing from the audit log, because the queue was full.", counter, func(s audit.Stats) float64 { return float64(s.Dropped) }},
		{"jeton_audit_write_errors_total", "Attempts to write the audit log that failed.", counter, func(s audit.Stats) float64 { return float64(s.WriteErrors) }},
		{"jeton_audit_queued_events", "Events that wait to be written to the audit log.", gauge, func(s audit.Stats) float64 { return float64(s.Queued) }},
	})
}

// certReading has the values for one scrape. Certificates that are nil have no metrics.
type certReading struct {
	node, http, ca            *x509.Certificate
	renewals, failures        uint64
	pairBad, casBad           bool
	pairFailures, casFailures uint64
	stage                     ops.CAStage
}

func (n *Node) certReading() certReading {
	r := certReading{renewals: n.certs.renewals.Load(), failures: n.certs.failures.Load(), stage: ops.CAStageOf(n.state.Current())}
	if own := n.certs.certificate(); own != nil {
		r.node = own.Leaf
		r.ca = n.certs.follow().certs[0]
	}
	if shown := cmp.Or(n.client.Given(), n.certs.certificate()); shown != nil && n.opts.Settings.HTTPTLS() {
		r.http = shown.Leaf
	}
	r.pairBad, r.pairFailures = n.client.PairHealth()
	r.casBad, r.casFailures = n.client.CAHealth()
	return r
}

// certCollector has the metrics of a node's certificates.
type certCollector struct {
	read                                                          func() certReading
	notBefore, expiry, renewals, failures, bad, reloads, rotation *prometheus.Desc
}

func newCertCollector(read func() certReading) *certCollector {
	return &certCollector{
		read:      read,
		notBefore: prometheus.NewDesc("jeton_certificate_not_before_timestamp_seconds", "When a certificate becomes valid, by the same kinds.", []string{"kind"}, nil),
		expiry:    prometheus.NewDesc("jeton_certificate_expiry_timestamp_seconds", "When a certificate expires: this node's own (node), the one that clients see (http), and that of the CA that signs (ca).", []string{"kind"}, nil),
		renewals:  prometheus.NewDesc("jeton_certificate_renewals_total", "Renewals of this node's own certificate.", nil, nil),
		failures:  prometheus.NewDesc("jeton_certificate_renewal_failures_total", "Failed attempts to renew this node's own certificate; each is repeated.", nil, nil),
		bad:       prometheus.NewDesc("jeton_tls_files_bad", "1 while the configured TLS files cannot be used, and the previous ones stay in use.", []string{"files"}, nil),
		reloads:   prometheus.NewDesc("jeton_tls_reload_failures_total", "Changes of the configured TLS files that could not be used.", []string{"files"}, nil),
		rotation:  prometheus.NewDesc("jeton_ca_rotation_stage", "1 for the stage of the rotation of the cluster's CA, 0 for the others.", []string{"stage"}, nil),
	}
}

// Describe implements prometheus.Collector.
func (c *certCollector) Describe(out chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{c.notBefore, c.expiry, c.renewals, c.failures, c.bad, c.reloads, c.rotation} {
		out <- d
	}
}

// Collect implements prometheus.Collector.
func (c *certCollector) Collect(out chan<- prometheus.Metric) {
	now := c.read()
	add := func(d *prometheus.Desc, kind prometheus.ValueType, value float64, labels ...string) {
		out <- prometheus.MustNewConstMetric(d, kind, value, labels...)
	}
	for kind, certificate := range map[string]*x509.Certificate{"node": now.node, "http": now.http, "ca": now.ca} {
		if certificate != nil {
			add(c.notBefore, prometheus.GaugeValue, float64(certificate.NotBefore.Unix()), kind)
			add(c.expiry, prometheus.GaugeValue, float64(certificate.NotAfter.Unix()), kind)
		}
	}
	add(c.renewals, prometheus.CounterValue, float64(now.renewals))
	add(c.failures, prometheus.CounterValue, float64(now.failures))
	add(c.bad, prometheus.GaugeValue, oneIf(now.pairBad), "certificate")
	add(c.bad, prometheus.GaugeValue, oneIf(now.casBad), "certificate_authorities")
	add(c.reloads, prometheus.CounterValue, float64(now.pairFailures), "certificate")
	add(c.reloads, prometheus.CounterValue, float64(now.casFailures), "certificate_authorities")
	for _, stage := range []ops.CAStage{ops.CAIdle, ops.CAPrepared, ops.CATrusting, ops.CARenewing} {
		add(c.rotation, prometheus.GaugeValue, oneIf(now.stage == stage), string(stage))
	}
}
