package node

import (
	"os"
	"time"

	"jeton/cluster"
	"jeton/cluster/clocks"
)

// clockFile has the time that the node had reached when it last ran.
const clockFile = "clock.json"

// openClock must be called before Raft is opened, which writes to the log.
func (n *Node) openClock() *clocks.Clock {
	lastRun := n.opts.Now()
	if log, err := os.Stat(n.id.path(raftLog)); err == nil {
		lastRun = log.ModTime()
	}
	machine := n.leaseClock()
	if machine == nil {
		machine = cluster.SystemClock()
	}
	return clocks.New(clocks.Config{
		Self:    n.adapter.self.ID,
		Wall:    n.opts.Now,
		Boot:    func() time.Duration { return machine().Boot },
		Ask:     n.adapter.Ask,
		File:    n.id.path(clockFile),
		LastRun: lastRun,
		Logger:  n.log,
	})
}

// leaseClock returns nil for the clocks of the operating system.
func (n *Node) leaseClock() func() cluster.Reading {
	boot := n.opts.Machine.Clock
	if boot == nil {
		return nil
	}
	return func() cluster.Reading {
		return cluster.Reading{Boot: boot(), Wall: time.Duration(time.Now().UnixNano())}
	}
}
