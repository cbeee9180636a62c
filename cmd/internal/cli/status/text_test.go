package status

import (
	"fmt"
	"strings"
	"testing"
	"time"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/cmd/internal/cli/tokens"
	"jeton/internal/finding"
	"jeton/internal/testing/testkit"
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
				testkit.WantIn(t, short, "silent")
				for _, f := range s.Findings {
					testkit.WantIn(t, short, f.Code)
				}
			}
		}
	}
}

func TestTheMostUrgentFindingsGetTheRoom(t *testing.T) {
	c := new(cli.Client)
	testkit.WantIn(t, troubled(3, 8, 100, 0).shortText(c),
		"800 critical problems", "cause?critical_007\n    repair it\n    and 99 more like this; list them with: jeton status --all\n",
		"  warning: title warning_007, and 99 more like this; list them with: jeton status --all\n")
	testkit.WantIn(t, troubled(3, 45, 2, 0).shortText(c), "critical: title critical_044", "2 warning_044 (warning)")
}

func TestAGroupOfTokensCountsThoseBeyondTheSample(t *testing.T) {
	var facts finding.Facts
	for range 500 {
		facts.Tokens.Add(finding.Token{Account: "shop/web", Name: "old", ExpiredInUse: true, PreviousInUse: true}, time.Now())
	}
	c := new(cli.Client)
	testkit.WantIn(t, clusterStatus{Findings: c.Assess(facts).Findings}.shortText(c), "and 499 more like this; they are marked in: jeton token list\n")
}
