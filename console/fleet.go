package console

import (
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"jeton/internal/fleet"
	"jeton/internal/remedy"
)

// fleetTable is the data of the page fleet.
type fleetTable struct {
	fleet.List
	Rows      []fleet.Instance
	Attention []attention
	Filters   []filter
	pager
}

func (c *console) fleet(r *request) (view, error) {
	list, err := c.Security.ListFleet(r.Context(), r.who)
	t := fleetTable{List: list, Attention: attentionOf(list, true), pager: pagerOf(r, "fleet")}
	show := r.FormValue("show")
	rows := slices.DeleteFunc(slices.Clone(list.Instances), func(i fleet.Instance) bool {
		return show != "" && show != i.Kind && show != i.State || !strings.Contains(strings.Join([]string{i.ID, i.Account, i.Service, i.Host}, " "), t.Text)
	})
	t.Rows = pageOf(&t.pager, rows, orders[fleet.Instance]{
		"service": by(func(i fleet.Instance) string { return i.Service }),
		"version": by(func(i fleet.Instance) string { return i.Version }),
		"contact": by(func(i fleet.Instance) int64 { return i.LastContact }),
	})
	t.Filters = []filter{t.filter("", "All"), t.filter(fleet.Guard, "Guards"), t.filter(fleet.Proxy, "Proxies"), t.filter(fleet.Lost, "Lost")}
	return view{"fleet", "Fleet", t}, err
}

func attentionOf(list fleet.List, withNotes bool) (all []attention) {
	for _, f := range list.Findings {
		a := attention{Severity: severityCritical, Text: capital(f.Text) + "."}
		if f.Remedy.Command != "" {
			a.Text, a.Command = capital(f.Text)+":", remedy.Spelled(f.Remedy).String()
		}
		if f.Note {
			a.Severity = severityNotice
		}
		if withNotes || !f.Note {
			all = append(all, a)
		}
	}
	return bySeverity(all)
}

func (c *console) aboutFleet(r *request, data *overviewData) error {
	list, err := c.Security.ListFleet(r.Context(), r.who)
	found := attentionOf(list, false)
	if len(found) > pageSize {
		found = append(found[:pageSize], attention{Text: "Further guards and proxies need attention too.", Link: "fleet", Button: "Review"})
	}
	data.Attention, data.explained = append(data.Attention, found...), list.Warned
	return err
}

func (c *console) askForget(r *request) (question, error) {
	list, err := c.Security.ListFleet(r.Context(), r.who)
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
	forgotten, err := c.Security.ForgetInstance(r.Context(), r.who, r.text("id"))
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
