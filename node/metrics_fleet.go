package node

import (
	"github.com/prometheus/client_golang/prometheus"

	"jeton/fsm"
)

var withoutGuard = prometheus.NewDesc("jeton_service_without_guard",
	"A service whose last guard has vanished without shutting down.", []string{"service"}, nil)

// unguardedCollector reads the markers of the state that its function returns.
type unguardedCollector func() *fsm.State

// Describe implements prometheus.Collector.
func (unguardedCollector) Describe(out chan<- *prometheus.Desc) { out <- withoutGuard }

// Collect implements prometheus.Collector.
func (c unguardedCollector) Collect(out chan<- prometheus.Metric) {
	series := namespaceSeries{}
	for marker := range c().GuardedServices() {
		if marker.Lost && series.admit(marker.Service) {
			out <- prometheus.MustNewConstMetric(withoutGuard, prometheus.GaugeValue, 1, marker.Service)
		}
	}
}
