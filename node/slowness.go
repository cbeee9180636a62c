package node

import (
	"errors"
	"os"

	"jeton/internal/system/errno"

	"github.com/prometheus/client_golang/prometheus"
)

// spareFiles is how many more files a node must be able to open. A node at its limit often has one or two for a moment.
const spareFiles = 4

// spareDescriptors returns an error if this process or its machine has run out of file descriptors.
func spareDescriptors() error {
	for range spareFiles {
		file, err := os.Open(os.DevNull)
		if errors.Is(err, errno.EMFILE) || errors.Is(err, errno.ENFILE) {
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
	diskWriteDesc  = prometheus.NewDesc("jeton_log_write_seconds", "The quickest small write to Raft's log in the last few seconds; 0 just after the start.", nil, nil)
	stepDownsDesc  = prometheus.NewDesc("jeton_leader_step_downs_total", "Times this node gave up its leadership because of a slow disk, stalled commits or a lack of file descriptors.", nil, nil)
)

// slownessCollector collects the metrics about slow disks and members.
type slownessCollector func() reading

// Describe implements prometheus.Collector.
func (slownessCollector) Describe(out chan<- *prometheus.Desc) {
	out <- slowMemberDesc
	out <- diskWriteDesc
	out <- stepDownsDesc
}

// Collect implements prometheus.Collector.
func (read slownessCollector) Collect(out chan<- prometheus.Metric) {
	r := read()
	if !r.open {
		return
	}
	out <- prometheus.MustNewConstMetric(diskWriteDesc, prometheus.GaugeValue, r.stats.DiskWrite.Seconds())
	out <- prometheus.MustNewConstMetric(stepDownsDesc, prometheus.CounterValue, float64(r.stats.StepDowns))
	for _, p := range r.overview.Slow {
		out <- prometheus.MustNewConstMetric(slowMemberDesc, prometheus.GaugeValue, 1, p.Node, p.Code)
	}
}
