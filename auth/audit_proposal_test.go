package auth_test

import (
	"testing"

	"jeton/auth"
	"jeton/auth/audit"
	"jeton/internal/testing/storetest"
	"jeton/internal/testing/testkit"
)

// slowAuditor takes as long to record a change as wait does.
type slowAuditor struct {
	auth.Auditor
	wait func()
}

func (a slowAuditor) Record(e audit.Event) {
	if e.Kind == audit.SecurityConfigChange {
		a.wait()
	}
	a.Auditor.Record(e)
}

// Comparing two versions of a team's largest service takes a tenth of a second, for which no revocation may wait.
func TestDescribingAChangeDoesNotHoldUpTheState(t *testing.T) {
	n := storetest.OneNode(t)
	n.Audited.Recorded()
	n.SetAuditor(slowAuditor{n.Audited, func() {
		testkit.Eventually(t, "the role in the state", func() bool {
			_, applied := n.State.Current().Role("reader")
			return applied
		})
	}})
	n.Role("reader", "monitor")
	if events := n.Audited.Recorded(); len(events) != 1 {
		t.Errorf("the proposal has ended with the events %q, want one", events)
	}
}
