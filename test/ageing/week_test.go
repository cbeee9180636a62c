//go:build linux

package ageing

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"jeton/internal/testing/testkit"
)

// week is the plan of a run. Its times are in minutes.
type week struct {
	rule    string // the name of the rule that admits the callers, which each count in the log repeats
	cycle   int    // from one snapshot to the next: the time in which the traffic writes 16 MiB
	minutes int
}

func planWeek() week {
	if !testkit.Ageing.Chosen() { // the longest name ages the log four times as fast
		return week{rule: strings.Repeat("x", 256), cycle: 12, minutes: 5 * 12}
	}
	return week{rule: "callers", cycle: 48, minutes: length(5*48, 7*24*60)}
}

// day is at least two cycles long, because the log needs that time to reach its lasting size.
func (w week) day() int { return max(w.minutes/7, 2*w.cycle) }

// startIsDue spreads six starts over the last cycle of a day, because a start costs most just before a snapshot.
func (w week) startIsDue(minutesLeftInDay int) bool {
	return 0 <= minutesLeftInDay && minutesLeftInDay < w.cycle && minutesLeftInDay%(w.cycle/6) == 0
}

// The week is compressed: a minute ends as soon as its calls are stored. The nodes' clocks are real, so the statistics
// have one day's counts instead of seven, no daily task runs, and backups and renewals follow real time.
func TestAWeekOfTrafficLeavesDiskAndStartBounded(t *testing.T) {
	t.Parallel()
	// Access tokens expire early, or the state would have those of the whole week.
	c := startCluster(t, readChart(t), "xpack.security.authc.token.timeout=5s")
	week := planWeek()
	traffic, minutes, day := startTraffic(c, week.rule), week.minutes, week.day()

	var firstDay, lastDay starts
	began := time.Now()
	for minute := 1; minute <= minutes; minute++ {
		traffic.playMinute(minute)
		must(t, c.checkBound(usualBound))
		switch {
		case week.startIsDue(day - minute):
			firstDay.measure(c)
		case week.startIsDue(minutes - minute):
			lastDay.measure(c)
		}
		if minute%day == 0 || minute == minutes {
			t.Logf("minute %d, after %.0f s:", minute, time.Since(began).Seconds())
			c.logDisks()
		}
	}

	compareStarts(t, "allocated memory", firstDay.allocated, lastDay.allocated)
	if testkit.Ageing.Chosen() { // even processor time depends on what else the machine does
		compareStarts(t, "processor time", firstDay.times, lastDay.times)
	}
	testkit.Eventually(t, "a renewal", func() bool {
		traffic.renewIfDue(c.node(0))
		return traffic.renewals > 0
	})
	testkit.Eventually(t, "a scheduled backup", func() bool { return len(c.node(0).files("backups/*.backup")) > 0 })
	t.Logf("%d calls, %d logins, %d renewals, %d backups at a node; the nodes with guards used %s and %s of processor time",
		traffic.stored, minutes, traffic.renewals, len(c.node(0).files("backups/*.backup")), c.node(0).processorTime(), c.node(1).processorTime())
	if warnings := c.warnings(); strings.Contains(warnings, "path.data") {
		t.Errorf("the chart's volume is too small: %s", warnings)
	}
	c.waitGreen()
}

// starts are the costs of one day's starts. A start allocates memory for each entry that it verifies or replays.
type starts struct {
	times     []time.Duration
	allocated []size
}

func compareStarts[Cost ~int64](t *testing.T, what string, firstDay, lastDay []Cost) {
	ratio := float64(slices.Max(lastDay)) / float64(slices.Max(firstDay))
	t.Logf("%s of starts: first day %v, last day %v; ratio of the largest %.2f", what, firstDay, lastDay, ratio)
	if ratio > 1.5 {
		t.Errorf("the last day's costliest start takes %.2f times the %s of the first day's, want at most 1.5", ratio, what)
	}
}

// measure kills the node without guards, and records what it needs to serve the current state again.
func (s *starts) measure(c *cluster) {
	n := c.node(nodesWithGuards)
	n.Kill()
	n.Start(n.flags...)
	n.Ready()
	testkit.Eventually(c.t, n.Name+" to accept a token", func() error { return n.send(c.admin, "GET /_security/_authenticate", "").err })
	s.times = append(s.times, n.processorTime())

	metrics := n.send(c.admin, "GET /metrics", "")
	_, value, _ := strings.Cut(string(metrics.body), "\ngo_memstats_alloc_bytes_total ")
	var allocated float64
	_, err := fmt.Sscan(value, &allocated)
	must(c.t, errors.Join(metrics.err, err))
	s.allocated = append(s.allocated, size(allocated))
}

func (n *node) processorTime() time.Duration {
	clock := int32(^n.Cmd.Process.Pid<<3 | 2) // as from clock_getcpuclockid(3)
	var used unix.Timespec
	must(n.t, unix.ClockGettime(clock, &used))
	return time.Duration(used.Nano()).Round(time.Millisecond)
}
