package node

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"jeton/cluster/formation"
	"jeton/cluster/peer"
	"jeton/internal/codes"
	"jeton/internal/system/logthrottle"
)

// contactLasts is how long a contact with another cluster is reported. Every member connects to
// every other at least each ten seconds, to compare the clocks.
const contactLasts = 30 * time.Second

// contacts has the latest contacts with other clusters at the cluster port.
type contacts struct {
	loggedIn, loggedOut logthrottle.Throttle

	mu       sync.Mutex
	latest   time.Time // in either direction
	incoming time.Time
	caller   peer.OtherCluster // of the latest incoming one
}

// metOtherCluster records a contact. An unauthenticated client can cause one, so a contact only ever
// leads to warnings.
func (n *Node) metOtherCluster(other peer.OtherCluster) {
	c := &n.contacts
	c.mu.Lock()
	c.latest = time.Now()
	if other.Incoming {
		c.incoming, c.caller = c.latest, other
	}
	c.mu.Unlock()
	switch {
	case other.Incoming && c.loggedIn.Due(logthrottle.Own):
		n.log.Warn(n.expectedElsewhere().String())
	case !other.Incoming && c.loggedOut.Due(logthrottle.Own):
		n.log.Warn("a node of another cluster answers at a member's address; `jeton status` names the member, and "+peer.SecondClusterSection+" has the remedy", "cluster", other.Name, "host", other.Host)
	}
}

// expectedElsewhere returns a warning while another cluster keeps connecting to this node.
func (n *Node) expectedElsewhere() codes.Problem {
	c := &n.contacts
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Since(c.incoming) > contactLasts {
		return codes.Problem{}
	}
	cause := fmt.Sprintf("another cluster, [%s], expects one of its members at the address of %s, and connects from %s", c.caller.Name, n.Name(), c.caller.Host)
	return codes.ProblemSecondCluster.At(n.Name(), cause, "if "+n.Name()+" was that member and lost its data, stop it and follow "+peer.SecondClusterSection)
}

// seesOtherCluster reports whether there was a recent contact, or a seed host belongs to another cluster.
func (n *Node) seesOtherCluster() bool {
	atSeedHosts := n.adapter.others.Load()
	n.contacts.mu.Lock()
	defer n.contacts.mu.Unlock()
	return time.Since(n.contacts.latest) <= contactLasts || atSeedHosts != nil && len(*atSeedHosts) > 0
}

// bootstrapLeftOn returns a warning if a member of several was restarted with --bootstrap.
func (n *Node) bootstrapLeftOn() codes.Problem {
	if !n.opts.Bootstrap || !n.rejoined || len(n.adapter.Members()) < 2 {
		return codes.Problem{}
	}
	return codes.ProblemBootstrapOn.At(n.Name(), n.Name()+" was started with --bootstrap, so it would start a second cluster after losing its data",
		"remove the flag, for example from /etc/default/jeton, and restart it")
}

// otherClusters stores and logs which hosts of discovery.seed_hosts belong to other
// clusters.
func (n *Node) otherClusters(found []formation.Member) {
	var others []string
	for _, m := range found {
		others = append(others, fmt.Sprintf("%s at %s is a member of another cluster, %s", m.Name, m.Address, m.Cluster))
	}
	if before := n.adapter.others.Swap(&others); len(others) > 0 && (before == nil || !slices.Equal(*before, others)) {
		n.log.Warn("discovery.seed_hosts names nodes of more than one cluster. "+oneCluster, "cluster", n.clusterName(), "path.data", n.dataDir(), "others", strings.Join(others, "; "))
	}
}
