package cluster

import (
	"context"
	"fmt"
	"math"

	"github.com/hashicorp/raft"

	"jeton/cluster/internal/raftshim"
	"jeton/cluster/raftstore"
)

func (c *Cluster) raftLog() *raftstore.Logger {
	return raftstore.NewLogger(c.log.With("component", "raft"), c.withNames, func() bool { return c.ctx.Err() != nil })
}

// peerLog is the logger for parts that report only about other nodes.
func (c *Cluster) peerLog() *raftstore.Logger {
	return raftstore.NewLogger(c.log.With("component", "raft"), c.withNames, func() bool { return true })
}

func (c *Cluster) withNames(text string) string { return c.book.WithNames(text) }

func (c *Cluster) raftConfig(logger *raftstore.Logger) *raft.Config {
	conf := raft.DefaultConfig()
	conf.LocalID = raft.ServerID(c.cfg.Self.ID)
	conf.HeartbeatTimeout = c.timing.raftTimeout()
	conf.ElectionTimeout = c.timing.raftTimeout()
	conf.LeaderLeaseTimeout = c.timing.Heartbeat // well above idleGap
	conf.CommitTimeout = c.timing.Commit
	conf.SnapshotThreshold = math.MaxUint64 // takeSnapshots decides
	conf.TrailingLogs = math.MaxUint64      // compact decides
	conf.MaxAppendEntries = 128             // raftshim limits the bytes
	conf.BatchApplyCh = true
	conf.NoLegacyTelemetry = true
	conf.Logger = logger
	return conf
}

// openRaft starts Raft with its corrections. raftshim's stack.go says where each of this node's own layers belongs.
func (c *Cluster) openRaft(transport raftstore.Transport, conf *raft.Config) (err error) {
	if c.cfg.Bootstrap {
		if err := raftshim.Bootstrap(conf, c.store, transport); err != nil {
			return fmt.Errorf("bootstrap the cluster: %w", err)
		}
	}
	c.disk.journaled = c.store.EndsInJournal
	c.fsm = raftstore.NewFSM(c.cfg.Machine, c.cfg.Fatal)
	c.shim, err = raftshim.Open(c.ctx, raftshim.Config{
		Raft:          conf,
		FSM:           c.fsm,
		Store:         c.store,
		Transport:     transport,
		Dir:           c.cfg.Dir,
		Heartbeat:     c.timing.Heartbeat,
		RetryInterval: c.timing.Tick,
		PieceSize:     c.pieceSize,
		NewRaft:       c.newRaft,
		Node: raftshim.Node{
			Fatal:       c.cfg.Fatal,
			Retrying:    c.disk.retries,
			Installing:  c.cfg.Installing,
			WaitForDisk: c.waitForDisk,
			RefusesVote: c.refusesPreVote,
			LeadsIn:     c.leadsIn,
			Applied:     c.index,
		},
		Layers: raftshim.Layers{
			Stall:       func(t raftstore.Transport) raftstore.Transport { return stallTransport{t, c} },
			Idle:        func(t *raftshim.EarlyTransport) raftstore.Transport { return &idleTransport{EarlyTransport: t, c: c} },
			WatchLog:    func(l raft.LogStore) raft.LogStore { return watchedLog{l, &c.disk} },
			WatchStable: func(s raft.StableStore) raft.StableStore { return watchedStable{s, &c.disk} },
			Frugal:      func(s raft.SnapshotStore) raft.SnapshotStore { return frugalSnapshots{s, c} },
		},
	})
	if err != nil {
		return fmt.Errorf("open Raft: %w", err)
	}
	c.raft = c.shim.Raft
	c.store.RetryUntil(c.ctx)
	c.background.Go(c.shim.Run)
	return nil
}

// logPosition is an index in a term, as members report it to each other.
type logPosition struct {
	Index uint64 `json:"index"`
	Term  uint64 `json:"term,omitempty"` // 0: not known
}

// applied is the index, which this node has applied, as a leader reports it to a member.
func (c *Cluster) applied(index uint64) logPosition {
	term := c.raft.CurrentTerm()
	if c.raft.State() != raft.Leader || c.raft.CurrentTerm() != term {
		term = 0
	}
	return logPosition{index, term}
}

// futureFunc is a raft.Future that is done when the function returns.
type futureFunc func() error

// Error implements raft.Future.
func (f futureFunc) Error() error { return f() }

// await returns the error of the future, or that of ctx: Raft never answers some futures
// that are open when it shuts down.
func await(ctx context.Context, f raft.Future) error {
	done := make(chan error, 1)
	go func() { done <- f.Error() }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}
