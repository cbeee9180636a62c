package console

import (
	"strconv"
	"time"

	"jeton/security/service"
)

// chart has the daily calls with one outcome. Each chart has its own scale, so that a few refusals
// remain visible beside many calls.
type chart struct {
	Outcome     string
	Total, Peak int64
	Days        [service.ChartDays]chartDay
}

type chartDay struct {
	Date  string
	Calls int64
}

func chartsOf(calls []service.Calls, now time.Time) []chart {
	charts := []chart{{Outcome: service.Allowed}, {Outcome: service.Refused}}
	for i := range charts {
		ch := &charts[i]
		for d := range ch.Days {
			day := chartDay{Date: now.UTC().AddDate(0, 0, d+1-len(ch.Days)).Format("Jan 2")}
			for _, c := range calls {
				if c.Outcome == ch.Outcome {
					day.Calls += c.Days[d]
				}
			}
			ch.Days[d], ch.Total, ch.Peak = day, ch.Total+day.Calls, max(ch.Peak, day.Calls)
		}
	}
	return charts
}

// Height returns the height of a bar, out of 100. A single call is still visible.
func (ch chart) Height(calls int64) int {
	if calls == 0 {
		return 0
	}
	return max(4, int(100*calls/ch.Peak))
}

// thousands writes a count as in 4,120.
func thousands(n int64) string {
	text := strconv.FormatInt(n, 10)
	for at := len(text) - 3; at > 0; at -= 3 {
		text = text[:at] + "," + text[at:]
	}
	return text
}
