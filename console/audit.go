package console

import (
	"slices"
	"strings"
	"time"

	"jeton/security/audit"
)

// auditFilters are the kinds of events that can be chosen.
var auditFilters = []struct {
	Name, Title string
	selects     func(audit.Entry) bool
}{
	{"", "Changes", isChange},
	{"refusals", "Refusals", func(e audit.Entry) bool { return e.Outcome == audit.Refused }},
	{"unknown", "Unknown outcome", func(e audit.Entry) bool { return e.Outcome == audit.Unknown }},
	{"all", "Everything", func(audit.Entry) bool { return true }},
}

// isChange reports whether the event is about a change, not about a credential or an access.
func isChange(e audit.Entry) bool {
	return e.Outcome != audit.Refused && !slices.Contains([]string{"access_granted", "authentication_success", "run_as_granted"}, e.Action)
}

func (c *console) audit(r *request) (view, error) {
	all, on, err := c.Security.AuditEvents(r.Context(), r.who)
	data := struct {
		On      bool
		Rows    []audit.Entry
		Action  string
		Filter  string
		Filters any
		Since   time.Time // of the oldest event that was searched
		pager
	}{On: on, Action: strings.TrimSpace(r.FormValue("action")), Filter: r.FormValue("show"), Filters: auditFilters, pager: pagerOf(r, "audit")}
	selects := auditFilters[0].selects
	for _, f := range auditFilters {
		if f.Name == data.Filter {
			selects = f.selects
		}
	}
	for _, e := range all {
		data.Since = e.Time
		about := strings.Contains(e.User, data.Text) || strings.Contains(e.RunBy, data.Text) || strings.Contains(e.Detail, data.Text)
		if about && selects(e) && (strings.Contains(e.Action, data.Action) || strings.Contains(e.Detail, data.Action)) && data.take() {
			data.Rows = append(data.Rows, e)
		}
	}
	return view{"audit", "Audit", data}, err
}
