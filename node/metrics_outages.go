package node

import (
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"jeton/model/service"
)

// maxSeries bounds the services or tokens of one namespace in a metric.
const maxSeries = 200

// namespaceSeries counts the series of a metric, by namespace.
type namespaceSeries map[string]int

// admit reports whether the namespace of a service or an account has room for another series.
func (s namespaceSeries) admit(name string) bool {
	namespace, _, _ := strings.Cut(name, "/")
	s[namespace]++
	return s[namespace] <= maxSeries
}

// outageCollector has the services that have chosen an outage time, and those that run on it.
type outageCollector struct {
	read         func() []service.Outage
	chosen, left *prometheus.Desc
}

func newOutageCollector(read func() []service.Outage) *outageCollector {
	return &outageCollector{
		read:   read,
		chosen: prometheus.NewDesc("jeton_outage_seconds", "The outage time that a service has chosen.", []string{"service"}, nil),
		left:   prometheus.NewDesc("jeton_outage_remaining_seconds", "The time that is left while a service runs on its outage time.", []string{"service", "at"}, nil),
	}
}

// Describe implements prometheus.Collector.
func (c *outageCollector) Describe(out chan<- *prometheus.Desc) {
	out <- c.chosen
	out <- c.left
}

// Collect implements prometheus.Collector.
func (c *outageCollector) Collect(out chan<- prometheus.Metric) {
	add := func(d *prometheus.Desc, value time.Duration, labels ...string) {
		if value > 0 {
			out <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value.Seconds(), labels...)
		}
	}
	series := namespaceSeries{}
	for _, o := range c.read() {
		if !series.admit(o.Service) {
			continue
		}
		add(c.chosen, time.Duration(o.Length)*time.Millisecond, o.Service)
		add(c.left, time.Until(time.UnixMilli(o.NodeUntil)), o.Service, "node")
		add(c.left, time.Until(time.UnixMilli(o.GuardUntil)), o.Service, "lost_guard")
	}
}
