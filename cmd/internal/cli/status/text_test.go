package status

import (
	"fmt"
	"strings"
	"testing"
	"time"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/cmd/internal/cli/tokens"
	"jeton/internal/testing/testkit"
	"jeton/ops/finding"
)

// troubled returns a status with that many kinds of findings of each severity.
func troubled(nodes, kinds, ofEachKind, expiring int) clusterStatus {
	s := clusterStatus{Expiring: make([]tokens.TokenInfo, expiring), ExpiringTotal: expiring}
	for i := range nodes {
		s.Nodes = append(s.Nodes, jetonclient.Member{Name: fmt.Sprint("node", i), State: "ok"})
	}
	s.Nodes[nodes-1].State = "silent"
	for _, severity := range []finding.Severity{finding.Critical, finding.Warning, finding.Notice} {
		for i := range kinds * ofEachKind {
			code := fmt.Sprintf("%s_%03d", severity, i%kinds)
			s.Findings = append(s.Findings, finding.Finding{Code: code, Severity: severity, Title: "title " + code, Cause: "cause\n" + code, Remedy: "repair it"})
		}
	}
	return s
}

func TestTheTextFitsAScreenAndNamesEveryKindOfFinding(t *testing.T) {
	c := new(cli.Client)
	for _, nodes := range []int{3, 70} {
		for _, kinds := range []int{0, 1, 7, 8, 17, 30} {
			for _, n := range []int{1, 2, 53, 54} {
				s := troubled(nodes, kinds, min(n, 3), n-1)
				short, whole := s.shortText(c), s.text(c, selection{s.Nodes, s.Findings, s.Expiring})
				if strings.Count(short, "\n") > maxLines || strings.Count(whole, "\n") <= maxLines && short != whole {
					t.Fatalf("%d nodes, %d expiring tokens and %d kinds of findings:\n%s", nodes, n-1, kinds, short)
				}
				testkit.WantIn(t, short, "unreachable")
				for _, f := range s.Findings {
					testkit.WantIn(t, short, f.Code)
				}
			}
		}
	}
}

func TestTheMostUrgentFindingsGetTheRoom(t *testing.T) {
	c := new(cli.Client)
	testkit.WantIn(t, troubled(3, 7, 100, 0).shortText(c),
		"700 critical problems", "cause?critical_006\n    repair it\n    and 99 more like this; list them with: jeton status --all\n    runbook: jeton docs critical_006\n",
		"  warning: title warning_006 (warning_006), and 99 more like this; list them with: jeton status --all\n")
	testkit.WantIn(t, troubled(3, 45, 2, 0).shortText(c), "critical: title critical_044", "2 warning_044 (warning)")
}

func TestEveryFindingEndsWithTheCommandForItsRunbook(t *testing.T) {
	s := troubled(3, 1, 1, 0)
	s.Findings[1].Code = "from a node; rm x"
	testkit.WantIn(t, s.shortText(new(cli.Client)),
		"  critical: title critical_000\n    cause?critical_000\n    repair it\n    runbook: jeton docs critical_000\n",
		"    runbook: jeton docs 'from a node; rm x'\n",
		"note: cause?notice_000; repair it\n  runbook: jeton docs notice_000\n")
}

func TestAGroupOfTokensCountsThoseBeyondTheSample(t *testing.T) {
	var facts finding.Facts
	for range 500 {
		facts.Tokens.Add(finding.Token{Account: "shop/web", Name: "old", ExpiredInUse: true, PreviousInUse: true}, time.Now())
	}
	c := new(cli.Client)
	testkit.WantIn(t, clusterStatus{Findings: c.Assess(facts).Findings}.shortText(c), "and 499 more like this; they are marked in: jeton token list\n")
}
