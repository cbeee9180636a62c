package node

import (
	"strings"
	"time"

	"jeton/internal/codes"
	"jeton/ops"
)

// report is what this node tells the others about itself.
func (n *Node) report() ops.NodeReport {
	damage, secondCluster := n.integrityProblem(), codes.Problem{}
	warnings := []codes.Problem{n.clock.Hold(n.Name()), n.bootstrapLeftOn(), n.diskSpace().Warning(n.Name()), n.backups.warning(), n.repairWarning(), n.latenessWarning(), n.levelWarning()}
	warnings = append(warnings, n.reserve.SnapshotWarning(), n.memoryWarning(), n.backupSizeWarning())
	// Nodes of 0.9.0 expect the sentences sorted as ops.NodeReport.split sorts them.
	if len(n.adapter.Members()) == 1 {
		secondCluster = n.expectedElsewhere()
	} else {
		warnings = append(warnings, n.expectedElsewhere())
	}
	if n.provider != nil {
		if warning := n.provider.Warning(); warning != "" {
			warnings = append(warnings, codes.ProblemClientSecret.At(n.Name(), "at "+n.Name()+", "+warning, ""))
		}
	}
	warnings = codes.ExistingProblems(append(warnings, n.invalidTLSFiles()...)...)
	return ops.NodeReport{
		ClockOffset: n.clock.Offset(), Settings: n.opts.Settings.MustAgree(), Problems: append(codes.ExistingProblems(damage, secondCluster), warnings...),
		Integrity: damage.String(), SecondCluster: secondCluster.String(), Warnings: codes.ProblemSentences(warnings),
	}
}

// invalidTLSFiles reports the configured TLS files that the node could not reload.
func (n *Node) invalidTLSFiles() (problems []codes.Problem) {
	add := func(paths ...string) {
		problems = append(problems, codes.ProblemFileInvalid.At(n.Name(), n.Name()+" cannot load the TLS files "+strings.Join(paths, ", ")+", and keeps using their previous content",
			"correct them before you restart the node, because it cannot start with them; its log has the details"))
	}
	if bad, _ := n.client.PairHealth(); bad {
		add(n.opts.Settings.HTTPSSLCertificate, n.opts.Settings.HTTPSSLKey)
	}
	if bad, _ := n.client.CAHealth(); bad {
		add(n.opts.Settings.HTTPSSLCertificateAuthorities...)
	}
	return problems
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
	for _, warning := range codes.ExistingProblems(n.bootstrapLeftOn(), n.levelWarning()) {
		n.log.Warn(warning.String())
	}
	for _, difference := range n.ops.LocalDifferences(n.ctx) {
		n.log.Warn(difference)
	}
}
