package console

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"jeton/internal/codes"
	"jeton/model/service"
)

// maxCallers is how many rows of callers the pages of one service show.
const maxCallers = 20 * pageSize

// callerTable is a page of a service's callers.
type callerTable struct {
	Rows    []service.Calls
	Filters []filter
	CutOff  bool // more rows match than its pages have
	pager
}

// callersPage keeps only the rows up to the requested page in memory. The parameter show selects all
// refusals, or those with one reason.
func callersPage(p pager, calls iter.Seq[service.Calls]) callerTable {
	show := p.query.Get("show")
	// Accounts come first, so that strangers cannot push them off the page.
	isStranger := func(c service.Calls) int { return 1 - min(1, len(c.Account)) }
	weight := func(c service.Calls) int64 { return c.Count }
	if show != "" {
		weight = func(c service.Calls) int64 { return c.LastSeen }
	}
	keep, matching := min(p.from()+pageSize, maxCallers), 0
	var rows []service.Calls
	trim := func() {
		slices.SortStableFunc(rows, func(a, b service.Calls) int {
			return cmp.Or(isStranger(a)-isStranger(b), cmp.Compare(weight(b), weight(a)))
		})
		rows = rows[:min(len(rows), keep)]
	}
	for c := range calls {
		if show != "" && show != c.Outcome && show != c.Reason {
			continue
		}
		if matching, rows = matching+1, append(rows, c); len(rows) == 2*keep {
			trim()
		}
	}
	trim()
	p.Total = min(matching, maxCallers)
	t := callerTable{Rows: rows[min(p.from(), len(rows)):], CutOff: matching > maxCallers, pager: p}
	t.Filters = []filter{p.filter("", "All"), p.filter(service.Refused, "Refused")}
	if codes.ReasonPhrase(show) != show {
		t.Filters = append(t.Filters, p.filter(show, capital(codes.ReasonPhrase(show))))
	}
	for i := range t.Filters {
		t.Filters[i].Link += "#callers"
	}
	return t
}

// lastHour is the part of a service's page that says since when something happens.
type lastHour struct {
	service.Hour
	Charts   []chart
	Refusals []refusals // the most frequent first
	// Restarted is set if a node has lost calls of this hour.
	Restarted bool
}

// refusals sums the calls that were refused for one reason. First and Last are minutes.
type refusals struct {
	Reason, First, Last string
	Count               int64
}

// lastHourOf describes the hour of a service that was created at a time in Unix milliseconds.
func lastHourOf(hour service.Hour, created int64) lastHour {
	first := time.UnixMilli(hour.Until).UTC().Truncate(time.Minute).Add((1 - service.HourMinutes) * time.Minute)
	label := func(i int) string { return first.Add(time.Duration(i) * time.Minute).Format("15:04") }
	h := lastHour{Hour: hour, Restarted: hour.Since > max(created, first.UnixMilli())}
	h.Charts = newCharts(chart{Period: "the last hour", Unit: "minute", End: "now"}, service.HourMinutes, label)
	for _, s := range hour.Series {
		if s.Reason == "" {
			h.Charts[0].add(s.Calls[:])
			continue
		}
		h.Charts[1].add(s.Calls[:])
		r := refusals{Reason: s.Reason}
		for i, calls := range s.Calls {
			if calls > 0 {
				r.First, r.Last, r.Count = cmp.Or(r.First, label(i)), label(i), r.Count+calls
			}
		}
		if s.Calls[0] > 0 {
			r.First += " or earlier"
		}
		h.Refusals = append(h.Refusals, r)
	}
	slices.SortStableFunc(h.Refusals, func(a, b refusals) int { return cmp.Compare(b.Count, a.Count) })
	return h
}
