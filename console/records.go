package console

import (
	"net/url"
	"slices"
	"strings"

	"jeton/model/resource"
	"jeton/store/records"
)

// withPlainRoutes adds the pages and forms of every kind, apart from those that the table has. A
// kind therefore gets a richer page, or another form, through a route of the same name.
func withPlainRoutes(table []route) []route {
	table = slices.Clone(table)
	add := func(rt route) handler {
		if own := routeNamed(table, rt.name); own != nil {
			return own.page
		}
		table = append(table, rt)
		return rt.page
	}
	for _, kind := range resource.Kinds {
		e, may := editorOf(kind), kind.Actions()
		list := add(route{name: kind.Command() + "s", title: capital(kind.Nouns()), action: may.Get, page: e.list, search: true})
		page := add(route{name: kind.Command(), action: may.Get, page: e.page})
		add(route{name: "create-" + kind.Command(), action: may.Put, page: list, do: e.create})
		add(route{name: e.changeForm(), action: may.Put, page: page, do: e.change})
		add(route{name: "delete-" + kind.Command(), action: may.Delete, page: page, do: e.delete, ask: e.askDelete})
	}
	return table
}

// record is what the templates in pages/parts/records.html show. They expect it as the field Record
// of a page's data. Its name is empty in the form that creates it.
type record struct {
	records.Record
	Kind   *resource.Kind
	editor *editor
	values url.Values
}

func (e *editor) record(stored records.Record) record {
	rec, body := record{stored, e.Kind, e, url.Values{}}, resource.BodyOf(stored.Settings)
	for _, f := range e.Fields {
		field{Field: f}.show(body, rec.values)
	}
	if e.show != nil {
		e.show(body, rec.values)
	}
	return rec
}

// blank returns the record with which the form for a new one starts.
func (e *editor) blank() record {
	defaults, err := e.Decode(nil)
	if err != nil {
		panic(err) // a mistake in the kind's row
	}
	return e.record(records.Record{Settings: defaults})
}

// Link is the record's page.
func (rec record) Link() string { return rec.editor.link(rec.Name) }

// Identity returns the fields by which a form names the record.
func (rec record) Identity() url.Values { return rec.editor.identity(rec.Name) }

// Action is the name of the form that saves the record.
func (rec record) Action() string {
	if rec.Name == "" {
		return "create-" + rec.Kind.Command()
	}
	return rec.editor.changeForm()
}

// Owner is what a team's delegation must cover; "" if the kind is not Owned.
func (rec record) Owner() string { return rec.Kind.Owner(rec.Kind.Split(rec.Name)) }

// Warnings returns what the stored settings give reason to warn about.
func (rec record) Warnings() []string { return resource.Warnings(rec.Settings) }

// Roles returns those that the record grants.
func (rec record) Roles() []string { return rec.Kind.GrantedRoles(rec.Settings) }

// Disabled reports whether the record has the field enabled, and it is false.
func (rec record) Disabled() bool { return string(resource.BodyOf(rec.Settings)["enabled"]) == "false" }

// Fields returns the fields with these keys, with the values that a form has.
func (rec record) Fields(in form, keys ...string) (fields []field) {
	for _, key := range keys {
		f, _ := resource.Lookup(rec.Kind.Fields, key)
		fields = append(fields, field{f, in})
	}
	return fields
}

// Others returns the fields that the kind's own templates do not place. Every form ends with them.
func (rec record) Others(in form) (fields []field) {
	for _, f := range slices.Concat(rec.editor.extra, rec.Kind.Fields) {
		shown := field{f, in}
		if shown.Locked() { // a form that was refused lacks its value
			shown.Form.values = rec.values
		}
		if !slices.Contains(rec.editor.placed, f.Key) {
			fields = append(fields, shown)
		}
	}
	return fields
}

// folding divides the fields of a form.
type folding struct {
	Usual, Rare []field
	Open        bool // the rare ones must be seen
}

// Folded is Others, with the rare fields apart.
func (rec record) Folded(in form) folding {
	all, usual := rec.Others(in), rec.editor.usual
	if usual == nil {
		return folding{Usual: all}
	}
	fold := folding{Usual: make([]field, len(usual)), Open: in.Again}
	for _, f := range all {
		if i := slices.Index(usual, f.Key); i >= 0 {
			fold.Usual[i] = f
			continue
		}
		// A browser cannot ask for a required field that is folded away.
		fold.Open, f.Required = fold.Open || f.Required && in.Text(f.Name()) != "", false
		fold.Rare = append(fold.Rare, f)
	}
	return fold
}

// Facts is Others with the stored values, for a page. It leaves out the fields with these keys.
func (rec record) Facts(except ...string) []field {
	return slices.DeleteFunc(rec.Others(form{values: rec.values}), func(f field) bool { return slices.Contains(except, f.Key) })
}

// RecordForm returns the form that saves the record.
func (l layout) RecordForm(rec record) form {
	f := l.Form(rec.Action(), rec.values)
	f.ofTeam = !l.Who.May(rec.Kind.Actions().Put)
	return f
}

// recordPage is the data of a plain page.
type recordPage struct{ Record record }

func (e *editor) page(c *console, r *request) (view, error) {
	rec, err := e.stored(c, r)
	return view{"record", rec.Name, recordPage{rec}}, err
}

func (e *editor) list(c *console, r *request) (view, error) {
	data := struct {
		Rows   []record
		Record record
		pager
	}{Record: e.blank(), pager: pagerOf(r, e.Command()+"s")}
	found, err := c.Store.Records.Records(r.Context(), r.who, e.Kind, nil)
	found = slices.DeleteFunc(found, func(rec records.Record) bool { return !strings.Contains(rec.Name, data.Text) })
	for _, rec := range pageOf(&data.pager, found, orders[records.Record]{"created": by(func(rec records.Record) int64 { return rec.Created })}) {
		data.Rows = append(data.Rows, e.record(rec))
	}
	return view{"records", capital(e.Nouns()), data}, err
}
