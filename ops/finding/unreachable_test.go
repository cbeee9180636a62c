package finding

import (
	"fmt"
	"slices"
	"testing"

	"jeton/protect/fleet"
)

func TestManyUnreachableServicesAreAllDegraded(t *testing.T) {
	var facts Facts
	for i := range 100 {
		facts.Fleet.Unreached = append(facts.Fleet.Unreached, fleet.Unreached{Service: fmt.Sprint("shop/s", i), URL: "https://shop.example", Managed: true})
	}
	r := Assess(facts, Style{})
	if last := r.Judge(Service{Name: "shop/s99"}); len(r.Findings.Urgent()) != maxUnreached+1 || last != (Verdict{Degraded, Warning}) {
		t.Errorf("there are %d findings, and the last service is %v", len(r.Findings), last)
	}
}

func TestATruncatedFleetIsNotHealthy(t *testing.T) {
	found := Assess(Facts{Fleet: fleet.List{Truncated: []string{"shop"}}}, Style{}).Findings.Urgent()
	if !slices.ContainsFunc(found, func(f Finding) bool { return f.Code == "fleet_truncated" }) {
		t.Errorf("the findings are %+v", found)
	}
}
