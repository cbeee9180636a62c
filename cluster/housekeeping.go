package cluster

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"jeton/client/sleep"
	"jeton/cluster/formation"
	"jeton/cluster/peer"
)

// housekeep runs the background tasks, such as becoming ready as a leader, finishing
// removals and announcing new addresses.
func (c *Cluster) housekeep() {
	events := make(chan raft.Observation, 16)
	observer := raft.NewObserver(events, false, func(o *raft.Observation) bool {
		switch o.Data.(type) {
		case raft.LeaderObservation, raft.RaftState:
			return true
		}
		return false
	})
	c.raft.RegisterObserver(observer)
	defer c.raft.DeregisterObserver(observer)
	// Events may coalesce or be dropped; the tick looks again in any case.
	disconnected := c.disconnected.wait()
	var lost time.Time // when a member last closed its connections
	for {
		tick, written, surveyed := c.pace()
		// A dying process may close its connections before its port, so look again soon.
		tick = min(tick, max(time.Since(lost), c.timing.Heartbeat/askAgain))
		select {
		case <-events:
			c.leadership.notify()
		case <-time.After(tick):
		case <-written:
		case <-surveyed:
		case <-disconnected:
			disconnected, lost = c.disconnected.wait(), time.Now()
		case <-c.ctx.Done():
			return
		}
		c.upkeep.stopIfBroken()
		c.once(&c.busy.ready, c.becomeReady)
		c.once(&c.busy.election, c.replaceLeader)
		c.once(&c.busy.settle, c.settle)
		c.once(&c.busy.removals, c.membership.finishRemovals)
		c.once(&c.busy.removal, c.ownRemoval.check)
		c.once(&c.busy.members, c.keepMembers)
		c.once(&c.busy.addresses, c.announcer.keepAddresses)
		c.once(&c.busy.level, c.raiseLevel)
		c.once(&c.busy.leader, c.reachability.callLeader)
		c.once(&c.busy.seeds, c.askSeeds)
		c.once(&c.busy.move, c.announcer.noticeMove)
		c.once(&c.busy.copy, func() { c.copyGuard.stopIfCopy(c.addresses(c.cfg.Self.ID)...) })
		c.once(&c.busy.disk, c.checkDisk)
		c.once(&c.busy.files, c.upkeep.check)
		c.once(&c.busy.stall, c.reportStall)
		c.once(&c.busy.machine, c.stepDown.checkMachine)
		c.once(&c.busy.commits, c.faults.checkCommits)
		c.once(&c.busy.others, c.findOthers)
		c.once(&c.busy.report, c.leaderReport.update)
	}
}

// once runs a task in the background, unless it is still running.
func (c *Cluster) once(busy *atomic.Bool, f func()) {
	if busy.CompareAndSwap(false, true) {
		c.background.Go(func() {
			defer busy.Store(false)
			f()
		})
	}
}

// keepMembers records what the registry says about members.
func (c *Cluster) keepMembers() {
	servers := c.configuration()
	err := c.port.KeepMembers(c.index(), c.cfg.Registry, func(id string) bool { return hasServer(servers, id) })
	if err != nil {
		c.log.Warn("the list of members could not be written; trying again", "error", err)
	}
}

// askSeeds looks for the members at the seed hosts while there is no leader: if all
// addresses have changed, no member knows the new ones.
func (c *Cluster) askSeeds() {
	if len(c.cfg.Hosts) == 0 || c.leaderID() != "" {
		return
	}
	sleep.For(c.ctx, 2*c.timing.Heartbeat) // an election is no reason to ask
	if c.leaderID() != "" {
		return
	}
	hosts := c.seedHosts()
	var asking sync.WaitGroup
	for _, address := range hosts.Addresses(c.ctx) {
		asking.Go(func() {
			id, err := c.port.MemberAt(c.ctx, address)
			if err != nil || id == c.cfg.Self.ID || !c.inCluster(id) || slices.Contains(c.book.Lookup(id), address) {
				return
			}
			c.log.Info(c.name(id)+" was found at another address through discovery.seed_hosts", "address", address)
			if err := c.book.Learn(peer.Node{ID: id, TransportAddress: address}); err != nil {
				c.log.Warn("the address book could not be written", "error", err)
			}
		})
	}
	asking.Wait()
}

func (c *Cluster) seedHosts() formation.Seeds {
	return formation.Seeds{Hosts: c.cfg.Hosts, Secret: c.cfg.Secret, Dial: c.cfg.Dial, Lookup: c.cfg.Lookup}
}

// findOthersEvery is how often a node looks for other clusters at the seed hosts. After
// it has found one it looks again after othersGone, because somebody is about to fix
// that.
const findOthersEvery, othersGone = 10 * time.Second, 5 * time.Second

// findOthers looks for members of other clusters at the seed hosts: all nodes there were
// meant to form one cluster.
func (c *Cluster) findOthers() {
	if c.cfg.Secret == nil || len(c.cfg.Hosts) == 0 || c.cfg.Others == nil || c.leaderID() == "" || c.clusterName() == "" {
		return
	}
	hosts := c.seedHosts()
	hosts.Skip = c.healthyAt // a probe costs a TLS handshake
	others := slices.DeleteFunc(hosts.Members(c.ctx), func(m formation.Member) bool {
		return m.Cluster == "" || m.Cluster == c.clusterName()
	})
	if c.ctx.Err() == nil {
		c.cfg.Others(others)
	}
	if len(others) > 0 {
		sleep.For(c.ctx, othersGone)
	} else {
		sleep.For(c.ctx, findOthersEvery)
	}
}

// healthyAt reports whether the address is that of a healthy member.
func (c *Cluster) healthyAt(address string) bool {
	o, ok := c.Overview()
	return ok && slices.ContainsFunc(c.cfg.Registry.Nodes(), func(n peer.Node) bool {
		return n.TransportAddress == address && o.Members[n.ID].Healthy
	})
}

func (c *Cluster) clusterName() string {
	if c.cfg.Cluster == nil {
		return ""
	}
	return c.cfg.Cluster()
}
