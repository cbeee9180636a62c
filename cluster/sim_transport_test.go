package cluster

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// simTransport is Raft's side of a simWire.
type simTransport struct{ *simWire }

func (t simTransport) Consumer() <-chan raft.RPC                               { return t.consumer }
func (t simTransport) LocalAddr() raft.ServerAddress                           { return raft.ServerAddress(t.id) }
func (t simTransport) EncodePeer(_ raft.ServerID, a raft.ServerAddress) []byte { return []byte(a) }
func (t simTransport) DecodePeer(b []byte) raft.ServerAddress                  { return raft.ServerAddress(b) }

func (t simTransport) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

// SetHeartbeatHandler does nothing, as with the real transport
// (docs/internals/decisions.md#no-heartbeat-fast-path).
func (t simTransport) SetHeartbeatHandler(func(raft.RPC)) {}

// Close implements raft.WithClose.
func (t simTransport) Close() error {
	t.once.Do(func() { close(t.closed) })
	t.kill()
	return nil
}

func (t simTransport) AppendEntries(_ raft.ServerID, to raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	copied := *args
	return carryRPC(t, to, &copied, nil, resp)
}

func (t simTransport) RequestVote(_ raft.ServerID, to raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	return carryRPC(t, to, args, nil, resp)
}

func (t simTransport) RequestPreVote(_ raft.ServerID, to raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	return carryRPC(t, to, args, nil, resp)
}

func (t simTransport) TimeoutNow(_ raft.ServerID, to raft.ServerAddress, args *raft.TimeoutNowRequest, resp *raft.TimeoutNowResponse) error {
	return carryRPC(t, to, args, nil, resp)
}

func (t simTransport) InstallSnapshot(_ raft.ServerID, to raft.ServerAddress, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	image, err := io.ReadAll(data)
	if err != nil {
		return err
	}
	gap := &simGap{from: t.simWire, to: t.net.wire(string(to))}
	defer gap.abandoned.Store(true)
	half := len(image) / 2
	return carryRPC(t, to, args, io.MultiReader(bytes.NewReader(image[:half]), gap, bytes.NewReader(image[half:])), resp)
}

// simGap is an empty reader between the two halves of a snapshot. The second half travels separately, so the
// receiver waits for it during a partition, even after the sender has given up.
type simGap struct {
	from, to  *simWire
	abandoned atomic.Bool // the sender has closed the connection
	err       error       // of the first Read
}

// Read implements io.Reader.
func (g *simGap) Read([]byte) (int, error) {
	if g.err == nil {
		g.err = cmp.Or(g.from.net.midway(g.from.id, g.to.id), io.EOF)
		if !g.from.net.travel(g.from, g.to, g.to.closed) || g.abandoned.Load() {
			g.err = io.ErrUnexpectedEOF
		}
	}
	return 0, g.err
}

// simPatience is how long Raft waits for an answer: longer than most partitions.
const simPatience = 600 * time.Millisecond

func carryRPC[T any](t simTransport, to raft.ServerAddress, command any, data io.Reader, resp *T) error {
	ctx, cancel := context.WithTimeout(t.ctx, simPatience)
	defer cancel()
	far := t.net.wire(string(to))
	if !t.net.travel(t.simWire, far, ctx.Done()) {
		return errSimTimeout
	}
	if t.net.isHeld(string(to), command) {
		<-ctx.Done()
		return errSimTimeout
	}
	answer := make(chan raft.RPCResponse, 1)
	rpc := raft.RPC{Command: command, Reader: data, RespChan: answer}
	if !far.take(ctx, rpc) {
		return errSimTimeout
	}
	select {
	case r := <-answer:
		if !t.net.travel(far, t.simWire, ctx.Done()) {
			return errSimTimeout
		}
		if r.Error != nil {
			return r.Error
		}
		*resp = *r.Response.(*T)
		return nil
	case <-ctx.Done():
		return errSimTimeout
	case <-far.closed:
		return errSimTimeout
	}
}

// take hands an RPC to the node's Raft.
func (w *simWire) take(ctx context.Context, rpc raft.RPC) bool {
	select {
	case w.consumer <- rpc:
		return true
	case <-ctx.Done():
		return false
	case <-w.closed:
		return false
	}
}
