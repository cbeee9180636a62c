package ops

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"runtime/debug"
	"time"

	"golang.org/x/sync/errgroup"

	"jeton/auth"
	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/ops/backup"
)

// staging is one attempt to restore a backup.
type staging struct {
	service *Service
	perm    auth.Permission
	commit  *fsm.CommitRestore
	upload  *upload
	budget  memoryBudget
	// proposal runs at most one propose, which writes to commit.Chunks, commit.Digest and budget. Wait for it
	// before you use those.
	proposal errgroup.Group

	returnsAll     bool  // see beginReview
	untilDiskCheck int64 // bytes; see checkDisks
}

// stageAll stages the whole backup, in entries that are small enough not to delay others. It reads the next chunk
// while the cluster stores the previous one, so it notices a refusal one chunk late.
func (st *staging) stageAll(ctx context.Context, in *backup.Reader) (err error) {
	defer func() { err = cmp.Or(st.proposal.Wait(), err) }()
	var c chunk
	var text []byte
	for {
		record, err := in.Next()
		if errors.Is(err, io.EOF) {
			return st.stage(ctx, c)
		}
		if err != nil {
			return err
		}
		if st.returnsAll && record.User != nil && record.User.Name == st.commit.Reserved {
			record.User.Password = "" // so it keeps its present password, at every feature level
		}
		if text, err = record.AppendJSON(text[:0]); err != nil {
			return err
		}
		if !c.takes(len(text), st.upload.read) {
			if err := st.stage(ctx, c); err != nil {
				return err
			}
			c = chunk{start: st.upload.read, text: c.text[:0], list: make([]fsm.Restorable, 0, len(c.list))}
		}
		c.add(record, text)
	}
}

// withoutEffect returns the error of a change to the stage. Staged records have no effect, so
// an unknown outcome counts as "nothing happened".
func withoutEffect(err error) error {
	if errors.Is(err, peer.ErrOutcomeUnknown) {
		return peer.ErrNoLeader
	}
	return err
}

// stage waits for the previous chunk, and begins to propose this one. The caller may reuse c.text.
func (st *staging) stage(ctx context.Context, c chunk) error {
	if err := st.proposal.Wait(); err != nil {
		return err
	}
	if err := st.checkRoom(ctx, c.footprint); err != nil {
		return err
	}
	if err := st.checkDisks(ctx, c); err != nil {
		return err
	}
	digest := c.digest()
	st.proposal.Go(func() error { return st.propose(ctx, c, digest) })
	return nil
}

func (st *staging) propose(ctx context.Context, c chunk, digest string) (err error) {
	defer func() { // as in a request's own goroutine, a panic must not end the node
		if cause := recover(); cause != nil {
			err = fmt.Errorf("panic: %v\n%s", cause, debug.Stack())
		}
	}()
	code, _, err := st.perm.Propose(ctx, &fsm.StageRestore{
		Stage: st.commit.Stage, Seq: st.commit.Chunks, Now: st.service.now().UnixMilli(), Digest: digest, Records: c.list,
	})
	switch {
	case err != nil:
		return withoutEffect(err)
	case code == fsm.NotFound:
		return errOtherRestore
	case code == fsm.Full:
		return &auth.ArgumentError{Reason: "the backup is larger than a restore may stage; nothing was changed"}
	case code != fsm.OK && code != fsm.Unchanged:
		return &auth.ArgumentError{Reason: "the backup has a record that this release cannot restore; nothing was changed"}
	}
	st.budget.staged = st.budget.staged.plus(c.footprint)
	st.commit.Chunks++
	st.commit.Digest = fsm.ChainDigest(st.commit.Digest, digest)
	return nil
}

var errOtherRestore = &NodeError{NodeConflict, "another restore has replaced this one, which has changed nothing; check GET /_jeton/backup/_restore, and retry if necessary"}

// drop tries to drop the stage. If that fails, it is dropped after a while, or by the
// next restore.
func (st *staging) drop(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
	defer cancel()
	perm := st.perm.Irrevocable() // even if the caller was revoked meanwhile
	if _, _, err := perm.Propose(ctx, &fsm.DropRestore{Stage: st.commit.Stage}); err != nil {
		st.service.logger.Debug("cannot drop the staged records of a restore; they are dropped later", "error", err)
	}
}

// chunkSize is the size at which a chunk is full, in bytes. A smaller chunk is followed by a
// record of nearly three times that size, so the largest backup never needs more chunks
// than a stage may have.
const chunkSize = backup.MaxSize / fsm.MaxStagedChunks

// chunk has the records of one entry.
type chunk struct {
	footprint
	list  []fsm.Restorable
	text  []byte // the records' lines
	start int64  // how many bytes of the backup had been read before it
}

// takes reports whether a record of that size belongs in this chunk, once that many bytes of the
// backup are read. Those count too, because a backup has some fields only once for many records.
func (c *chunk) takes(size int, read int64) bool {
	return len(c.list) == 0 || min(int64(len(c.text)), read-c.start) < chunkSize && len(c.text)+size <= backup.MaxRecord
}

func (c *chunk) add(record fsm.Restorable, text []byte) {
	c.list, c.text = append(c.list, record), append(append(c.text, text...), '\n')
	c.footprint = c.plus(footprintOf(record, len(text)))
}

func (c *chunk) digest() string {
	sum := sha256.Sum256(c.text)
	return hex.EncodeToString(sum[:])
}
