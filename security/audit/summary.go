package audit

import (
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

// summary ends a line with the times, where a search finds them without parsing it.
func (l *line) summary(s *Summary) {
	if s != nil {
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

// noteMissingReports adds the gap that a line may state. Lines come from the newest to the oldest, so the first
// one about a service has the end of its gap.
func (s *search) noteMissingReports(line []byte) {
	r, ok := ParseRecord(line)
	if !ok || r.Action != reportsMissing || !s.query.CoversGuardsOf(r.fields.Service) {
		return
	}
	gap := Gap{Events: "requests that " + r.guards() + " admitted", Cause: NotReported, Before: r.Time}
	if len(s.Gaps) >= maxGuardGaps {
		gap.Events = "requests that guards of further services admitted"
	}
	if !slices.ContainsFunc(s.Gaps, func(g Gap) bool { return g.Events == gap.Events }) {
		s.Gaps = append(s.Gaps, gap)
	}
}

func (r Record) guards() string {
	if r.fields.Service == "" {
		return "guards"
	}
	return "guards of " + word(r.fields.Service)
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
		return r.actor() + " was allowed " + requests + " by " + r.guards() + within
	case r.fields.Service == "":
		return "The node did not stop in order, so the last reports of its guards may be lost"
	case r.Count() == 0:
		return "One of the " + r.guards() + " has vanished, so its reports may be lost for requests" + within
	}
	return "The " + r.guards() + " admitted at least " + requests + within + ", whose callers may be only in their access logs"
}
