package node

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"time"

	"jeton/client/sleep"
	"jeton/cluster/peer"
	"jeton/cluster/raftstore"
	"jeton/fsm"
	"jeton/internal/integrity"
)

// restart is what a node remembers while it needs a start, but no repair: it has stored a leader's snapshot that it
// could not install, or it resumes after a fault. Runs that pause alternate with runs that try to start, until a
// start succeeds. A run that pauses answers /livez. It has no state, and does not fail for lack of a disk.
type restart struct {
	id          *identity
	certificate *tls.Certificate
	trusted     *trust
	pause       time.Duration
	pausing     bool    // whether the next run pauses
	resumes     *repair // nil unless the node resumes from this plan
}

// newRestart returns a restart whose next run tries to start.
func (n *Node) newRestart(resumes *repair) *restart {
	return &restart{id: n.id, certificate: n.certs.certificate(), trusted: n.certs.trusted.Load(), pause: recheckMin, resumes: resumes}
}

// errPausing ends the startup of a run that pauses.
var errPausing = errors.New("this node pauses before its next start")

// pauseStartup is the startup of a run that pauses.
func (n *Node) pauseStartup() startup {
	r := n.supervisor.restart
	return startup{"opens its files again in " + r.pause.String(), func(context.Context, net.Listener) error { return errPausing }}
}

// beginRestart ends a run that could not install a snapshot. It returns an error if the node must exit instead.
func (s *supervisor) beginRestart(n *Node) error {
	n.log.Error(integrity.ErrNotInstalled.Error() + ", so this node starts again from its files; check the disk of path.data and the limit of open files")
	n.replaced.Store(true)
	n.closeCluster(restartingReason)
	n.giveWay()
	if n.id.Phase == phaseRemoved {
		return n.id.errRemoved()
	}
	s.restart = n.newRestart(nil)
	s.restart.pausing = true
	return nil
}

const restartingReason = "this node is starting again from its files; nothing was changed; use another node"

// pausing reports whether the run that is starting only pauses.
func (s *supervisor) pausing() bool { return s.restart != nil && s.restart.pausing }

// continueRestart follows a run of a restart that has ended with an error.
func (s *supervisor) continueRestart(ctx context.Context, n *Node, cause error) (err error) {
	r := s.restart
	n.replaced.Store(true)
	if errors.Is(cause, errPausing) {
		s.current.Store(n) // this releases the previous state before the next run loads its own
	} else {
		n.log.Error("this node cannot start again yet, and keeps trying; check the disk of path.data and the limit of open files", "error", cause)
	}
	if r.pausing {
		sleep.For(ctx, r.pause)
		err = ctx.Err()
		r.pause = min(2*r.pause, recheckMax)
	}
	r.pausing = !r.pausing
	n.giveWay()
	return err
}

// finishRestart follows a start that has succeeded. Only that shows that a fault has passed, because a recheck
// only reads.
func (s *supervisor) finishRestart(n *Node) {
	if r := s.restart; r != nil && r.resumes != nil {
		n.log.Warn("the fault has passed: this node's files are intact, and it resumes under its id"+r.resumes.caveat(), "fault", r.resumes.Damage)
	}
	s.restart = nil
}

// checkPromises keeps a node from resuming with an older copy, which may have replaced its files during a pause.
func (n *Node) checkPromises() error {
	if r := n.supervisor.restart; r != nil && r.resumes != nil {
		return raftstore.Recheck(n.id.path(raftDir), n.id.ID, r.resumes.Promises)
	}
	return nil
}

// checkDirectory fails unless path.data is still this node's. A start would take a volume that is away for a fresh
// data directory, and could create a new cluster there.
func (r *restart) checkDirectory() error {
	if r.id.lacks(identityFile) {
		return fmt.Errorf("%s is missing: mount the volume of path.data, or replace the node if that volume is lost", r.id.path(identityFile))
	}
	return r.id.checkOwnDirectory()
}

// mayStartLater reports whether a start has failed for a reason that can pass. Lost data never gets here.
func (n *Node) mayStartLater(err error) bool {
	_, isCopy := errors.AsType[*peer.Refusal](err)
	_, cause := n.outcome()
	return !isCopy && !errors.Is(err, errSuperseded) && !errors.Is(cause, fsm.ErrUnreadable) // as with a newer feature level
}
