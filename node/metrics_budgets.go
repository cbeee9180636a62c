package node

import (
	"github.com/prometheus/client_golang/prometheus"

	"jeton/auth/budget"
)

// budgetCollector has the usage of each budget. It comes from the replicated state, so every node reports it.
type budgetCollector struct {
	read        func() budget.Report
	used, limit *prometheus.Desc
}

func newBudgetCollector(read func() budget.Report) *budgetCollector {
	// Prometheus sets the label namespace itself for the targets that it finds in Kubernetes.
	return &budgetCollector{
		read: read,
		used: prometheus.NewDesc("jeton_budget_used_bytes", "What a namespace, or a pattern of namespaces, takes for stored data or for logins.",
			[]string{"budget", "of"}, nil),
		limit: prometheus.NewDesc("jeton_budget_limit_bytes", "What each budget allows for stored data or for logins; it follows from namespace.budget.",
			[]string{"of"}, nil),
	}
}

// Describe implements prometheus.Collector.
func (c *budgetCollector) Describe(out chan<- *prometheus.Desc) {
	out <- c.used
	out <- c.limit
}

// Collect implements prometheus.Collector.
func (c *budgetCollector) Collect(out chan<- prometheus.Metric) {
	add := func(d *prometheus.Desc, bytes int64, labels ...string) {
		out <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, float64(bytes), labels...)
	}
	report := c.read()
	add(c.limit, report.Budget, "stored")
	add(c.limit, report.LoginLimit, "logins")
	for _, u := range report.Namespaces {
		add(c.used, u.Bytes, u.Name, "stored")
		add(c.used, u.Logins, u.Name, "logins")
	}
}
