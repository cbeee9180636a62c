package node

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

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

	lost  *cluster.Cluster // the closed run whose log is lost, or nil
	saved bool             // whether the state of lost was written
}

// keep writes whatever the data directory lacks.
func (r *rescue) keep(ctx context.Context) error {
	id := r.certs.id
	if err := id.checkOwnDirectory(); err != nil {
		return err
	}
	if id.lacks(identityFile) && r.plan.justMoved(r.certs.now()) {
		r.recorded = false
		return nil // the whole directory is elsewhere, and new files would be in its way
	}
	return errors.Join(r.keepPlan(id), r.keepState(ctx, id))
}

// keepPlan writes the plan before the identity, without which no start can use an outdated log.
func (r *rescue) keepPlan(id *identity) error {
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

func (r *rescue) keepState(ctx context.Context, id *identity) error {
	if r.lost == nil {
		return nil
	}
	if files, _ := fs.Glob(os.DirFS(id.path(savedDir)), "snapshots/*/state.bin"); r.saved && files != nil { // the pattern is valid
		return nil
	}
	err := r.lost.SaveStateTo(ctx, id.path(savedDir))
	if r.saved = err == nil; !r.saved {
		return fmt.Errorf("its state is only in memory, so do not stop it: %w", err)
	}
	r.certs.log.Info("this node has saved its state, in case `jeton node recover` needs it", "path", id.path(savedDir))
	return nil
}

// lacksDisk reports whether the node waits without a usable data directory.
func (r *rescue) lacksDisk() bool { return r.plan != nil && !r.recorded }

// unsaved reports whether an exit would discard a state that is only in memory.
func (r *rescue) unsaved() bool { return r.plan != nil && r.lost != nil && !r.saved }

// saveTimeout bounds how long a node that stops waits for its rescue to be written.
const saveTimeout = time.Minute

// keepRescue is rescue.keep for a run that may be the last of its process.
func (n *Node) keepRescue() {
	ctx, cancel := context.WithTimeout(context.Background(), saveTimeout)
	defer cancel()
	if err := n.supervisor.rescue.keep(ctx); err != nil {
		n.log.Error(cannotKeep, "error", err)
	}
}

const cannotKeep = "this damaged node cannot write to its disk, and keeps trying while it runs; see " + integrity.Runbook

// dropRescue follows a start that has opened an intact store.
func (n *Node) dropRescue() {
	n.supervisor.rescue = rescue{}
	err := os.RemoveAll(n.id.path(savedDir))
	if n.resumed == nil {
		err = errors.Join(err, n.id.drop(resumedFile))
	}
	if err != nil {
		n.log.Warn("cannot delete a file that an earlier fault has left; delete it, because it contains keys", "error", err)
	}
}
