package integrity

import "errors"

// ErrRollback says that the cluster, and not this node, has lost data.
var ErrRollback = errors.New("the leader lacks changes that this node has applied, so another node's disk was rolled back, and revoked credentials may work again")

// CopyRefusal is why a cluster refuses to repair a node whose original still runs. It must not change, because
// nodes of different releases compare it.
const CopyRefusal = "a node with its id still answers, so this data directory is a copy: empty it, and let this node join as a new node"
