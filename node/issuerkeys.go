package node

import (
	"github.com/prometheus/client_golang/prometheus"

	"jeton/auth"
	"jeton/auth/jwt"
)

// keepKeys fetches the keys of issuers while this node leads.
func (n *Node) keepKeys() {
	fetcher := jwt.NewKeyFetcher(n.opts.ConfigDir)
	fetcher.Dial, fetcher.Lookup = n.opts.Machine.DialContext, n.opts.Machine.LookupNetIP
	n.core.KeepKeys(n.ctx, jwt.KeySource{Fetch: fetcher.Fetch, Leads: n.Leads, Log: n.log})
}

// keyCollector has the metrics of the issuers whose keys are fetched. They come from the
// replicated state, so every node reports them.
type keyCollector struct {
	read                       func() []auth.KeyMetrics
	keys, fetched, fetchFailed *prometheus.Desc
}

func newKeyCollector(read func() []auth.KeyMetrics) *keyCollector {
	byIssuer := []string{"issuer"}
	return &keyCollector{
		read:        read,
		keys:        prometheus.NewDesc("jeton_issuer_keys", "Fetched keys that can verify the issuer's JWTs; 0 once they are stale.", byIssuer, nil),
		fetched:     prometheus.NewDesc("jeton_issuer_keys_fetched_timestamp_seconds", "When the issuer's keys were last fetched, in Unix time; 0: never.", byIssuer, nil),
		fetchFailed: prometheus.NewDesc("jeton_issuer_fetch_failed", "1 if the last fetch of the issuer's keys failed, else 0.", byIssuer, nil),
	}
}

// Describe implements prometheus.Collector.
func (c *keyCollector) Describe(out chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{c.keys, c.fetched, c.fetchFailed} {
		out <- d
	}
}

// Collect implements prometheus.Collector.
func (c *keyCollector) Collect(out chan<- prometheus.Metric) {
	for _, m := range c.read() {
		add := func(d *prometheus.Desc, value float64) {
			out <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, m.Issuer)
		}
		add(c.keys, float64(m.Usable))
		add(c.fetched, unixSeconds(m.Fetched))
		add(c.fetchFailed, oneIf(m.Failed))
	}
}
