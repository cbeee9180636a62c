package node

import (
	"iter"

	"github.com/prometheus/client_golang/prometheus"

	"jeton/model/service"
)

// callCollector has the calls of services that this node has decided, and those that its guards have reported.
// Package protect bounds the services of each budget.
type callCollector struct {
	totals iter.Seq[service.Calls]
	desc   *prometheus.Desc
}

func newCallCollector(totals iter.Seq[service.Calls]) *callCollector {
	const help = "Calls of a service as mode enforce would decide them, including those that guards report."
	return &callCollector{totals, prometheus.NewDesc("jeton_service_calls_total", help, []string{"service", "outcome", "reason"}, nil)}
}

// Describe implements prometheus.Collector.
func (c *callCollector) Describe(out chan<- *prometheus.Desc) { out <- c.desc }

// Collect implements prometheus.Collector.
func (c *callCollector) Collect(out chan<- prometheus.Metric) {
	for t := range c.totals {
		out <- prometheus.MustNewConstMetric(c.desc, prometheus.CounterValue, float64(t.Count), t.Service, t.Outcome, t.Reason)
	}
}
