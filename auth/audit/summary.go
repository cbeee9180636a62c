package audit

import (
	"bytes"
	"fmt"
	"slices"
	"time"
)

// Summary counts the requests that guards have admitted by themselves between two times.
type Summary struct {
	Count    int64
	From, To time.Time
	// Missing is set if the log does not say who made them. Count is then 0 if it is unknown.
	Missing bool
}

// reportsMissing is the event.action of a Summary that is Missing.
const reportsMissing = "guard_reports_missing"

// maxGuardGaps is how many services a search names whose guards' reports are missing.
const maxGuardGaps = 5

// maxMissingReports bounds coverage.Missing.
const maxMissingReports = 1000

// summary ends a line with the times, where a search finds them without parsing it.
func (l *line) summary(s *Summary, from GuardAddresses) {
	if s != nil {
		from.Unknown = from.Unknown || s.Missing
		l.value("guard.addresses", from)
		l.value("guard.count", s.Count)
		l.time("guard.from", s.From)
		l.time("guard.to", s.To)
	}
}

// Count returns how many requests a summary of guards stands for, and 0 for any other event.
func (r Record) Count() int64 { return r.fields.Count }

// CoversGuardsOf reports whether the query may select requests that the guards of a service have admitted by
// themselves. The empty name stands for any service.
func (q Query) CoversGuardsOf(service string) bool {
	return q.RequestID == "" && q.Kinds().Has(AccessGranted) && (service == "" || q.hasService(service))
}

// missingReports is a period for which the log may lack what the guards of a service have admitted. The empty
// name stands for any service.
type missingReports struct {
	Service string    `json:"service,omitempty"`
	From    time.Time `json:"from"`
	To      time.Time `json:"to"`
}

// missingReportsIn returns the period that a line states, if it is about missing reports.
func missingReportsIn(line []byte) (missingReports, bool) {
	if !bytes.Contains(line, []byte(reportsMissing)) {
		return missingReports{}, false
	}
	from, isSummary := summarySpan.beginning(line)
	r, ok := ParseRecord(line)
	return missingReports{r.fields.Service, from, r.Time}, isSummary && ok && r.Action == reportsMissing
}

// longMissingReports returns the periods in these lines that a search could miss by skipping their file. A line
// can be written half of disorder after its time.
func longMissingReports(lines []byte) (long []missingReports) {
	for line := range bytes.Lines(lines) {
		line = bytes.TrimSuffix(line, []byte("\n"))
		if from, isSummary := summarySpan.beginning(line); isSummary {
			if m, is := missingReportsIn(line); is && m.To.Sub(from) > disorder/2 {
				long = append(long, m)
			}
		}
	}
	return long
}

// withMissingReports returns a new list that covers all periods. Beyond maxMissingReports, it joins the oldest.
func withMissingReports(known, added []missingReports) []missingReports {
	all := slices.Clone(known)
	for _, m := range added {
		adjoins := func(k missingReports) bool { return k.Service == m.Service && m.From.Sub(k.To) < time.Second }
		if i := slices.IndexFunc(all, adjoins); i >= 0 {
			m = m.joined(all[i])
			all = slices.Delete(all, i, i+1)
		}
		if all = append(all, m); len(all) > maxMissingReports {
			all[1] = all[1].joined(all[0])
			all = all[1:]
		}
	}
	return all
}

func (m missingReports) joined(other missingReports) missingReports {
	if other.Service != m.Service {
		m.Service = ""
	}
	if other.From.Before(m.From) {
		m.From = other.From
	}
	if other.To.After(m.To) {
		m.To = other.To
	}
	return m
}

// noteMissingReports adds a gap, or extends that of the same service.
func (s *search) noteMissingReports(m missingReports) {
	if s.tooNew(m.From) || !s.query.CoversGuardsOf(m.Service) {
		return
	}
	gap := Gap{Events: "requests that " + guardsOf(m.Service) + " admitted", Cause: NotReported, Before: m.To}
	if len(s.Gaps) >= maxGuardGaps {
		gap.Events = "requests that guards of further services admitted"
	}
	if i := slices.IndexFunc(s.Gaps, func(g Gap) bool { return g.Events == gap.Events }); i < 0 {
		s.Gaps = append(s.Gaps, gap)
	} else if gap.Before.After(s.Gaps[i].Before) {
		s.Gaps[i] = gap
	}
}

func guardsOf(service string) string {
	if service == "" {
		return "guards"
	}
	return "guards of " + word(service)
}

// summarySentence is the Sentence of a Summary.
func (r Record) summarySentence() string {
	requests := fmt.Sprint(r.Count(), " requests")
	if r.Count() == 1 {
		requests = "1 request"
	}
	from, _ := time.Parse(timestamp, r.fields.From)
	within := " in the " + r.Time.Sub(from).Round(time.Second).String() + " before"
	switch {
	case r.Action != reportsMissing:
		return r.actor() + " was allowed " + requests + " by " + guardsOf(r.fields.Service) + within
	case r.fields.Service == "":
		return "The node did not stop in order, so the last reports of its guards may be lost"
	case r.Count() == 0:
		return "One of the " + guardsOf(r.fields.Service) + " has vanished, so its reports may be lost for requests" + within
	}
	return "The " + guardsOf(r.fields.Service) + " admitted at least " + requests + within + ", whose callers may be only in their access logs"
}
