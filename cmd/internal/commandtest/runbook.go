package commandtest

import (
	"regexp"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
)

// RunbookOfFinding runs the command that the text of jeton status gives for the finding with that title, and returns
// the runbook. The runbook must list the finding with the same severity.
func RunbookOfFinding(t *testing.T, status, title string) string {
	t.Helper()
	found := regexp.MustCompile(`(?m)^  (critical|warning): ` + regexp.QuoteMeta(title) + `\n(?:    .*\n)*?    runbook: jeton docs (\w+)$`).FindStringSubmatch(status)
	if found == nil {
		t.Fatalf("no finding %q names its runbook in:\n%s", title, status)
	}
	severity, code := found[1], found[2]
	runbook := NewTerminal(t).Must("docs", code)
	if !regexp.MustCompile("(?m)^- Finding `" + code + "` \\([a-z ]*" + severity).MatchString(runbook) {
		t.Errorf("the runbook does not list %s as %s:\n%s", code, severity, runbook)
	}
	return runbook
}

// RunbookOfAlert returns the runbook to which both the link and the command of an alert lead, and the alert's rule.
// It reads the alert rules, so the test must run in a package directly below cmd/integration.
func RunbookOfAlert(t *testing.T, alert string) (runbook, rule string) {
	t.Helper()
	rules := testkit.ReadFile(t, "../../../docs/monitoring/alerts.yml")
	found := regexp.MustCompile(`(?s)- alert: ` + alert + `\n.*?runbook_url: (\S+)\s+runbook_command: jeton ([^\n]+)`).FindStringSubmatch(rules)
	if found == nil {
		t.Fatalf("there is no alert %s with a runbook", alert)
	}
	offline := NewTerminal(t)
	runbook = offline.Must(strings.Fields(found[2])...)
	if linked := offline.Must("docs", found[1]); linked != runbook {
		t.Errorf("the link of %s leads to\n%s\nbut its command to\n%s", alert, linked, runbook)
	}
	return runbook, found[0]
}
