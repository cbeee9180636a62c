package console

import (
	"cmp"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"jeton/ops/finding"
	"jeton/protect/fleet"
)

// fleetTable is the data of the page fleet.
type fleetTable struct {
	fleet.List
	Rows      []process
	Attention finding.List
	Filters   []filter
	pager
}

// process is a row of the fleet. A proxy has an instance for each of its services, and the row leads with
// an instance that has a problem, if there is any.
type process struct {
	fleet.Instance
	Others []fleet.Instance
}

func processesOf(instances []fleet.Instance) (rows []process) {
	rowOf := map[string]int{}
	for _, i := range instances {
		at, seen := rowOf[i.ID]
		if !seen {
			rowOf[i.ID] = len(rows)
			rows = append(rows, process{Instance: i})
			continue
		}
		row := &rows[at]
		if row.Problem == "" && i.Problem != "" {
			row.Instance, i = i, row.Instance
		}
		row.Others = append(row.Others, i)
	}
	return rows
}

func (c *console) fleet(r *request) (view, error) {
	list, err := c.Protect.ListFleet(r.Context(), r.who)
	t := fleetTable{List: list, Attention: withoutLinksTo("fleet", c.assess(finding.Facts{Fleet: list}).Findings), pager: pagerOf(r, "fleet")}
	show := r.FormValue("show")
	rows := slices.DeleteFunc(slices.Clone(list.Instances), func(i fleet.Instance) bool {
		return show != "" && show != i.Kind && show != i.State || !strings.Contains(strings.Join([]string{i.ID, i.Account, i.Service, i.Host}, " "), t.Text)
	})
	t.column = cmp.Or(t.column, "state")
	t.Rows = pageOf(&t.pager, processesOf(rows), orders[process]{
		"state": by(func(p process) int {
			return slices.Index([]string{fleet.Lost, fleet.Forgotten, fleet.Connected}, p.State)
		}),
		"service": by(func(p process) string { return p.Service }),
		"version": by(func(p process) string { return p.Version }),
		"contact": by(func(p process) int64 { return p.LastContact }),
	})
	t.Filters = []filter{t.filter("", "All"), t.filter(fleet.Guard, "Guards"), t.filter(fleet.Proxy, "Proxies"), t.filter(fleet.Lost, "Lost")}
	return view{"fleet", "Fleet", t}, err
}

func (c *console) askForget(r *request) (question, error) {
	list, err := c.Protect.ListFleet(r.Context(), r.who)
	i, found := list.Find(r.text("id"))
	if err == nil && !found {
		err = absent("instance", r.text("id"))
	}
	return question{
		Text: "Declare " + fleet.Name(i) + " dead?",
		Detail: "Nothing warns about it afterwards, so make sure that it is dead. A guard or a node that is only partitioned looks the same, " +
			"and admits revoked callers until its outage time ends.",
		Button: "Declare it dead", Cancel: root + "fleet", Form: url.Values{"id": {i.ID}},
	}, err
}

func (c *console) forget(r *request) (done, error) {
	forgotten, err := c.Protect.ForgetInstance(r.Context(), r.who, r.text("id"))
	if refused, ok := errors.AsType[*fleet.Refusal](err); ok {
		return done{}, &refusal{http.StatusConflict, refused.Reason}
	}
	if err != nil {
		return done{}, err
	}
	notice := capital(fleet.Name(forgotten.Instance)) + " was declared dead."
	if forgotten.Warning != "" {
		notice += " " + sentence(errors.New(forgotten.Warning))
	}
	return done{next: root + "fleet", notice: notice}, nil
}
