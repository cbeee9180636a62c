package console

import (
	"maps"
	"slices"
	"strings"

	"jeton/model/resource"
	"jeton/store/records"
)

// cutOff returns whom a change would cut off from a service, as sentences. nil settings delete the record.
func (c *console) cutOff(r *request, kind *resource.Kind, name string, settings resource.Settings) (losses []string, err error) {
	if kind != resource.Services && kind != resource.Accounts {
		return nil, nil
	}
	rehearsal, err := c.Store.Records.Rehearse(r.Context(), r.who)
	if err != nil {
		return nil, err
	}
	var v records.Verdict
	if settings == nil {
		v = rehearsal.Delete(r.Context(), kind, kind.Split(name))
	} else {
		v = rehearsal.Put(r.Context(), kind, kind.Split(name), settings)
	}
	if v.Denied != nil { // the real change is refused, and audited
		return nil, nil
	}
	for _, warning := range v.Losses {
		if first, _, _ := strings.Cut(warning, " "); !strings.Contains(first, "/") { // an account's name keeps its spelling
			warning = capital(warning)
		}
		losses = append(losses, warning+".")
	}
	return losses, v.Err
}

// askToSave returns the page that confirms a form if the settings would cut somebody off or drop a condition, or else
// no page.
func (e *editor) askToSave(c *console, r *request, previous, settings resource.Settings) (done, error) {
	if r.PostForm.Get("sure") != "" {
		return done{}, nil
	}
	name := e.nameIn(r).String()
	losses, err := c.cutOff(r, e.Kind, name, settings)
	dropped, _ := e.KeepConditions(resource.BodyOf(previous), resource.BodyOf(settings))
	if err != nil || (losses == nil && dropped == nil) {
		return done{}, err
	}
	q := question{
		Text: "Change " + e.Noun() + " " + name + "?", Detail: "Nothing was changed yet.", Losses: losses,
		Button: "Change " + e.Noun(), Cancel: e.link(name), Form: without(r.PostForm, "csrf", "sure"),
	}
	if dropped != nil {
		q.Detail += " This change drops " + resource.DescribeDropped(dropped) + "."
	}
	// The fields that count were checked for tokens. Any others are not repeated.
	maps.DeleteFunc(q.Form, func(field string, values []string) bool {
		return hasToken(field) || slices.ContainsFunc(values, hasToken)
	})
	return done{view: view{"confirm", q.Text, q}}, nil
}
