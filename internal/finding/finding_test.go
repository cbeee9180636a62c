package finding

import (
	"slices"
	"testing"
	"time"

	"jeton/internal/fleet"
	"jeton/internal/person"
	"jeton/internal/text/shell"
	"jeton/security/service"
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
	for _, f := range Assess(Facts{Cluster: Cluster{Nodes: nodes}}, Style{}).Findings {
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
	now := time.Now()
	called := func(ago time.Duration) service.Summary {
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
		{"a gateway has just asked", Facts{Calls: called(time.Minute)}, Enforced},
		{"nothing has asked lately", Facts{Calls: called(time.Hour)}, Idle},
		{"its guard may be at a missing node", Facts{Calls: called(time.Hour), Guards: service.Guards{MissingNodes: []string{"node2"}}}, Unknown},
		{"the guards cannot be read", Facts{Calls: called(0), Unread: map[Part]string{OfGuards: "timeout"}}, Unknown},
		{"its guard was just lost", Facts{Calls: called(0), Fleet: lost(false)}, Unknown},
		{"the node has left out the finding about its guard", Facts{Calls: called(0), Fleet: lost(true)}, NoGuard},
	} {
		c.facts.Now, c.facts.Services = now, []Service{{Name: name}}
		if got := Assess(c.facts, Style{Command: shell.CommandWithFlags}).Services[name].State; got != c.want {
			t.Errorf("when %s, the service is %s, want %s", c.when, got, c.want)
		}
	}
}
