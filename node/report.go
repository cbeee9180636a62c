package node

import (
	"slices"
	"time"

	"jeton/admin"
)

// report is what this node tells the others about itself.
func (n *Node) report() admin.NodeReport {
	r := admin.NodeReport{ClockOffset: n.clock.Offset(), Settings: n.opts.Settings.MustAgree(), Integrity: n.integrityProblem()}
	warnings := []string{n.clock.Hold(n.Name()), n.bootstrapLeftOn(), n.diskSpace().Warning(n.Name()), n.backups.warning(), n.repairWarning(), n.latenessWarning(), n.levelWarning()}
	// A node that bootstraps again is alone. A larger cluster stays green, so that an
	// unauthenticated client cannot hold up a rolling restart.
	if len(n.adapter.Members()) == 1 {
		r.SecondCluster = n.expectedElsewhere()
	} else {
		warnings = append(warnings, n.expectedElsewhere())
	}
	if n.provider != nil {
		if warning := n.provider.Warning(); warning != "" {
			warnings = append(warnings, "at "+n.Name()+", "+warning)
		}
	}
	r.Warnings = slices.DeleteFunc(warnings, func(w string) bool { return w == "" })
	return r
}

// warnOfDifferences logs how this node's setup could harm the cluster, as soon as it knows the members.
func (n *Node) warnOfDifferences() {
	caughtUp := func() bool {
		_, led := n.adapter.Overview() // without a leader, Ready would only count failed rounds
		return led && n.Ready(n.ctx) == nil
	}
	for !caughtUp() {
		select {
		case <-n.ctx.Done():
			return
		case <-time.After(100 * time.Millisecond):
		}
	}
	n.certs.caughtUp.Store(true)
	for _, warning := range []string{n.bootstrapLeftOn(), n.levelWarning()} {
		if warning != "" {
			n.log.Warn(warning)
		}
	}
	for _, difference := range n.admin.LocalDifferences(n.ctx) {
		n.log.Warn(difference)
	}
}
