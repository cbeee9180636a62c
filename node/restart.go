package node

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"syscall"
	"time"

	"jeton/cluster/peer"
	"jeton/internal/integrity"
)

// restart is the plan of a node that has stored a leader's snapshot, but could not install it. Its files are
// intact, and a start installs the snapshot, so the node needs no repair. Runs that pause alternate with runs that
// try to start, until a start succeeds. A run that pauses answers /livez, and needs neither the disk nor a state.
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

// beginRestart ends a run that could not install a snapshot.
func (s *supervisor) beginRestart(n *Node) {
	n.log.Error(integrity.ErrNotInstalled.Error() + ", so this node starts again from its files; it has lost nothing; check the disk of path.data and the limit of open files")
	n.replaced.Store(true)
	n.closeCluster(restartingReason)
	n.giveWay()
	s.restart = &restart{id: n.id, certificate: n.certs.certificate(), trusted: n.certs.trusted.Load(), pause: recheckMin, pausing: true}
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
		err = pause(ctx, r.pause)
		r.pause = min(2*r.pause, recheckMax)
	}
	r.pausing = !r.pausing
	n.giveWay()
	return err
}

// mayStartLater reports whether a start has failed for a reason that can pass.
func (n *Node) mayStartLater(err error) bool {
	_, isCopy := errors.AsType[*peer.Refusal](err)
	stopped, cause := n.outcome()
	_, fromSystem := errors.AsType[syscall.Errno](cause)
	refusedState := stopped && !fromSystem // such as a snapshot of a newer feature level
	removed := n.id != nil && n.id.Phase == phaseRemoved
	return !isCopy && !refusedState && !removed && !integrity.IsDamage(err) && !errors.Is(err, errSuperseded)
}
