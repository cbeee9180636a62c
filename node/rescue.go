package node

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync/atomic"
	"time"

	"jeton/client/sleep"
	"jeton/cluster"
	"jeton/internal/integrity"
	"jeton/internal/system/localfile"
)

// rescue is what a damaged node has in memory. It outlives the damaged run, because the disk may hold none of it,
// and one mistake can empty the disks of all nodes.
type rescue struct {
	plan     *repair       // nil unless the node waits
	certs    *certificates // with the node's identity
	recorded bool          // whether the plan was written

	state atomic.Pointer[lostState] // nil once a later run has caught up
}

// lostState is the state of a closed run that has lost its log.
type lostState struct {
	cluster *cluster.Cluster
	index   uint64
	saved   bool
}

// holdState remembers a run's state, unless an earlier run had applied more.
func (r *rescue) holdState(c *cluster.Cluster, index uint64) {
	if held := r.state.Load(); index > 0 && (held == nil || held.index <= index) {
		r.state.Store(&lostState{cluster: c, index: index})
	}
}

// persist writes whatever the data directory lacks. It waits if the whole directory has just been moved, because
// new files would be in the way of its return.
func (r *rescue) persist(ctx context.Context) error {
	if r.certs.id.lacks(identityFile) && r.plan.justMoved(r.certs.now()) {
		r.recorded = false
		return nil
	}
	return r.persistNow(ctx)
}

func (r *rescue) persistNow(ctx context.Context) error {
	id := r.certs.id
	if err := id.checkOwnDirectory(); err != nil {
		return err
	}
	return errors.Join(r.persistPlan(id), r.persistState(ctx, id))
}

// persistPlan writes the plan first, because an identity without a plan would let a start use an outdated log.
func (r *rescue) persistPlan(id *identity) error {
	if !r.recorded || id.lacks(repairFile) {
		r.recorded = false
		if err := errors.Join(localfile.MkdirPrivate(id.dir), integrity.WriteJSON(id.path(repairFile), r.plan)); err != nil {
			return err
		}
	}
	// Earlier releases would ignore the plan, and use the damaged log.
	err := errors.Join(id.setFormat(checkedFormat), r.certs.restoreFiles())
	r.recorded = err == nil
	return err
}

func (r *rescue) persistState(ctx context.Context, id *identity) error {
	state := r.state.Load()
	files, _ := fs.Glob(os.DirFS(id.path(savedDir)), "snapshots/*/state.bin") // the pattern is valid
	if state == nil || state.saved && files != nil {
		return nil
	}
	err := state.cluster.SaveStateTo(ctx, id.path(savedDir))
	if state.saved = err == nil; !state.saved {
		return fmt.Errorf("its state is only in memory, so do not stop it: %w", err)
	}
	r.certs.log.Info("this node has saved its state, in case `jeton node recover` needs it", "path", id.path(savedDir))
	return nil
}

// saveTimeout bounds how long a node waits for its disk between two runs, and when it stops.
const saveTimeout = time.Minute

// try calls persist or persistNow if the node waits, and logs a failure.
func (r *rescue) try(persist func(context.Context) error) {
	if r.plan == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), saveTimeout)
	defer cancel()
	if err := persist(ctx); err != nil {
		r.certs.log.Error(cannotPersist, "error", err)
	}
}

const cannotPersist = "this damaged node cannot write to its disk, and keeps trying while it runs; see " + integrity.Runbook

// lacksDisk reports whether the node waits without a usable data directory.
func (r *rescue) lacksDisk() bool { return r.plan != nil && !r.recorded }

// unsaved reports whether an exit would discard a state that is only in memory.
func (r *rescue) unsaved() bool {
	state := r.state.Load()
	return r.plan != nil && state != nil && !state.saved
}

// dropRescue deletes the saved state once this run has caught up. Until then the run has not applied its log, so
// it could save nothing if the fault returned.
func (n *Node) dropRescue() {
	r := &n.supervisor.rescue
	state := r.state.Load()
	r.certs = nil
	if n.resumed == nil && n.resumedErr == nil {
		_ = n.id.drop(resumedFile) // it belongs to a previous id, and every start tries again
	}
	if state == nil && n.id.lacks(savedDir) {
		return
	}
	n.background.Go(func() {
		for n.core.CatchUp(n.ctx) != nil {
			if !sleep.For(n.ctx, time.Second) {
				return
			}
		}
		if !r.state.CompareAndSwap(state, nil) { // the fault has returned
			return
		}
		if err := os.RemoveAll(n.id.path(savedDir)); err != nil {
			n.log.Warn("cannot delete the state that this node saved during a fault; delete it, because it contains keys", "error", err)
		}
	})
}
