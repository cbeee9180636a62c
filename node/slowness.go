package node

import (
	"errors"
	"os"
	"syscall"

	"github.com/prometheus/client_golang/prometheus"

	"jeton/cluster"
)

// spareFiles is how many more files a node must be able to open. A node at its limit often has one or two for a moment.
const spareFiles = 4

// spareDescriptors returns an error if this process or its machine has run out of file descriptors.
func spareDescriptors() error {
	for range spareFiles {
		file, err := os.Open(os.DevNull)
		if errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE) {
			return errors.Unwrap(err) // the path says nothing
		}
		if err == nil {
			defer file.Close()
		}
	}
	return nil
}

var (
	slowMemberDesc = prometheus.NewDesc("jeton_member_slow", "1 for each member that responds but does not keep up, as the leader reports. The code is that of `jeton status`.", []string{"member", "code"}, nil)
	diskWriteDesc  = prometheus.NewDesc("jeton_disk_write_seconds", "The quickest small write to Raft's log in the last few seconds; 0 just after the start.", nil, nil)
	stepDownsDesc  = prometheus.NewDesc("jeton_leader_step_downs_total", "Times this node gave up its leadership because of a slow disk, stalled commits or a lack of file descriptors.", nil, nil)
)

// slownessCollector returns nil until this node is part of a cluster.
type slownessCollector func() *cluster.Cluster

// Describe implements prometheus.Collector.
func (slownessCollector) Describe(out chan<- *prometheus.Desc) {
	out <- slowMemberDesc
	out <- diskWriteDesc
	out <- stepDownsDesc
}

// Collect implements prometheus.Collector.
func (current slownessCollector) Collect(out chan<- prometheus.Metric) {
	c := current()
	if c == nil {
		return
	}
	stats := c.Stats()
	out <- prometheus.MustNewConstMetric(diskWriteDesc, prometheus.GaugeValue, stats.DiskWrite.Seconds())
	out <- prometheus.MustNewConstMetric(stepDownsDesc, prometheus.CounterValue, float64(stats.StepDowns))
	overview, _ := c.Overview()
	for _, p := range overview.Slow {
		out <- prometheus.MustNewConstMetric(slowMemberDesc, prometheus.GaugeValue, 1, p.Node, p.Code)
	}
}
