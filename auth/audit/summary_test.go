package audit

import (
	"slices"
	"testing"
	"time"
)

func TestASearchFindsASummaryByItsPeriodAndNamesMissingReports(t *testing.T) {
	o := options(t)
	o.Kinds = 1 << AccessGranted
	l, noon := opened(t, o), time.Date(2026, 5, 4, 12, 0, 0, 0, time.UTC)
	at := func(second int) time.Time { return noon.Add(time.Duration(second) * time.Second) }
	l.Record(Event{
		Kind: AccessGranted, Time: at(30), Summary: &Summary{Count: 4, From: at(0), To: at(30)},
		User: User{Name: "shop/web"}, Authentication: Authentication{TokenName: "leaked"}, Gateway: Gateway{Service: "shop/orders", Rule: "web"},
	})
	l.Record(Event{Kind: AccessGranted, Time: at(50), Summary: &Summary{From: at(40), To: at(50), Missing: true}, Gateway: Gateway{Service: "shop/stock"}})
	closed(t, l)

	for name, c := range map[string]struct {
		query        Query
		events, gaps int
	}{
		"a token":                  {Query{Token: "leaked"}, 1, 1},
		"a time within the period": {Query{Token: "leaked", Since: at(10), Until: at(20)}, 1, 0},
		"another service":          {Query{Service: "shop/orders"}, 1, 0},
		"the service with the gap": {Query{Service: "shop/stock"}, 1, 1},
		"refusals":                 {Query{Only: Refusals}, 0, 0},
	} {
		c.query.Limit = 10
		found, err := l.Search(t.Context(), c.query)
		if err != nil || len(found.Records) != c.events || len(found.Gaps) != c.gaps {
			t.Fatalf("%s: %d events, gaps %+v, %v", name, len(found.Records), found.Gaps, err)
		}
		const sentence = "shop/web (token leaked) was allowed 4 requests by guards of shop/orders in the 30s before, by the rule web; addresses unknown"
		if c.query.Token != "" && found.Records[0].Sentence() != sentence {
			t.Errorf("%s: %s", name, found.Records[0].Sentence())
		}
	}
}

func TestASearchOfThePastFindsAGapThatALaterFileRecords(t *testing.T) {
	o := options(t)
	o.Kinds, o.CoverageDir = 1<<AccessGranted, t.TempDir()
	l, now := opened(t, o), time.Now()
	l.Record(Event{Kind: AccessGranted, Time: now, Summary: &Summary{From: now.Add(-time.Hour), To: now, Missing: true}, Gateway: Gateway{Service: "shop/stock"}})
	closed(t, l)
	l = opened(t, o)
	defer closed(t, l)

	for q, want := range map[Query]bool{
		{Until: now.Add(-30 * time.Minute)}:                         true,
		{Until: now.Add(-30 * time.Minute), Service: "shop/orders"}: false,
		{Until: now.Add(-2 * time.Hour)}:                            false,
	} {
		found, err := l.Search(t.Context(), q)
		if err != nil || slices.ContainsFunc(found.Gaps, func(g Gap) bool { return g.Cause == NotReported }) != want {
			t.Errorf("%+v: gaps %+v, %v", q, found.Gaps, err)
		}
	}
}
