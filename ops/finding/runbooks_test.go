package finding

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/internal/codes"
	"jeton/internal/manual"
	"jeton/internal/testing/testkit"
	"jeton/internal/text/shell"
	"jeton/model/person"
	"jeton/model/service"
	"jeton/model/trust"
	"jeton/protect/fleet"
)

// entry is a finding as the runbooks list it. tools/monitoring compares their alerts with the alert rules.
type entry struct {
	code     string
	severity Severity
	title    string
}

var (
	entryLine   = regexp.MustCompile("(?m)^- Finding `(\\w+)` \\((.+?)\\): (.+)$")
	alertLine   = regexp.MustCompile("(?m)^- Alert `\\w+` \\((\\w+)\\)$")
	placeholder = regexp.MustCompile(`\b(NODE|SERVICE|ACCOUNT|TOKEN|NAME|REASON)\b`)
)

func entriesIn(markdown string) (entries []entry) {
	for _, line := range entryLine.FindAllStringSubmatch(markdown, -1) {
		for severity := range strings.SplitSeq(line[2], " or ") {
			entries = append(entries, entry{line[1], Severity(severity), line[3]})
		}
	}
	return entries
}

func (e entry) hasKindOf(f Finding) bool { return f.Code == e.code && f.Severity == e.severity }

func (e entry) describes(f Finding) bool {
	title := regexp.MustCompile("^" + placeholder.ReplaceAllString(regexp.QuoteMeta(e.title), `\S+`) + "$")
	return e.hasKindOf(f) && title.MatchString(f.Title)
}

func TestTheRunbooksListEveryFindingWithItsTitleAndSeverity(t *testing.T) {
	entries, found := entriesIn(manual.Read().Named(manual.Runbooks)[0].Markdown), everyFinding(t)
	for _, f := range found {
		if !slices.ContainsFunc(entries, func(e entry) bool { return e.hasKindOf(f) }) {
			t.Errorf("the runbooks lack the line: - Finding `%s` (%s): %s", f.Code, f.Severity, f.Title)
		}
	}
	for _, e := range entries {
		if !slices.ContainsFunc(found, e.describes) {
			t.Errorf("the runbooks list %v, but everyFinding has no such finding", e)
		}
	}
}

// A new check would otherwise escape the test above, until somebody gave it facts.
func TestEveryCodeInTheSourceHasARunbook(t *testing.T) {
	code, m := regexp.MustCompile(`(?:Code: |, (?:Critical|Warning|Notice), )"(\w+)",`), manual.Read()
	sources, _ := filepath.Glob("*.go") // the pattern is valid
	for _, path := range append(sources, "../../protect/fleet/findings.go") {
		for _, match := range code.FindAllStringSubmatch(testkit.ReadFile(t, path), -1) {
			if len(m.RunbooksOf(match[1])) == 0 {
				t.Errorf("the code %s of %s has no runbook", match[1], path)
			}
		}
	}
}

func TestAFaultHasOneSeverityOrAStatedReason(t *testing.T) {
	for _, section := range manual.Read() {
		if section.Page != manual.Runbooks || !strings.HasPrefix(section.Title, "Jeton") {
			continue
		}
		alert, entries := Severity(alertLine.FindStringSubmatch(section.Markdown)[1]), entriesIn(section.Markdown)
		if entries == nil {
			continue
		}
		worst := slices.MinFunc(entries, func(a, b entry) int { return a.severity.Compare(b.severity) })
		switch explained := strings.Contains(section.Markdown, "\nThe alert is only a warning, "); {
		case alert == Critical && worst.severity != Critical:
			t.Errorf("%s pages somebody, but its findings are not critical", section.Title)
		case alert != worst.severity && !explained:
			t.Errorf("%s is a warning, but %s is %s; give both one severity, or state the reason", section.Title, worst.code, worst.severity)
		case alert == worst.severity && explained:
			t.Errorf("%s explains a difference in severity that does not exist", section.Title)
		}
	}
}

// everyFinding returns the findings of clusters that have every problem among them.
func everyFinding(t *testing.T) (all List) {
	t.Helper()
	now := time.Now()
	style := Style{Command: shell.CommandWithFlags, Minute: func(int64) string { return "soon" }, Hour: func(int64) string { return "lately" }}
	for _, facts := range slices.Concat(nodeTroubles(t), fleetTroubles(now), serviceTroubles(now), recordTroubles(now)) {
		facts.Now = now
		all = append(all, Assess(facts, style).Findings...)
	}
	return all
}

// nodeTroubles reads the kinds of problems from their source, because no program needs a list of them.
func nodeTroubles(t *testing.T) (all []Facts) {
	t.Helper()
	kind := regexp.MustCompile(`Kind{"(\w+)", (\w+), "(.+)"}`)
	sources, _ := filepath.Glob("../../internal/codes/problem*.go") // the pattern is valid
	for _, path := range sources {
		for _, k := range kind.FindAllStringSubmatch(testkit.ReadFile(t, path), -1) {
			all = append(all, Facts{Problems: []codes.Problem{{Code: k[1], Node: "node0", Severity: Severity(strings.ToLower(k[2])), Title: k[3]}}})
		}
	}
	outage := service.Guards{OutageNodes: []string{"node0"}, MissingNodes: []string{"node0"}, Outages: []service.Outage{{Service: "shop/orders", NodeUntil: 1}}}
	for _, facts := range append(all, Facts{}) { // an outage time can make a node's finding critical
		all = append(all, Facts{Problems: facts.Problems, Guards: outage})
	}
	downtime := regexp.MustCompile(`p.Severity, p.Title = codes.Notice, "(.+)"`).FindStringSubmatch(testkit.ReadFile(t, "../../cluster/clocks/solo.go"))
	return append(all,
		Facts{Problems: []codes.Problem{{Code: codes.ProblemClockLeap.Code, Severity: Notice, Title: downtime[1]}}},
		Facts{Nodes: []Node{{Name: "node0", CertificateExpires: 1, AuditEnabled: new(false)}}},
		Facts{Nodes: []Node{{Name: "node0", Provider: &person.ProviderStatus{Problem: "it is down"}}, {Name: "node1", Answers: true}}},
		Facts{Guards: service.Guards{MissingNodes: []string{"node0"}}},
		Facts{Unread: map[Part]string{OfTokens: "timeout"}, Forbidden: []Part{OfPeople}},
	)
}

func fleetTroubles(now time.Time) (all []Facts) {
	const orders = "shop/orders"
	add := func(missingNodes []string, instances ...fleet.Instance) {
		for i := range instances {
			instances[i].Service, instances[i].Account = orders, orders
		}
		list := fleet.List{Instances: instances, MissingNodes: missingNodes}
		list.Findings = fleet.FindingsOf(list, now)
		all = append(all, Facts{Fleet: list})
	}
	lost := fleet.Instance{Kind: fleet.Guard, State: fleet.Lost, LastGuard: true}
	add(nil, lost)
	add([]string{"node0"}, lost)
	add(nil, fleet.Instance{Kind: fleet.Guard, State: fleet.Forgotten})
	add(nil, fleet.Instance{Kind: fleet.Guard, EarlierSession: true})
	add(nil, fleet.Instance{Kind: fleet.Guard, State: fleet.Connected, Trusts: fleet.TrustsPrevious})
	for _, kind := range []string{fleet.Guard, fleet.Node, fleet.Cluster} {
		add(nil, fleet.Instance{Kind: kind, State: fleet.Lost, OutageUntil: 1})
	}
	var crowd []fleet.Instance
	for _, kind := range []string{fleet.Guard, fleet.Proxy} {
		for _, what := range []string{fleet.NotAdmitted, fleet.NotRenewing, fleet.Failing, fleet.CannotReach, fleet.NoCertificate, fleet.NoAutoTLS} {
			add(nil, fleet.Instance{Kind: kind, Problem: what})
			crowd = append(crowd, fleet.Instance{Kind: kind, Problem: what})
		}
	}
	add(nil, crowd...)
	return append(all,
		Facts{Fleet: fleet.List{Truncated: []string{"shop"}, Unreached: []fleet.Unreached{{Service: orders}}}},
		Facts{Guards: service.Guards{Guards: []service.Guard{{Service: orders}, {Service: orders, SuspendedUntil: 1}}}},
		Facts{Guards: service.Guards{Outages: []service.Outage{{Service: orders, NoEffect: true, Length: 1}}}},
		Facts{
			Guards: service.Guards{Guards: []service.Guard{{Service: orders, Name: "web1"}}},
			Fleet:  fleet.List{Instances: []fleet.Instance{{Kind: fleet.Guard, Service: orders, Host: "web1", State: fleet.Lost}}},
		},
		Facts{Services: []Service{{Name: orders}}, Fleet: fleet.List{Instances: []fleet.Instance{{Kind: fleet.Guard, Service: orders, LastGuard: true}}}},
	)
}

func serviceTroubles(now time.Time) []Facts {
	refusal := func(ago time.Duration, recent int64) codes.Refusal {
		return codes.Refusal{Service: "shop/orders", Reason: codes.ReasonNoRule, LastSeen: now.Add(-ago).UnixMilli(), Recent: recent}
	}
	return []Facts{
		{Calls: service.Summary{Refusals: []codes.Refusal{refusal(0, manyRefusals), refusal(0, 1), refusal(time.Hour, 0)}}},
		{
			Services: []Service{{Name: "shop/a", Observed: true}, {Name: "shop/b", Public: true}, {Name: "shop/c", AutoTLS: true}, {Name: "shop/d", Misleading: true}},
			Calls:    service.Summary{Services: []service.Traffic{{Service: "shop/c", LastSeen: 1}}},
			Fleet:    fleet.List{Instances: []fleet.Instance{}, CompleteSince: 1},
		},
	}
}

func recordTroubles(now time.Time) []Facts {
	facts := Facts{
		Issuers:          []trust.IssuerInfo{{Name: "ci", Keys: trust.KeysStatus{State: trust.Failing}}, {Name: "cd", Keys: trust.KeysStatus{State: trust.Missing}}},
		UnusedTrusts:     1,
		ExposedTrusts:    []string{"shop/web/main"},
		RoleMappings:     RoleMappings{Open: []string{"all"}, Doubtful: []string{"staff"}},
		UnenforcedBudget: 1,
		DisabledEarlier:  []string{"oidc:ann"},
	}
	facts.SharedNames.Add(SharedName{Account: "elastic/kibana", Name: "one"})
	facts.Tokens.KeptDelegations = []string{"shop/ci"}
	facts.Tokens.Leftovers.Add(Leftover{Account: "shop/old"})
	for _, token := range []Token{{ExpiredInUse: true}, {PreviousInUse: true}, {SecondHolder: SecondHolder{At: 1}}, {Imported: true}, {Expires: now.Add(time.Hour).UnixMilli()}} {
		token.Account, token.Name = "shop/web", "app"
		facts.Tokens.Add(token, now)
	}
	return []Facts{facts}
}
