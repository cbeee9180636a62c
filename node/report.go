package node

import (
	"strings"
	"time"

	"jeton/admin"
	"jeton/internal/problem"
)

// report is what this node tells the others about itself.
func (n *Node) report() admin.NodeReport {
	damage, secondCluster := n.integrityProblem(), problem.Problem{}
	warnings := []problem.Problem{n.clock.Hold(n.Name()), n.bootstrapLeftOn(), n.diskSpace().Warning(n.Name()), n.backups.warning(), n.repairWarning(), n.latenessWarning(), n.levelWarning()}
	warnings = append(warnings, n.reserve.SnapshotWarning(), n.memoryWarning(), n.backupSizeWarning())
	// Nodes of 0.9.0 expect the sentences sorted as admin.NodeReport.split sorts them.
	if len(n.adapter.Members()) == 1 {
		secondCluster = n.expectedElsewhere()
	} else {
		warnings = append(warnings, n.expectedElsewhere())
	}
	if n.provider != nil {
		if warning := n.provider.Warning(); warning != "" {
			warnings = append(warnings, problem.ClientSecret.At(n.Name(), "at "+n.Name()+", "+warning, ""))
		}
	}
	warnings = problem.Existing(append(warnings, n.invalidTLSFiles()...)...)
	return admin.NodeReport{
		ClockOffset: n.clock.Offset(), Settings: n.opts.Settings.MustAgree(), Problems: append(problem.Existing(damage, secondCluster), warnings...),
		Integrity: damage.String(), SecondCluster: secondCluster.String(), Warnings: problem.Sentences(warnings),
	}
}

// invalidTLSFiles reports the configured TLS files that the node could not reload.
func (n *Node) invalidTLSFiles() (problems []problem.Problem) {
	add := func(paths ...string) {
		problems = append(problems, problem.FileInvalid.At(n.Name(), n.Name()+" cannot load the TLS files "+strings.Join(paths, ", ")+", and keeps using their previous content",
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
	for _, warning := range problem.Existing(n.bootstrapLeftOn(), n.levelWarning()) {
		n.log.Warn(warning.String())
	}
	for _, difference := range n.admin.LocalDifferences(n.ctx) {
		n.log.Warn(difference)
	}
}
