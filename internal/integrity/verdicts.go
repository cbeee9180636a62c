package integrity

import (
	"errors"
	"strings"
)

// ErrRollback says that the cluster, and not this node, has lost data.
var ErrRollback = errors.New("the leader lacks changes that this node has applied, so another node's disk was rolled back, and revoked credentials may work again")

// CopyRefusal is why a cluster refuses to repair a node whose original still runs. It must not change, because
// nodes of different releases compare it.
const CopyRefusal = "a node with its id still answers, so this data directory is a copy: empty it, and let this node join as a new node"

// MayBeLateCopy reports whether the causes of two successive repairs, which are the texts of their Damage, fit a log
// that was copied too late. Such a log is first absent, then incomplete, and at last that of the id before the
// repair. Each cause must be at a later stage, so no fault gets more than three repairs in this way.
func MayBeLateCopy(previous, next string) bool { return stageOfCopy(next) > stageOfCopy(previous) }

func stageOfCopy(cause string) int {
	const absent, incomplete, complete = 0, 1, 2
	is := func(problem error) bool { return strings.HasSuffix(cause, problem.Error()) }
	switch {
	case is(ErrMissing), is(ErrDeleted), is(ErrMoved):
		return absent
	case is(ErrOtherOwner):
		return complete
	}
	return incomplete
}
