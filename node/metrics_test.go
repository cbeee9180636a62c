package node

import (
	"bytes"
	"context"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil/promlint"
	"go.yaml.in/yaml/v3"

	"jeton/auth/audit"
	"jeton/cluster"
	"jeton/cluster/peer"
	"jeton/cluster/raftstore"
	"jeton/fsm"
	"jeton/httpapi"
	"jeton/internal/capacity"
	"jeton/internal/codes"
	"jeton/internal/overload"
	"jeton/internal/system/machine"
	"jeton/internal/testing/testkit"
	"jeton/model/clustersettings"
	"jeton/model/service"
	"jeton/node/internal/clientport"
	"jeton/node/settings"
	"jeton/ops"
	"jeton/protect/lending"
)

// measured returns readings in which all numbers differ.
func measured() *metrics {
	watch := &capacity.MemoryWatch{Refuses: true, Machine: machine.Machine{MeasureMemory: func() machine.Memory { return machine.Memory{Limit: 174, High: machine.Unlimited} }}}
	return newMetrics("1.2.3", newNodeCollector(func() reading {
		return reading{
			index:      101,
			shedSource: 113, shedNode: 110,
			backups:   backupStats{interval: 114 * time.Second, last: time.UnixMilli(115500), failures: 116, size: 117, took: 1180 * time.Millisecond},
			clients:   clientport.Stats{Connections: 119, Requests: 120, EvictedConnections: 121, EvictedRequests: 122},
			expiring:  expiringTokens{day: 131, week: 132, month: 133, oldValues: struct{ day, week, month int }{141, 142, 143}},
			holders:   []prometheus.Metric{prometheus.MustNewConstMetric(secondHolderDesc, prometheus.GaugeValue, 1, "shop/web/host1", "192.0.2.1:50001", "192.0.2.2:50002")},
			settings:  clustersettings.Auth{Consistency: clustersettings.Quorum, Lease: 5 * time.Second},
			guards:    lending.Status{Sessions: []lending.Session{{HasLease: true}, {}}, Delays: 151},
			disk:      capacity.DiskReading{Disk: machine.Disk{Bytes: 172, FreeBytes: 171}},
			memory:    watch.Measure(173),
			lateness:  overload.Lateness{Recent: 181 * time.Millisecond, Stalled: 182 * time.Second},
			shed:      [overload.NumClasses]uint64{183, 184, 185, 186, 187, 188},
			open:      true,
			integrity: integrityReading{damaged: true, repairedAt: 161500},
			stats: cluster.Stats{
				Leads: true, Term: 102, Lease: 1030 * time.Millisecond,
				Rounds: 104, RoundsFailed: 105, RoundSeconds: 10.6,
				Barriers: 107, BarrierTimeouts: 108, BarrierSeconds: 10.9,
				ClockAnomalies: 111, LeasesTaken: 112, Cleanups: 114,
				DiskWrite: 191 * time.Millisecond, StepDowns: 192,
			},
			members:       []peer.Member{{Voter: true}, {Voter: true, Leader: true}, {}},
			replicas:      115,
			leaderReports: true,
			overview:      peer.Overview{FailureTolerance: 116, Members: map[string]peer.MemberHealth{"a": {Silence: -1, Problem: codes.ProblemUnrepaired.At("a", "its log is empty", "")}, "b": {}}},
		}
	}), newCertCollector(func() certReading {
		return certReading{
			node: &x509.Certificate{NotBefore: time.Unix(101, 0), NotAfter: time.Unix(201, 0)},
			http: &x509.Certificate{NotBefore: time.Unix(102, 0), NotAfter: time.Unix(202, 0)},
			ca:   &x509.Certificate{NotBefore: time.Unix(103, 0), NotAfter: time.Unix(203, 0)}, renewals: 204, failures: 205,
			pairBad: true, pairFailures: 206, casFailures: 207, stage: ops.CARenewing,
		}
	}), newAuditCollector(func() audit.Stats {
		return audit.Stats{Events: 114, Dropped: 115, WriteErrors: 116, Queued: 117}
	}), newLogStoreCollector(func() (raftstore.Stats, bool) {
		return raftstore.Stats{
			FreePages: 118, PendingPages: 119, FreeBytes: 120, FreelistBytes: 121, OpenReads: 122, Reads: 123,
			Writes: 124, WriteTime: 12500 * time.Millisecond, SpillTime: 12600 * time.Millisecond, RebalanceTime: 12700 * time.Millisecond,
			PagesTaken: 128, BytesTaken: 129,
		}, true
	}), newCallCollector(someCalls))
}

var someCalls = slices.Values([]service.Calls{
	{Service: "shop/orders", Outcome: service.Allowed, Count: 161},
	{Service: "shop/orders", Outcome: service.Refused, Reason: "expired", Count: 162},
})

func exposed(t *testing.T, m *metrics, accept string) (contentType, text string) {
	t.Helper()
	contentType, body, err := m.expose(accept)
	if err != nil {
		t.Fatal(err)
	}
	return contentType, string(body)
}

var goVersion = regexp.MustCompile(`goversion="[^"]*"`)

// ours are the lines about Jeton, without those about Go or the process.
func ours(text string) string {
	lines := slices.DeleteFunc(strings.SplitAfter(text, "\n"), func(line string) bool {
		name := strings.TrimPrefix(strings.TrimPrefix(line, "# HELP "), "# TYPE ")
		return !strings.HasPrefix(name, "jeton_")
	})
	return goVersion.ReplaceAllString(strings.Join(lines, ""), `goversion="go"`)
}

// Dashboards and alerts depend on these names.
func TestTheNamesOfMetricsDoNotChange(t *testing.T) {
	m := measured()
	m.observe(httpapi.Observation{
		Method: "GET", Route: "/_security/_authenticate", Status: 201, Took: 3 * time.Millisecond,
		Authentication: &httpapi.Authentication{Outcome: httpapi.OutcomeAccepted, Realm: "default_native", Type: "realm", Read: "lease"},
	})
	m.observe(httpapi.Observation{Method: "other", Route: "none", Status: 405, Took: time.Minute})
	contentType, text := exposed(t, m, "")
	if !strings.HasPrefix(contentType, "text/plain; version=0.0.4") {
		t.Errorf("content type %q", contentType)
	}
	want, err := os.ReadFile("testdata/metrics.golden")
	if err != nil {
		t.Fatal(err)
	}
	if got := ours(text); got != string(want) {
		t.Errorf("metrics\n%s\nwant\n%s", got, want)
	}
}

func TestMetricsAreNamedAsPrometheusAdvises(t *testing.T) {
	m := measured()
	m.observe(httpapi.Observation{Method: "GET", Route: "/", Status: 200, Authentication: &httpapi.Authentication{}})
	_, text := exposed(t, m, "")
	problems, err := promlint.New(strings.NewReader(text)).Lint()
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range problems {
		if strings.HasPrefix(p.Metric, "jeton_") {
			t.Errorf("%s: %s", p.Metric, p.Text)
		}
	}
}

func TestMetricsAreInOpenMetricsFormatOnRequest(t *testing.T) {
	const prometheus3 = "application/openmetrics-text;version=1.0.0;escaping=allow-utf-8;q=0.6,application/openmetrics-text;version=0.0.1;q=0.5,text/plain;version=1.0.0;escaping=allow-utf-8;q=0.4,text/plain;version=0.0.4;q=0.3,*/*;q=0.2"
	for accept, want := range map[string]string{
		"":                             "text/plain; version=0.0.4",
		"*/*":                          "text/plain; version=0.0.4",
		"application/json":             "text/plain; version=0.0.4",
		"text/plain":                   "text/plain; version=0.0.4",
		"application/openmetrics-text": "application/openmetrics-text; version=0.0.1",
		prometheus3:                    "application/openmetrics-text; version=1.0.0",
		"application/vnd.google.protobuf;proto=io.prometheus.client.MetricFamily;encoding=delimited": "text/plain; version=0.0.4",
	} {
		contentType, text := exposed(t, measured(), accept)
		if !strings.HasPrefix(contentType, want) {
			t.Errorf("%q: content type %q, want %q", accept, contentType, want)
		}
		if open := strings.HasPrefix(want, "application/"); strings.HasSuffix(text, "# EOF\n") != open {
			t.Errorf("%q: the text ends with %q", accept, text[len(text)-20:])
		}
	}
}

// Before it has joined, a node has metrics about itself, but none about a cluster.
func TestAJoiningNodeHasOnlyItsOwnMetrics(t *testing.T) {
	m := newMetrics("1.2.3", newNodeCollector(func() reading {
		return reading{settings: clustersettings.Auth{Consistency: clustersettings.Lease, Lease: 5 * time.Second}}
	}))
	_, text := exposed(t, m, "")
	for _, want := range []string{"jeton_state_index 0\n", `jeton_consistency_mode{mode="lease"} 1`, "go_goroutines "} {
		if !strings.Contains(text, want) {
			t.Errorf("no %q in\n%s", want, text)
		}
	}
	for _, never := range []string{"jeton_lease_remaining_seconds", "jeton_cluster_"} {
		if strings.Contains(text, "\n"+never) {
			t.Errorf("%s is reported", never)
		}
	}
}

// Nobody can use a metric that docs/reference/metrics.md does not describe.
func TestEveryMetricIsDocumented(t *testing.T) {
	page, err := os.ReadFile("../docs/reference/metrics.md")
	if err != nil {
		t.Fatal(err)
	}
	m := measured()
	m.observe(httpapi.Observation{Method: "GET", Route: "/", Status: 200, Authentication: &httpapi.Authentication{}})
	families, err := m.registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range families {
		if name := f.GetName(); strings.HasPrefix(name, "jeton_") && !bytes.Contains(page, []byte("`"+name)) {
			t.Errorf("docs/reference/metrics.md has no %s", name)
		}
	}
}

// These tests check that the dashboard and the alerts use existing metrics. Module tools checks
// their syntax with Prometheus's own parser.

var (
	exprQuoted   = regexp.MustCompile(`"[^"]*"`)
	exprGrouping = regexp.MustCompile(`\b(?:by|on|without|ignoring|group_left|group_right)\s*\(([^)]*)\)`)
	exprBrackets = regexp.MustCompile(`\[[^\]]*\]|\{[^}]*\}`)
	exprMatcher  = regexp.MustCompile(`(\w+)\s*(=~|!~|!=|=)\s*"([^"]*)"`)
	exprName     = regexp.MustCompile(`[a-zA-Z_:][\w:]*\s*\(?`)
	// Grafana's query for the values of a variable, and the placeholder of the value.
	exprLabelValues = regexp.MustCompile(`^label_values\((.*),\s*(\w+)\)$`)
	exprVariable    = regexp.MustCompile(`(=~|=)\s*"\$\w+"`)
)

// namesIn are the metrics in an expression: identifiers that are not functions, operators or
// in brackets.
func namesIn(expr string) (names []string) {
	bare := exprGrouping.ReplaceAllString(exprBrackets.ReplaceAllString(expr, " "), " ")
	for _, name := range exprName.FindAllString(bare, -1) {
		name = strings.TrimSpace(name)
		if !strings.HasSuffix(name, "(") && !slices.Contains([]string{"and", "or", "unless", "bool", "offset", "group_left"}, name) {
			names = append(names, name)
		}
	}
	return names
}

// measurable has the metrics of a scrape: names of samples, and each label with its values.
// Prometheus itself adds a few.
type measurable struct {
	names  map[string]bool
	labels map[string][]string // without values: any is possible
}

func everythingMeasured(t *testing.T) measurable {
	t.Helper()
	n := realNode(t)
	// The issuer lacks the consent for its address, so the node connects to nothing.
	if _, _, err := n.core.AsNode().Propose(t.Context(), &fsm.PutIssuer{Issuer: fsm.Issuer{Name: "ci", ID: "1", URL: "https://127.0.0.1"}}); err != nil {
		t.Fatal(err)
	}
	if _, _, err := n.core.AsNode().Propose(t.Context(), &fsm.PutServiceAccount{Account: fsm.ServiceAccount{Name: "shop/api"}}); err != nil {
		t.Fatal(err)
	}
	now := time.Now().UnixMilli()
	lost := &fsm.OutageGuard{Key: "shop/api/1", Service: "shop/api", Node: "gone", Outage: time.Hour.Milliseconds(), Vanished: now}
	if _, _, err := n.core.AsNode().Propose(t.Context(), &fsm.NoteOutages{Node: fsm.OutageNode{ID: "gone", Horizon: now}, Guard: lost}); err != nil {
		t.Fatal(err)
	}
	service, marker := fsm.Record{Kind: fsm.ServiceKind, Name: "shop/api", Fields: fsm.Fields{JSON: []byte("{}")}}, fsm.GuardedService{Service: "shop/api"}
	absent := marker
	absent.Lost = true
	for _, c := range []fsm.Command{&fsm.PutRecord{Record: service}, &fsm.MarkGuarded{Put: []fsm.GuardedService{marker, absent}}} {
		if _, _, err := n.core.AsNode().Propose(t.Context(), c); err != nil {
			t.Fatal(err)
		}
	}
	m := n.metrics
	for _, outcome := range []string{httpapi.OutcomeAccepted, httpapi.OutcomeRefused, httpapi.OutcomeUndecided} {
		m.observe(httpapi.Observation{Method: "GET", Route: "/", Status: 200, Authentication: &httpapi.Authentication{Outcome: outcome}})
	}
	m.observe(httpapi.Observation{Method: "GET", Route: "/", Status: 503})
	m.registry.Unregister(newCallCollector(nil)) // this node has had no calls
	m.registry.MustRegister(newCallCollector(someCalls))
	m.registry.Unregister(expiredCollector(nil))
	m.registry.MustRegister(expiredCollector(func() []fsm.TokenKey { return []fsm.TokenKey{{Account: "shop/api", Name: "nightly"}} }))
	m.registry.Unregister(newNodeCollector(nil))
	m.registry.MustRegister(newNodeCollector(func() reading {
		r := n.reading()
		r.overview.Slow = map[string]codes.Problem{"a": codes.ProblemCommitsStalled.At("node0", "", "")}
		return r
	}))
	n.adapter.holders.Store(&[]prometheus.Metric{prometheus.MustNewConstMetric(secondHolderDesc, prometheus.GaugeValue, 1, "shop/api/host1", "192.0.2.1:50001", "192.0.2.2:50002")})
	testkit.Eventually(t, "the leader's report, on which some metrics depend", func() bool { return n.ops.Resilience().Known })
	testkit.Eventually(t, "the first measurement of the disk, which a start does not wait for", func() bool { return n.diskSpace().Known() })
	families, err := m.registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	a := measurable{names: map[string]bool{"up": true}, labels: map[string][]string{"job": nil, "instance": nil, "le": nil}}
	for _, f := range families {
		for _, suffix := range suffixes(f.GetType().String()) {
			a.names[f.GetName()+suffix] = true
		}
		for _, sample := range f.GetMetric() {
			for _, l := range sample.GetLabel() {
				a.labels[l.GetName()] = append(a.labels[l.GetName()], l.GetValue())
			}
			for _, q := range sample.GetSummary().GetQuantile() {
				a.labels["quantile"] = append(a.labels["quantile"], fmt.Sprint(q.GetQuantile()))
			}
		}
	}
	// Guards and proxies serve separate metrics. The guard's test compares all.metrics with a guard's response.
	ofGuard := testkit.ReadFile(t, "../cmd/internal/cli/guard/testdata/all.metrics")
	for _, sample := range regexp.MustCompile(`(?m)^(jeton_guard_\w+)(?:\{(\w+)="(\w+)"\})? `).FindAllStringSubmatch(ofGuard, -1) {
		a.names[sample[1]], a.labels[sample[2]] = true, append(a.labels[sample[2]], sample[3])
	}
	template := testkit.ReadFile(t, "../cmd/internal/cli/proxy/admin.go")
	for _, kind := range regexp.MustCompile(`# TYPE (jeton_proxy_\w+)`).FindAllStringSubmatch(template, -1) {
		a.names[kind[1]] = true
	}
	return a
}

// realNode is a node as the program starts one.
func realNode(t *testing.T) *Node {
	t.Helper()
	dir := t.TempDir()
	s, _, err := settings.Load(dir, []string{
		"node.name=node0", "http.port=0", "transport.port=0", "path.data=" + filepath.Join(dir, "data"),
		"xpack.security.authc.password_hashing.algorithm=bcrypt4",
	}, nil)
	if err != nil {
		t.Fatal(err)
	}
	n, err := Start(t.Context(), Options{
		Settings: s, ConfigDir: filepath.Join(dir, "config"), Bootstrap: true,
		Password: "correct-horse-battery", Version: "1.2.3", Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := n.Stop(context.Background()); err != nil {
			t.Error(err)
		}
	})
	return n.live()
}

// suffixes are the suffixes of a metric's samples.
func suffixes(kind string) []string {
	switch kind {
	case "HISTOGRAM":
		return []string{"_bucket", "_sum", "_count"}
	case "SUMMARY":
		return []string{"", "_sum", "_count"}
	}
	return []string{""}
}

// missing are the metrics and labels in an expression that a node does not have.
func (a measurable) missing(expr string) (missing []string) {
	for _, name := range namesIn(expr) {
		// The metrics of the process depend on the system.
		if !a.names[name] && (runtime.GOOS == "linux" || !strings.HasPrefix(name, "process_")) {
			missing = append(missing, name)
		}
	}
	for _, m := range exprMatcher.FindAllStringSubmatch(expr, -1) {
		values, known := a.labels[m[1]]
		if exact := m[2] == "=" && values != nil; !known || exact && !slices.Contains(values, m[3]) {
			missing = append(missing, m[0])
		}
	}
	for _, g := range exprGrouping.FindAllStringSubmatch(exprQuoted.ReplaceAllString(expr, ""), -1) {
		for label := range strings.SplitSeq(g[1], ",") {
			if _, known := a.labels[strings.TrimSpace(label)]; !known {
				missing = append(missing, "label "+label)
			}
		}
	}
	return missing
}

// textsOf are the values of all fields with one of these names, wherever they are.
func textsOf(document any, fields ...string) (found []string) {
	switch d := document.(type) {
	case map[string]any:
		for name, value := range d {
			if text, ok := value.(string); ok && slices.Contains(fields, name) {
				found = append(found, text)
			}
			found = append(found, textsOf(value, fields...)...)
		}
	case []any:
		for _, value := range d {
			found = append(found, textsOf(value, fields...)...)
		}
	}
	return found
}

func expressionsOf(t *testing.T, file string, parse func([]byte, any) error, fields ...string) []string {
	t.Helper()
	text, err := os.ReadFile("../docs/monitoring/" + file)
	if err != nil {
		t.Fatal(err)
	}
	var document any
	if err := parse(text, &document); err != nil {
		t.Fatal(err)
	}
	found := textsOf(document, fields...)
	if len(found) < 10 {
		t.Fatalf("%s has %d expressions only", file, len(found))
	}
	return found
}

func TestTheDashboardAndTheAlertsUseExistingMetrics(t *testing.T) {
	a := everythingMeasured(t)
	unmarshalYAML := func(text []byte, to any) error { return yaml.Unmarshal(text, to) }
	for file, expressions := range map[string][]string{
		"dashboard.json": expressionsOf(t, "dashboard.json", json.Unmarshal, "expr", "query"),
		"alerts.yml":     expressionsOf(t, "alerts.yml", unmarshalYAML, "expr"),
	} {
		for _, expr := range expressions {
			if expr == "prometheus" { // the kind of a data source
				continue
			}
			asked := exprLabelValues.ReplaceAllString(exprVariable.ReplaceAllString(expr, `=~".*"`), "sum by ($2) ($1)")
			if len(namesIn(asked)) == 0 {
				t.Errorf("%s: no metric in %s", file, expr)
			}
			for _, name := range a.missing(asked) {
				t.Errorf("%s: no node has %s, of %s", file, name, expr)
			}
		}
	}
}

func TestAWrongNameInAnExpressionIsNoticed(t *testing.T) {
	t.Parallel()
	a := everythingMeasured(t)
	for expr, want := range map[string]string{
		`max by (job) (jeton_cluster_leader_known) == 0`:                    "",
		`rate(jeton_sheds_total{limit="node"}[5m]) > 0`:                     "",
		`sum by (le) (jeton_http_request_duration_seconds_bucket)`:          "",
		`jeton_state_index and on (job) up{job=~"jeton.*"}`:                 "",
		`rate(jeton_shed_total[5m]) > 0`:                                    "jeton_shed_total",
		`jeton_http_request_duration_seconds > 1`:                           "jeton_http_request_duration_seconds",
		`jeton_consistency_mode{mode="quorums"} == 1`:                       `mode="quorums"`,
		`jeton_consistency_mode{modus="quorum"} == 1`:                       `modus="quorum"`,
		`sum by (node) (jeton_rounds_total)`:                                "label node",
		`jeton_authentications_total{outcome="undecided"} / other_total{}`:  "other_total",
		`jeton_authentications_total{outcome="undecided", realm=~"[a-z]+"}`: "",
	} {
		if got := strings.Join(a.missing(expr), ", "); got != want {
			t.Errorf("%s: missing %q, want %q", expr, got, want)
		}
	}
}
