package console

import (
	"iter"
	"strconv"
	"time"

	"jeton/model/service"
)

// chart has the calls with one outcome, by the day or by the minute. Each chart has its own scale, so that
// a few refusals remain visible beside many calls.
type chart struct {
	Outcome           string
	Period, Unit, End string // such as "30 days", "day" and "today"
	Total, Peak       int64
	Bars              []bar
	Gap               string // why calls may be missing
	LacksNode         bool   // calls may be missing, and one of the page's findings says why
}

type bar struct {
	Label string
	Calls int64
}

// newCharts returns an empty chart for allowed calls, and one for refused calls.
func newCharts(like chart, bars int, label func(i int) string) (charts []chart) {
	for _, like.Outcome = range []string{service.Allowed, service.Refused} {
		like.Bars = make([]bar, bars)
		for i := range like.Bars {
			like.Bars[i].Label = label(i)
		}
		charts = append(charts, like)
	}
	return charts
}

func (ch *chart) add(calls []int64) {
	for i, n := range calls {
		ch.Bars[i].Calls += n
		ch.Total, ch.Peak = ch.Total+n, max(ch.Peak, ch.Bars[i].Calls)
	}
}

// chartsOf returns the daily calls, and whether there are any rows, even older ones.
func chartsOf(calls iter.Seq[service.Calls], now time.Time) (charts []chart, called bool) {
	charts = newCharts(chart{Period: "30 days", Unit: "day", End: "today"}, service.ChartDays, func(i int) string {
		return now.UTC().AddDate(0, 0, i+1-service.ChartDays).Format("Jan 2")
	})
	for c := range calls {
		if called = true; c.Outcome == service.Allowed {
			charts[0].add(c.Days)
		} else {
			charts[1].add(c.Days)
		}
	}
	return charts, called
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
