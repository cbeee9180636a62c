package finding

import (
	"slices"
	"testing"
	"time"

	"jeton/internal/codes"
	"jeton/internal/text/shell"
	"jeton/model/person"
	"jeton/model/service"
	"jeton/protect/fleet"
)

func TestNodesWhoseProviderDiffersAreNamed(t *testing.T) {
	provider := func(groups string) *person.ProviderStatus {
		return &person.ProviderStatus{Settings: map[string]string{"name": "corp", "claims.groups": groups}, RedirectURI: "https://jeton.example/back"}
	}
	nodes := []Node{
		{Name: "without", Answers: true},
		{Name: "first", Answers: true, Provider: provider("groups")},
		{Name: "same", Answers: true, Provider: provider("groups")},
		{Name: "other", Answers: true, Provider: provider("roles")},
		{Name: "unreachable"},
	}
	var got []string
	for _, f := range Assess(Facts{Nodes: nodes}, Style{}).Findings {
		got = append(got, f.Sentence())
	}
	want := []string{
		"without has no identity provider, but first has one; give all nodes the same settings",
		"the provider's settings differ between first and other, in claims.groups; give all nodes the same settings",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

func TestAServiceIsEnforcedOnlyOnEvidence(t *testing.T) {
	const name = "shop/orders"
	now, empty := time.Now(), fleet.List{Instances: []fleet.Instance{}}
	calls := func(ago time.Duration) service.Summary {
		return service.Summary{Services: []service.Traffic{{Service: name, LastSeen: now.Add(-ago).UnixMilli()}}}
	}
	lost := func(last bool) fleet.List {
		return fleet.List{Instances: []fleet.Instance{{Kind: fleet.Guard, Service: name, State: fleet.Lost, LastGuard: last}}}
	}
	for _, c := range []struct {
		when  string
		facts Facts
		want  State
	}{
		{"a gateway has just asked", Facts{Calls: calls(time.Minute), Fleet: empty}, called},
		{"a proxy does not pass the request for the fleet", Facts{Calls: calls(time.Minute)}, unknown},
		{"nothing has asked lately", Facts{Calls: calls(time.Hour), Fleet: empty}, idle},
		{"its guard may be at a missing node", Facts{Calls: calls(time.Hour), Fleet: empty, Guards: service.Guards{MissingNodes: []string{"node2"}}}, unknown},
		{"the guards cannot be read", Facts{Calls: calls(0), Unread: map[Part]string{OfServices: "timeout"}}, unknown},
		{"its guard was just lost", Facts{Calls: calls(0), Fleet: lost(false)}, unknown},
		{"the node has left out the finding about its guard", Facts{Calls: calls(0), Fleet: lost(true)}, NoGuard},
	} {
		c.facts.Now, c.facts.Services = now, []Service{{Name: name}}
		if got := Assess(c.facts, Style{Command: shell.CommandWithFlags}).Services[name].State; got != c.want {
			t.Errorf("when %s, the service is %s, want %s", c.when, got, c.want)
		}
	}
}

func TestEachProblemHasOneFindingThatNamesIt(t *testing.T) {
	const name = "shop/orders"
	now := time.Now()
	for _, c := range []struct {
		when  string
		facts Facts
		want  []string
	}{
		{"a read replica is unhealthy and late",
			Facts{Problems: []codes.Problem{codes.ProblemLate.At("far", "", ""), codes.ProblemUnhealthy.At("far", "", "")}},
			[]string{"critical: far is unhealthy", "warning: far has been late for some time"}},
		{"there is no leader",
			Facts{Problems: []codes.Problem{codes.ProblemNoLeader.New("", ""), codes.ProblemUnreachable.At("a", "", ""), codes.ProblemClockWrong.At("c", "", ""), codes.ProblemUnreachable.At("b", "", "")}},
			[]string{"critical: the cluster has no leader", "critical: a is unreachable", "critical: b is unreachable", "warning: the clock of c is wrong"}},
		{"a dead node is being removed",
			Facts{Problems: []codes.Problem{codes.ProblemLeaving.At("a", "", "")}, Guards: service.Guards{MissingNodes: []string{"a"}}},
			[]string{"warning: a is leaving"}},
		{"one node has shut down, and a removed node may admit callers",
			Facts{Guards: service.Guards{MissingNodes: []string{"a"}, OutageNodes: []string{"*"}, Outages: []service.Outage{{Service: name, NodeUntil: 1}}}},
			[]string{"critical: a lost node may admit revoked callers", "warning: a did not report"}},
		{"nodes and guards outlast the loss of the leader",
			Facts{Problems: []codes.Problem{codes.ProblemNoLeader.New("", "")}, Guards: service.Guards{Outages: []service.Outage{{Service: name, NodeUntil: 1, GuardUntil: 1}}}},
			[]string{"critical: the cluster has no leader"}},
		{"no finding of the fleet names the service",
			Facts{Services: []Service{ServiceOf(name, service.Service{})}, Fleet: fleet.List{Instances: []fleet.Instance{{Kind: fleet.Guard, Service: name, LastGuard: true}}}},
			[]string{"critical: guards are lost or fail"}},
	} {
		c.facts.Now = now
		var got []string
		for _, f := range Assess(c.facts, Style{Command: shell.CommandWithFlags}).Findings.Urgent() {
			got = append(got, string(f.Severity)+": "+f.Title)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("when %s, the findings are %q, want %q", c.when, got, c.want)
		}
	}
}
