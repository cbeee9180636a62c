package node

import (
	"github.com/prometheus/client_golang/prometheus"

	"jeton/fsm"
)

var expiredInUse = prometheus.NewDesc("jeton_service_token_expired_in_use",
	"An expired token that a caller has sent to this node in the last 26 hours.", []string{"account", "token"}, nil)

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
