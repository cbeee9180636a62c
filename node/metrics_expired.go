package node

import (
	"cmp"
	"maps"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"jeton/fsm"
)

var expiredInUse = prometheus.NewDesc("jeton_service_token_expired_in_use",
	"An expired token that a caller has sent to this node in the last 26 hours, or a renewable one that was in use when it expired.", []string{"account", "token"}, nil)

// expiredCollector names the expired tokens that its function returns.
type expiredCollector func() []fsm.TokenKey

// Describe implements prometheus.Collector.
func (expiredCollector) Describe(out chan<- *prometheus.Desc) { out <- expiredInUse }

// Collect implements prometheus.Collector.
func (c expiredCollector) Collect(out chan<- prometheus.Metric) {
	for _, t := range c() {
		out <- prometheus.MustNewConstMetric(expiredInUse, prometheus.GaugeValue, 1, t.Account, t.Name)
	}
}

// expiredInUse joins the tokens that this node has refused with those that the last upkeep has found.
func (n *Node) expiredInUse() []fsm.TokenKey {
	tokens := map[fsm.TokenKey]bool{}
	for _, t := range slices.Concat(n.security.ExpiredTokensInUse(), cmp.Or(n.adapter.expiring.Load(), new(expiringTokens)).unrenewed) {
		tokens[t] = true
	}
	return slices.Collect(maps.Keys(tokens))
}
