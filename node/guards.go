package node

import (
	"errors"
	"io/fs"
	"os"
	"time"

	"jeton/cluster"
	"jeton/internal/system/localfile"
	"jeton/protect/lending"
)

// lentFile is an empty file in the data directory. It exists while guards may hold leases from this node,
// so that a node without guards need not wait for any after a crash. It also says that the audit log may lack
// their last reports.
const lentFile = "lent"

// returnedFile is an empty file that exists while no guard holds a lease. A missing lentFile does not prove that,
// because a disk can lose a file.
const returnedFile = "returned"

// recordLeases records whether guards may hold leases, at a moment when none can get one.
func (n *Node) recordLeases() {
	if n.lent.Load() {
		_ = n.id.drop(returnedFile) // an earlier release may have left it
		return
	}
	if there, _ := exists(n.id.path(returnedFile)); !there {
		_ = localfile.Write(n.id.path(returnedFile), nil) // without it, the next start only waits
	}
	if err := n.id.drop(lentFile); err != nil {
		n.log.Warn("cannot record that no guard holds a lease, so revocations will wait two seconds after the next start", "error", err)
	}
}

func (n *Node) lending() lending.Node {
	_, err := os.Stat(n.id.path(lentFile))
	returned, _ := exists(n.id.path(returnedFile))
	n.lent.Store(!errors.Is(err, fs.ErrNotExist) || n.id.Format >= checkedFormat && !returned)
	clock := n.opts.Machine.Clock
	if clock == nil {
		clock = cluster.SinceBoot
	}
	return lending.Node{
		Clock: clock,
		Lease: func() (time.Duration, uint64) {
			if c := n.adapter.cluster.Load(); c != nil {
				return c.Lease()
			}
			return 0, 0
		},
		Lateness: n.gate.Lateness,
		HasLent:  n.lent.Load(),
		Record: func(lent bool) error {
			if lent {
				n.lent.Store(true)
				return errors.Join(n.id.drop(returnedFile), localfile.Write(n.id.path(lentFile), nil)) // which syncs both
			}
			n.leasesReturned.Store(true) // see close
			return nil
		},
		Log: n.log,
	}
}
