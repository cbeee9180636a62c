package node

import "jeton/admin"

// report is what this node tells the others about itself.
func (n *Node) report() admin.NodeReport {
	r := admin.NodeReport{ClockOffset: n.clock.Offset()}
	if hold := n.clock.Hold(n.Name()); hold != "" {
		r.Warnings = append(r.Warnings, hold)
	}
	return r
}
