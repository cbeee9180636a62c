package cluster

import (
	"context"
	"errors"
	"strconv"
	"time"

	"github.com/hashicorp/raft"
	autopilot "github.com/hashicorp/raft-autopilot"
)

// autopilotRaft is Raft as autopilot may use it. Its changes of the members wait for the
// membership lock, and are checked again once they hold it.
type autopilotRaft struct{ c *Cluster }

var _ autopilot.Raft = autopilotRaft{}

// errNotAutopilots refuses changes that autopilot must not make.
var errNotAutopilots = errors.New("cluster: autopilot may not do that")

// AddVoter implements autopilot.Raft.
func (a autopilotRaft) AddVoter(id raft.ServerID, _ raft.ServerAddress, _ uint64, _ time.Duration) raft.IndexFuture {
	return done(a.c.membership.makeVoter(a.c.ctx, string(id)))
}

// DemoteVoter implements autopilot.Raft. It finishes a demotion that an earlier leader
// began.
func (a autopilotRaft) DemoteVoter(id raft.ServerID, _ uint64, _ time.Duration) raft.IndexFuture {
	ctx, cancel := context.WithTimeout(a.c.ctx, a.c.attempt(rpcRevoke))
	defer cancel()
	return done(a.c.membership.finishDemotion(ctx, string(id)))
}

// AddNonvoter implements autopilot.Raft. New nodes are added when they join.
func (autopilotRaft) AddNonvoter(raft.ServerID, raft.ServerAddress, uint64, time.Duration) raft.IndexFuture {
	return done(errNotAutopilots)
}

// RemoveServer implements autopilot.Raft. A server that was removed this way would keep
// its lease; autopilot uses RemoveFailedServer.
func (autopilotRaft) RemoveServer(raft.ServerID, uint64, time.Duration) raft.IndexFuture {
	return done(errNotAutopilots)
}

// LeadershipTransferToServer implements autopilot.Raft. Autopilot does not choose the
// leader.
func (autopilotRaft) LeadershipTransferToServer(raft.ServerID, raft.ServerAddress) raft.Future {
	return done(errNotAutopilots)
}

// GetConfiguration implements autopilot.Raft.
func (a autopilotRaft) GetConfiguration() raft.ConfigurationFuture {
	return a.c.raft.GetConfiguration()
}

// LastIndex implements autopilot.Raft.
func (a autopilotRaft) LastIndex() uint64 { return a.c.raft.LastIndex() }

// Leader implements autopilot.Raft. A server's address is its id.
func (a autopilotRaft) Leader() raft.ServerAddress { return raft.ServerAddress(a.c.leaderID()) }

// State implements autopilot.Raft.
func (a autopilotRaft) State() raft.RaftState { return a.c.raft.State() }

// Stats implements autopilot.Raft. Autopilot reads only this one of Raft's figures.
func (a autopilotRaft) Stats() map[string]string {
	return map[string]string{"last_log_term": strconv.FormatUint(a.c.lastLogTerm(), 10)}
}

// lastLogTerm is the term of the last entry of this node's log.
func (c *Cluster) lastLogTerm() uint64 {
	if term := c.raft.CurrentTerm(); c.shim.NewestTerm() == term {
		return term // the usual case; Stats formats all of Raft's figures
	}
	return lastTerm(c.raft.Stats())
}

// lastTerm returns the term of the last entry, in the log or at the end of a snapshot: a
// new node of an idle cluster may have a snapshot and no log.
func lastTerm(stats map[string]string) uint64 {
	number := func(key string) uint64 {
		n, _ := strconv.ParseUint(stats[key], 10, 64)
		return n
	}
	if number("last_snapshot_index") > number("last_log_index") {
		return number("last_snapshot_term")
	}
	return number("last_log_term")
}

// doneFuture is a future that has completed.
type doneFuture struct{ err error }

func done(err error) doneFuture { return doneFuture{err} }

// Error implements raft.Future.
func (f doneFuture) Error() error { return f.err }

// Index implements raft.IndexFuture. Autopilot does not use it.
func (doneFuture) Index() uint64 { return 0 }
