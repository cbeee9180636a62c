package node

import (
	"errors"
	"io/fs"
	"os"
	"time"

	"jeton/cluster"
	"jeton/internal/lending"
	"jeton/internal/system/localfile"
)

// lentFile is an empty file in the data directory. It exists while guards may hold leases from this node,
// so that a node without guards need not wait for any after a crash. It also says that the audit log may lack
// their last reports.
const lentFile = "lent"

func (n *Node) lending() lending.Node {
	_, err := os.Stat(n.id.path(lentFile))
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
		HasLent: !errors.Is(err, fs.ErrNotExist),
		Record: func(lent bool) error {
			if lent {
				return localfile.Write(n.id.path(lentFile), nil)
			}
			n.leasesReturned.Store(true) // see close
			return nil
		},
		Log: n.log,
	}
}
