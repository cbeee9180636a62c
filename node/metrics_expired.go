package node

import (
	"cmp"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"jeton/fsm"
	"jeton/store/tokens"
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

// findUnrenewed reads every token, so the upkeep calls it and a scrape does not.
func findUnrenewed(state *fsm.State, now time.Time) (unrenewed []fsm.TokenKey) {
	series := namespaceSeries{}
	for t := range state.AllServiceTokens() {
		if tokens.ExpiredUnrenewed(state, &t, now) && series.admit(t.Account) {
			unrenewed = append(unrenewed, fsm.TokenKey{Account: t.Account, Name: t.Name})
		}
	}
	return unrenewed
}

// expiredInUse joins the tokens that this node has refused with those that the last upkeep has found.
func (n *Node) expiredInUse() []fsm.TokenKey {
	tokens := n.core.ExpiredTokensInUse()
	if unrenewed := n.adapter.unrenewed.Load(); unrenewed != nil {
		tokens = append(tokens, *unrenewed...)
	}
	slices.SortFunc(tokens, func(a, b fsm.TokenKey) int {
		return cmp.Or(cmp.Compare(a.Account, b.Account), cmp.Compare(a.Name, b.Name))
	})
	return slices.Compact(tokens)
}
