package console

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"jeton/auth"
	"jeton/auth/audit"
	"jeton/internal/text/timevalue"
	"jeton/model/account"
	"jeton/ops"
)

// auditClass is a kind of events that can be chosen.
type auditClass struct {
	Name, Title string
	only        audit.Class
}

var auditClasses = []auditClass{
	{"", "Changes", audit.Changes},
	{"logins", "Changes and logins", audit.Changes},
	{"refusals", "Refusals", audit.Refusals},
	{"unknown", "Unknown outcome", audit.UnknownOutcomes},
	{"all", "Everything", ""},
}

// maxAuditEvents is how many events SearchAudit returns at most.
const maxAuditEvents = 5000

type auditData struct {
	Rows     []auditRow
	Classes  []auditClass
	Searched []string // the nodes that have contributed
	Problems []string // about the others
	Notes    []string
	Routine  bool // routine events are left out
	Off      bool // no node has an audit log
	CutOff   bool // older events match, but no further page has them
	pager
}

func (c *console) audit(r *request) (view, error) {
	if strings.TrimSpace(r.FormValue("request")) != "" { // an id does not show the kind of its event
		r.Form.Set("show", "all")
	}
	data := auditData{Classes: auditClasses, pager: pagerOf(r, "audit", "about", "name", "action", "called", "request", "since", "until")}
	q, err := auditQuery(r)
	if err != nil {
		return data.withBadFilter(r, err)
	}
	// A batch takes one row, so a full page may need far more events than it has rows.
	var found ops.AuditResult
	var batches [][]audit.Record
	wanted := data.from() + pageSize + minBatch // the oldest events found may be only the end of a batch
	for _, q.Limit = range []int{min(wanted, maxAuditEvents), maxAuditEvents} {
		found, err = c.Ops.SearchAudit(r.Context(), r.who, q)
		batches = inBatches(found.Records, q.SkipRoutine && q.Since.IsZero())
		if len(batches) >= wanted || !found.More || q.Limit == maxAuditEvents {
			break
		}
	}
	if as[*auth.ArgumentError](err) != nil {
		if fieldsIn(err.Error()) == nil { // only the error about a text that is too long names no field
			err = inField(slices.MaxFunc(textParameters, by(func(field string) int { return len(r.FormValue(field)) })), err)
		}
		return data.withBadFilter(r, err)
	}
	for _, n := range found.Nodes {
		if n.Status == ops.AuditSearched || n.Status == ops.AuditPartial {
			name := n.Name
			if n.CompleteSince != 0 {
				name += " (since " + time.UnixMilli(n.CompleteSince).UTC().Format(time.DateTime) + " UTC)"
			}
			data.Searched = append(data.Searched, name)
		}
		if n.Problem != "" && !slices.Contains(data.Problems, n.Problem) {
			data.Problems = append(data.Problems, n.Problem)
		}
	}
	data.Off = !slices.ContainsFunc(found.Nodes, func(n ops.AuditNode) bool {
		return n.Status != ops.AuditOff && n.Status != ops.AuditRemoved
	})
	data.Total, data.Routine = len(batches), q.SkipRoutine
	data.Notes = slices.DeleteFunc(found.Notes, func(note string) bool { return slices.Contains(data.Problems, note) })
	data.CutOff = found.More && data.Last() == data.Total
	for _, batch := range batches[min(data.from(), data.Total):data.Last()] {
		row := c.auditRow(r, batch[0])
		if len(batch) > 1 {
			row.Batch = data.summaryOf(batch)
		}
		data.Rows = append(data.Rows, row)
	}
	if data.CutOff && data.Rows != nil && data.Rows[len(data.Rows)-1].Batch != nil {
		data.Rows[len(data.Rows)-1].Batch.Partial = true
	}
	return view{"audit", "Audit", data}, err
}

// withBadFilter returns the page without events, so that the filter can be corrected.
func (d auditData) withBadFilter(r *request, err error) (view, error) {
	if !r.may(account.ActionGetAuditEvents) {
		return view{}, err
	}
	r.badFilter = err
	return view{"audit", "Audit", d}, nil
}

// A batch is at least minBatch changes by one caller from one address, as from `jeton apply`. No pause between
// them is longer than batchPause.
const minBatch, batchPause = 10, 5 * time.Second

// inBatches returns the events of each row. Unless fold is set, each event has a row.
func inBatches(events []audit.Record, fold bool) (rows [][]audit.Record) {
	for len(events) > 0 {
		n := 1
		for fold && n < len(events) && sameBatch(events[n-1], events[n]) {
			n++
		}
		if n < minBatch {
			n = 1
		}
		rows, events = append(rows, events[:n]), events[n:]
	}
	return rows
}

func sameBatch(newer, older audit.Record) bool {
	return newer.User != "" && newer.User == older.User && newer.RunBy == older.RunBy && newer.Node == older.Node &&
		newer.Address == older.Address && newer.ClaimedAddress() == older.ClaimedAddress() &&
		newer.Outcome != audit.Unknown && older.Outcome != audit.Unknown && newer.Time.Sub(older.Time) <= batchPause
}

// batchSummary names every action in a batch, so that a rare one stands out.
type batchSummary struct {
	Size    int
	Actions map[string]int
	Link    string // to its events
	Since   time.Time
	Partial bool // the search ended within it
}

func (d auditData) summaryOf(batch []audit.Record) *batchSummary {
	actions := map[string]int{}
	for _, event := range batch {
		actions[event.Action]++
	}
	d.query = maps.Clone(d.query)
	since := batch[len(batch)-1].Time
	d.query.Set("since", since.UTC().Format(minuteLayout))
	return &batchSummary{Size: len(batch), Actions: actions, Since: since, Link: d.With("until", batch[0].Time.UTC().Format(minuteLayout))}
}

func auditQuery(r *request) (q audit.Query, err error) {
	text := func(field string) string { return strings.TrimSpace(r.FormValue(field)) }
	q = audit.Query{Account: text("about"), Token: text("name"), Action: text("action"), Service: text("called"), RequestID: text("request"), Only: audit.Changes}
	for _, class := range auditClasses {
		if class.Name == text("show") {
			q.Only = class.only
		}
	}
	if i := strings.LastIndex(q.Token, "/"); i > 0 && q.Account == "" { // as the list of tokens prints it
		q.Account, q.Token = q.Token[:i], q.Token[i+1:]
	}
	q.SkipRoutine = text("show") == "" && q.Action == "" // a search for create_token must find it
	since, sinceErr := r.pastTime("since", "From")
	until, untilErr := r.pastTime("until", "Until")
	if q.Since = since; !until.IsZero() {
		// The page shows rounded times, so the search includes the whole minute or second.
		unit := time.Minute
		if until.Second() != 0 {
			unit = time.Second
		}
		q.Until = until.Truncate(unit).Add(unit - 1)
	}
	return q, cmp.Or(sinceErr, untilErr)
}

const minuteLayout = "2006-01-02T15:04"

// pastTime reads a field with a time or an age. An empty field gives the zero time.
func (r *request) pastTime(field, label string) (time.Time, error) {
	text := strings.TrimSpace(r.FormValue(field))
	if text == "" {
		return time.Time{}, nil
	}
	t, err := timevalue.ReadPast(text, r.now.UTC())
	if err != nil {
		return time.Time{}, inField(field, invalid("the field "+label+" "+err.Error()+". A time without a zone is in UTC"))
	}
	return t, nil
}
