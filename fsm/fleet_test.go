package fsm

import "testing"

func TestAMarkerLastsAsLongAsItsServiceAndItsGuard(t *testing.T) {
	s := storyAtLevel(t, FleetLevel)
	mark := func(service, instance string, lost bool) {
		s.mustDo(&MarkGuarded{Put: []GuardedService{{Service: service, Instance: instance, Lost: lost}}})
	}
	markers := func() (all []GuardedService) {
		for marker := range s.Current().GuardedServices() {
			all = append(all, *marker)
		}
		return all
	}
	mark("shop/unknown", "a", false)
	mark("shop/catalog", "a", false)
	mark("shop/catalog", "earlier", true)
	s.do(withRule("changed", `{}`))
	s.restore(saved(t, s.Machine))
	want(t, "markers", len(markers()), 1)
	want(t, "after a late report about a replaced guard", markers()[0], GuardedService{Service: "shop/catalog", Instance: "a"})

	want(t, "forgetting it before its absence is reported", s.do(&ForgetInstance{ID: "a", Service: "shop/catalog"}), Unchanged)
	mark("shop/catalog", "a", true)
	want(t, "forgetting a different guard", s.do(&ForgetInstance{ID: "b", Service: "shop/catalog"}), Unchanged)
	s.mustDo(&ForgetInstance{ID: "a", Service: "shop/catalog"})
	mark("shop/catalog", "a", true)
	want(t, "markers after a late report about a forgotten guard", len(markers()), 0)

	mark("shop/catalog", "b", false)
	s.mustDo(&DeleteRecord{Kind: ServiceKind, Name: "shop/catalog"})
	want(t, "markers without the service", len(markers()), 0)
}

func TestADeclarationMarksOnlyTheRowsOfItsInstanceAndOnlyOnce(t *testing.T) {
	s := storyAtLevel(t, FleetLevel)
	note := s.heartbeat("a", 1000)
	note.Guard = &OutageGuard{Key: "shop/catalog/1", Service: "shop/catalog", Node: "a", Outage: anHour, Instance: "g"}
	s.mustDo(note)
	declaredBy := func() string {
		if row, _ := s.Current().Outages().Guard("shop/catalog/1"); row.Forgotten != nil {
			return row.Forgotten.By
		}
		return "nobody"
	}
	s.mustDo(&ForgetInstance{ID: "a", Node: "a", Declaration: Declaration{By: "admin"}})
	s.do(&ForgetInstance{ID: "g", Service: "billing/ledger", Guards: []string{"shop/catalog/1"}, Declaration: Declaration{By: "another team"}})
	want(t, "after its node and through another service", declaredBy(), "nobody")

	for _, by := range []string{"ann", "bob"} {
		s.do(&ForgetInstance{ID: "g", Service: "shop/catalog", Guards: []string{"shop/catalog/1"}, Declaration: Declaration{By: by}})
	}
	want(t, "after two declarations", declaredBy(), "ann")
}
