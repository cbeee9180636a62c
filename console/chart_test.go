package console

import (
	"net/url"
	"slices"
	"testing"
	"time"

	"jeton/model/service"
)

func TestAChartSumsTheCallersByDayInUTC(t *testing.T) {
	calls := func(outcome string, first, today int64) service.Calls {
		days := make([]int64, service.ChartDays)
		days[0], days[len(days)-1] = first, today
		return service.Calls{Outcome: outcome, Days: days}
	}
	evening := time.Date(2026, time.March, 1, 20, 0, 0, 0, time.FixedZone("", -8*60*60))
	charts, _ := chartsOf(slices.Values([]service.Calls{calls(service.Allowed, 1, 4000), calls(service.Allowed, 0, 120), calls(service.Refused, 0, 2)}), evening)
	allowed, refused := charts[0], charts[1]
	if allowed.Bars[0] != (bar{"Feb 1", 1}) || allowed.Bars[29] != (bar{"Mar 2", 4120}) || thousands(allowed.Total) != "4,121" || refused.Total != 2 {
		t.Errorf("the charts are %+v", charts)
	}
	if allowed.Height(0) != 0 || allowed.Height(1) == 0 || allowed.Height(4120) != 100 || refused.Height(2) != 100 {
		t.Error("a bar is invisible, or is not on the scale of its own chart")
	}
}

func TestTheLastHourSaysSinceWhenCallsAreRefused(t *testing.T) {
	now := time.Date(2026, time.March, 1, 20, 30, 10, 0, time.UTC).UnixMilli()
	h := lastHourOf(service.Hour{Until: now, Since: now - 1000, Series: []service.Minutes{
		{Calls: [60]int64{3: 100}}, {Reason: "expired", Calls: [60]int64{49: 1, 59: 2}}, {Reason: "no_rule", Calls: [60]int64{0: 5, 1: 5}},
	}}, 0)
	want := []refusals{{"no_rule", "19:31 or earlier", "19:32", 10}, {"expired", "20:20", "20:30", 3}}
	if !slices.Equal(h.Refusals, want) || h.Charts[0].Total != 100 || h.Charts[1].Total != 13 || !h.Restarted {
		t.Errorf("the hour is %+v", h)
	}
}

func TestThePagesOfManyCallersHaveTheBusiestAccounts(t *testing.T) {
	calls := func(yield func(service.Calls) bool) {
		for n := int64(1); n <= 5000 && yield(service.Calls{Account: "shop/web", Count: n}) && yield(service.Calls{Count: 1e6}); n++ {
		}
	}
	second := callersPage(pager{Page: 2, query: url.Values{}}, calls)
	if len(second.Rows) != pageSize || second.Rows[0].Count != 5000-pageSize || second.Total != maxCallers || !second.CutOff {
		t.Errorf("the second page is %+v", second)
	}
	if far := callersPage(pager{Page: 99, query: url.Values{}}, calls); len(far.Rows) != 0 {
		t.Errorf("a page beyond the last has %d rows", len(far.Rows))
	}
}
