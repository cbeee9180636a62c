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
	"jeton/fsm"
	"jeton/internal/integrity"
)

// restart is what a node remembers after it has stored a leader's snapshot, but could not install it. A start
// installs the snapshot, so the node needs no repair. Runs that pause alternate with runs that try to start, until a
// start succeeds. A run that pauses answers /livez. It has no state, and does not fail for lack of a disk.
type restart struct {
	id          *identity
	certificate *tls.Certificate
	trusted     *trust
	pause       time.Duration
	pausing     bool // whether the next run pauses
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
	s.restart = &restart{id: n.id, certificate: n.certs.certificate(), trusted: n.certs.trusted.Load(), pause: recheckMin, pausing: true}
	return nil
}

const restartingReason = "this node is starting again, because it could not install a snapshot; nothing was changed; use another node"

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
