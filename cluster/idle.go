package cluster

import "time"

// Most of what an idle node costs is waking up, with cold caches. So it does its regular work
// when the leader's survey has woken it anyway, and less of it while nothing changes.

// idleAfter is for how many heartbeats the log must not have grown before a node is idle.
const idleAfter = 3

// idle reports whether this node has a leader, and its log does not grow.
func (c *Cluster) idle() bool {
	return c.leaderID() != "" && time.Since(*c.disk.writtenAt.Load()) > idleAfter*c.timing.Heartbeat
}

// pace returns how long housekeep may wait, and the events that end its wait sooner. It also makes
// an idle leader send half as many heartbeats.
func (c *Cluster) pace() (tick time.Duration, written, surveyed <-chan struct{}) {
	written = c.disk.written.wait()
	idle, timeout := c.idle(), c.timing.Heartbeat
	if idle && c.Leads() {
		timeout *= 2 // a leader sends a heartbeat after one or two tenths of it, later if the last one failed
	}
	if conf := c.raft.ReloadableConfig(); conf.HeartbeatTimeout != timeout {
		conf.HeartbeatTimeout, conf.ElectionTimeout = timeout, timeout
		_ = c.raft.ReloadConfig(conf) // both values are valid
	}
	if !idle {
		return c.timing.Tick, nil, nil
	}
	// Soon enough for replaceLeader to suspect a silent leader before it counts as lost.
	return max(c.timing.Tick, c.timing.Heartbeat*6/10), written, c.surveyed.wait()
}

// sleepAbout sleeps for 0.8 to 1.1 times d. The first survey in that window ends the sleep.
func (c *Cluster) sleepAbout(d time.Duration) {
	began, latest := time.Now(), time.After(d*11/10)
	for time.Since(began) < d*8/10 {
		select {
		case <-c.surveyed.wait():
		case <-latest:
		case <-c.ctx.Done():
			return
		}
	}
}
