package cluster

import (
	"time"

	"github.com/hashicorp/raft"
)

// memoryLimitLife is how long the limit of an unreachable voter still counts. A voter that is restarting must find a
// state that it can load, but a dead voter must not block changes forever.
const memoryLimitLife = 10 * time.Minute

// SmallestVoter returns the name and the memory limit of the smallest other voter, or 0 if no limit is known. It reads
// the latest overview of any leader, so that an election does not lift the limit.
func (c *Cluster) SmallestVoter() (name string, limit int64) {
	held := c.overview.Load()
	if held == nil {
		return "", 0
	}
	age := c.cfg.Clock().Boot - held.at
	for _, s := range c.configuration() {
		id := string(s.ID)
		m := held.Members[id]
		answered := m.Silence >= 0 && age+time.Duration(m.Silence)*time.Millisecond < memoryLimitLife
		counts := s.Suffrage == raft.Voter && id != c.cfg.Self.ID && answered && m.MemoryLimit > 0
		if counts && (limit == 0 || m.MemoryLimit < limit) {
			name, limit = c.name(id), m.MemoryLimit
		}
	}
	return name, limit
}
