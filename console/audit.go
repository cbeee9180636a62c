package console

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"jeton/security"
	"jeton/security/audit"
)

// auditClass is a kind of events that can be chosen.
type auditClass struct {
	Name, Title string
	only        audit.Class
}

var auditClasses = []auditClass{
	{"", "Changes", audit.Changes},
	{"refusals", "Refusals", audit.Refusals},
	{"unknown", "Unknown outcome", audit.UnknownOutcomes},
	{"all", "Everything", ""},
}

// maxAuditEvents is how many events SearchAudit returns at most.
const maxAuditEvents = 5000

type auditData struct {
	Rows     []auditRow
	Filter   form
	Classes  []auditClass
	Searched []string // the nodes that have contributed
	Problems []string // about the others
	Notes    []string
	Off      bool // no node has an audit log
	CutOff   bool // older events match, but no further page has them
	pager
}

func (c *console) audit(r *request) (view, error) {
	if strings.TrimSpace(r.FormValue("request")) != "" { // an id does not show the kind of its event
		r.Form.Set("show", "all")
	}
	data := auditData{Classes: auditClasses, pager: pagerOf(r, "audit", "about", "name", "action", "called", "request", "since", "until")}
	data.Filter = form{Again: true, values: r.Form}
	q, err := auditQuery(r)
	if err != nil {
		return view{}, err
	}
	q.Limit = min(data.from()+pageSize, maxAuditEvents)
	found, err := c.Security.SearchAudit(r.Context(), r.who, q)
	for _, n := range found.Nodes {
		if n.Status == security.AuditSearched || n.Status == security.AuditPartial {
			name := n.Name
			if n.CompleteSince != 0 {
				name += " (since " + time.UnixMilli(n.CompleteSince).UTC().Format(time.DateTime) + ")"
			}
			data.Searched = append(data.Searched, name)
		}
		if n.Problem != "" {
			data.Problems = append(data.Problems, n.Problem)
		}
	}
	data.Off = !slices.ContainsFunc(found.Nodes, func(n security.AuditNode) bool { return n.Status != security.AuditOff })
	data.Total, data.Notes = len(found.Records), found.Notes
	for _, record := range found.Records[min(data.from(), data.Total):] {
		data.Rows = append(data.Rows, c.auditRow(r, record))
	}
	if data.CutOff = found.More && q.Limit == maxAuditEvents; found.More && !data.CutOff {
		data.Total++ // enough for a link to the next page
	}
	return view{"audit", "Audit", data}, err
}

func auditQuery(r *request) (q audit.Query, err error) {
	text := func(field string) string { return strings.TrimSpace(r.FormValue(field)) }
	q = audit.Query{Account: text("about"), Token: text("name"), Action: text("action"), Service: text("called"), RequestID: text("request"), Only: audit.Changes}
	for _, class := range auditClasses {
		if class.Name == text("show") {
			q.Only = class.only
		}
	}
	since, sinceErr := minuteOf(text("since"))
	until, untilErr := minuteOf(text("until"))
	if q.Since = since; !until.IsZero() {
		q.Until = until.Add(time.Minute - 1)
	}
	return q, cmp.Or(sinceErr, untilErr)
}

// minuteOf reads a field of the type datetime-local as UTC.
func minuteOf(text string) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}
	t, err := time.Parse("2006-01-02T15:04", text)
	if err != nil {
		return t, invalid("a time must have the form 2026-01-31T14:05, in UTC")
	}
	return t, nil
}
