package cluster

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/hashicorp/raft"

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
	conf.HeartbeatTimeout = c.timing.Heartbeat
	conf.ElectionTimeout = c.timing.Heartbeat
	conf.LeaderLeaseTimeout = c.timing.Heartbeat // well above idleGap
	conf.CommitTimeout = c.timing.Commit
	conf.SnapshotThreshold = math.MaxUint64 // takeSnapshots decides
	conf.TrailingLogs = math.MaxUint64      // compact decides
	conf.MaxAppendEntries = 128             // pieceTransport limits the bytes
	conf.BatchApplyCh = true
	conf.NoLegacyTelemetry = true
	conf.Logger = logger
	return conf
}

// bootstrap writes the first entry of the log, once. raft.BootstrapCluster writes a term
// before it, and refuses a log that has a term. If the node was killed in between,
// bootstrap writes the entry itself.
func (c *Cluster) bootstrap(transport raft.Transport, conf *raft.Config) error {
	self := raft.Server{ID: conf.LocalID, Address: raft.ServerAddress(c.cfg.Self.ID)}
	alone := raft.Configuration{Servers: []raft.Server{self}}
	err := raft.BootstrapCluster(conf, c.store.Log, c.store.Stable, c.store.Snapshots, transport, alone)
	if !errors.Is(err, raft.ErrCantBootstrap) {
		return err
	}
	last, err := c.store.Log.LastIndex()
	if err != nil || last > 0 {
		return err
	}
	snapshots, err := c.store.Snapshots.List()
	if err != nil || len(snapshots) > 0 {
		return err
	}
	return c.store.Log.StoreLog(&raft.Log{Index: 1, Term: 1, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(alone)})
}

func (c *Cluster) openRaft(transport raftstore.Transport, conf *raft.Config) error {
	if c.cfg.Bootstrap {
		if err := c.bootstrap(transport, conf); err != nil {
			return fmt.Errorf("bootstrap the cluster: %w", err)
		}
	}
	c.commits.resume(c.store.Log)
	var err error
	c.fsm = raftstore.NewFSM(c.cfg.Machine, c.cfg.Fatal)
	pieces := &pieceTransport{Transport: stallTransport{deposedTransport{raftstore.WithoutBoundary(transport), c}, c}, size: c.pieceSize}
	early := newEarlyTransport(pieces)
	voting := votingTransport{&idleTransport{earlyTransport: early, c: c}, c.toRaft}
	log := earlyLog{watchedLog{&retryLog{LogStore: haltingLog{c.store.Log, c}, c: c}, &c.disk, c.commits.wrote}, early, c}
	stable := &orderedVotes{StableStore: insistentTerm{watchedStable{c.store.Stable, &c.disk}, c}}
	frugal := frugalSnapshots{c.store.Snapshots, c}
	c.receiver = &receiver{c: c, store: frugal, transport: transport, logger: c.raftLog(), complete: make(chan *incomingSnapshot)}
	snapshots := receivedSnapshots{newestSnapshot{frugal}, c.receiver}
	c.opening.Add(1)
	c.raft, err = c.startRaft(func() (*raft.Raft, error) { return c.newRaft(conf, c.fsm, log, stable, snapshots, voting) })
	c.opening.Done()
	if err != nil {
		return fmt.Errorf("open Raft: %w", err)
	}
	c.store.RetryUntil(c.ctx)
	c.background.Go(func() { c.deliver(voting) })
	c.background.Go(c.commits.run)
	return nil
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

// votingTransport lets this node vote for a candidate that is missing in its own
// configuration, or is a non-voter there. Such a candidate may be newer than this node's
// log, and this vote may be the one that completes a majority (Raft's dissertation, 4.1).
// hashicorp/raft v1.7.3 refuses it, to keep out removed servers that still campaign. Here
// those cannot connect.
type votingTransport struct {
	raftstore.Transport
	rpcs chan raft.RPC
}

// Consumer implements raft.Transport.
func (t votingTransport) Consumer() <-chan raft.RPC { return t.rpcs }

// deliver passes what the transport receives to Raft until the cluster is closed.
func (c *Cluster) deliver(t votingTransport) {
	received := t.Transport.Consumer()
	for {
		select {
		case rpc := <-received:
			c.rpcWaits.Store(true)
			c.waitForDisk()
			if answered := c.correct(&rpc); !answered {
				select {
				case t.rpcs <- rpc:
				case <-c.ctx.Done():
					return
				}
			}
			c.rpcWaits.Store(false)
		case snapshot := <-c.receiver.complete:
			c.rpcWaits.Store(true)
			c.waitForDisk()
			c.receiver.install(snapshot)
			c.rpcWaits.Store(false)
		case <-c.ctx.Done():
			return
		}
	}
}

// correct changes another node's message where Raft would handle it wrongly, or answers it in Raft's
// place. Raft only looks a candidate's id up in the configuration; the vote goes to the candidate's
// address.
func (c *Cluster) correct(rpc *raft.RPC) (answered bool) {
	switch request := rpc.Command.(type) {
	case *raft.AppendEntriesRequest:
		corrected, err := c.correctAppend(request)
		if err != nil {
			rpc.Respond(nil, err)
			return true
		}
		rpc.Command = corrected
	case *raft.InstallSnapshotRequest:
		c.receiver.receive(*rpc, request)
		return true
	case *raft.RequestVoteRequest:
		c.voteAsked.Store(new(time.Now()))
		changed := *request
		changed.ID = c.anyVoter(changed.ID)
		changed.LeadershipTransfer = changed.LeadershipTransfer || c.staleLeader() != ""
		rpc.Command = &changed
	case *raft.RequestPreVoteRequest:
		changed := *request
		if c.reachability.refusesVote(string(changed.ID)) {
			changed.Term = 0 // refused, like any from an earlier term
		}
		changed.ID = c.anyVoter(changed.ID)
		if stale := c.staleLeader(); stale != "" {
			changed.Addr = []byte(stale) // a pre-vote is not stored, so its candidate does not matter
		}
		rpc.Command = &changed
	}
	return false
}

// staleLeader returns the leader for whose sake Raft would refuse votes forever, or "". In hashicorp/raft v1.7.3,
// a node that campaigns after TimeoutNow stays a candidate when it hears from the winner, and only a follower
// forgets a leader that has fallen silent.
func (c *Cluster) staleLeader() raft.ServerAddress {
	if c.raft.State() != raft.Candidate || time.Since(c.raft.LastContact()) < c.timing.Heartbeat {
		return ""
	}
	address, _ := c.raft.LeaderWithID()
	return address
}

// giveRaft gives this node's Raft a message, as if another node had sent it, but without the
// corrections of deliver. There is no response once the cluster is closed.
func (c *Cluster) giveRaft(message raft.WithRPCHeader) <-chan raft.RPCResponse {
	return c.giveRaftRPC(raft.RPC{Command: message})
}

// giveRaftRPC is giveRaft for a message that may have a body.
func (c *Cluster) giveRaftRPC(rpc raft.RPC) <-chan raft.RPCResponse {
	response := make(chan raft.RPCResponse, 1)
	rpc.RespChan = response
	select {
	case c.toRaft <- rpc:
	case <-c.ctx.Done():
	}
	return response
}

// headerOf returns the header of the node's messages.
func headerOf(id string) raft.RPCHeader {
	return raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(id), Addr: []byte(id)}
}

// anyVoter returns a voter of this node's configuration, or the candidate if there is
// none.
func (c *Cluster) anyVoter(candidate []byte) []byte {
	for _, s := range c.configuration() {
		if s.Suffrage == raft.Voter {
			return []byte(s.ID)
		}
	}
	return candidate
}
