package console

import (
	"testing"
	"time"

	"jeton/security/service"
)

func TestAChartSumsTheCallersByDayInUTC(t *testing.T) {
	calls := func(outcome string, first, today int64) service.Calls {
		days := make([]int64, service.ChartDays)
		days[0], days[len(days)-1] = first, today
		return service.Calls{Outcome: outcome, Days: days}
	}
	evening := time.Date(2026, time.March, 1, 20, 0, 0, 0, time.FixedZone("", -8*60*60))
	charts := chartsOf([]service.Calls{calls(service.Allowed, 1, 4000), calls(service.Allowed, 0, 120), calls(service.Refused, 0, 2)}, evening)
	allowed, refused := charts[0], charts[1]
	if allowed.Days[0] != (chartDay{"Feb 1", 1}) || allowed.Days[29] != (chartDay{"Mar 2", 4120}) || thousands(allowed.Total) != "4,121" || refused.Total != 2 {
		t.Errorf("the charts are %+v", charts)
	}
	if allowed.Height(0) != 0 || allowed.Height(1) == 0 || allowed.Height(4120) != 100 || refused.Height(2) != 100 {
		t.Error("a bar is invisible, or is not on the scale of its own chart")
	}
}
