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

// unrenewedTokens lists the renewable tokens that were in use when they expired.
type unrenewedTokens struct {
	keys   []fsm.TokenKey
	series namespaceSeries
}

func (u *unrenewedTokens) add(state *fsm.State, t *fsm.ServiceToken, now time.Time) {
	if tokens.ExpiredUnrenewed(state, t, now) && u.series.admit(t.Account) {
		u.keys = append(u.keys, fsm.TokenKey{Account: t.Account, Name: t.Name})
	}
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
