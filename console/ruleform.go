package console

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"

	"jeton/auth"
	"jeton/model/resource"
	"jeton/model/service"
)

// rulePage is one rule of a service, and the data of the pages that add, edit and extend it.
type rulePage struct {
	Record record // the service
	Name   string // "": the rule is new
	Rule   service.Rule
}

// ruleOf returns the rule that a request names. Without a name, it returns a new rule.
func (c *console) ruleOf(r *request) (rulePage, error) {
	rec, err := serviceEditor.stored(c, r)
	if err != nil {
		return rulePage{}, err
	}
	name := r.FormValue("rule")
	rule, exists := rec.Settings.(*service.Service).Allow[name]
	if !exists && name != "" {
		return rulePage{Record: rec}, absent("rule", name)
	}
	return rulePage{rec, name, rule}, nil
}

// Version identifies the rule as it is shown. A change of a different rule is no conflict, because the forms leave the
// other rules alone.
func (p rulePage) Version() string { return version(p.Rule) }

// Values returns the fields of the rule's form.
func (p rulePage) Values() url.Values {
	expires := neverExpires
	if p.Rule.IsTemporary() {
		expires = sameExpiry
	}
	return url.Values{
		"name": {p.Name}, "accounts": {formatNames(p.Rule.Accounts)}, "roles": {formatNames(p.Rule.Roles)}, "people": {formatNames(p.Rule.People)},
		"methods": p.Rule.Methods, "paths": {formatNames(p.Rule.Paths)}, "expires": {expires},
	}
}

// Methods returns the methods that a form offers as boxes.
func (p rulePage) Methods(f form) []string {
	return methodsWith(slices.Concat(p.Rule.Methods, pick(f.values, "methods")["methods"]))
}

func (c *console) ruleForm(r *request) (view, error) {
	p, err := c.ruleOf(r)
	if r.Method == http.MethodPost && p.Record.Name != "" {
		err = nil // if somebody has deleted the rule, the refused form keeps what was typed, for a new rule
	}
	if p.Name == "" {
		return view{"rule", "New rule of " + p.Record.Name, p}, err
	}
	return view{"rule", "Rule " + p.Name + " of " + p.Record.Name, p}, err
}

// changeRule adds a rule, or replaces one.
func (c *console) changeRule(r *request) (done, error) {
	p, err := c.ruleOf(r)
	if err = cmp.Or(err, r.checkShown("the rule", p.Version())); err != nil {
		return done{}, err
	}
	settings, name := cloneRules(p.Record), r.text("name")
	delete(settings.Allow, p.Name)
	if _, taken := settings.Allow[name]; taken {
		return done{}, inField("name", invalid("the service already has a rule ["+name+"]. Nothing was changed. Choose a different name"))
	}
	rule, err := r.enteredRule(p.Rule)
	if err != nil {
		return done{}, err
	}
	previous := cloneRules(p.Record) // a rule that is renamed is compared under its new name
	settings.Allow[name], previous.Allow[name], p.Record.Settings = rule, p.Rule, previous
	result := " was saved."
	if p.Name == "" {
		result = " was added."
	}
	return c.askAndSaveRules(r, p.Record, settings, "Rule "+name+result+expiryNotice(name, p.Rule.Expires, rule.Expires, r.now))
}

// enteredRule returns the rule that is to replace stored. An empty list does not limit a rule.
func (r *request) enteredRule(stored service.Rule) (rule service.Rule, err error) {
	err = r.refuseTokens("name", "accounts", "roles", "people", "methods", "other_methods", "paths")
	list := func(field string) []string {
		names, fault := parseNames(r.text(field))
		err = cmp.Or(err, inField(field, fault))
		return names
	}
	rule = service.Rule{
		Accounts: list("accounts"), Roles: list("roles"), People: list("people"),
		Methods: slices.Concat(r.PostForm["methods"], list("other_methods")), Paths: list("paths"),
	}
	if err == nil {
		rule.Expires, err = r.chosenExpiry(stored)
	}
	return rule, err
}

// askAndSaveRules is saveRules, unless the user must first confirm the change.
func (c *console) askAndSaveRules(r *request, rec record, settings resource.Settings, notice string) (done, error) {
	if d, err := serviceEditor.askToSave(c, r, rec.Settings, settings); err != nil || d.template != "" {
		return d, err
	}
	return c.saveRules(r, rec, settings, notice)
}

// saveRules stores a service's settings. It fails with a conflict if the service has changed since rec was read.
func (c *console) saveRules(r *request, rec record, settings resource.Settings, notice string) (done, error) {
	_, warnings, err := c.Store.Records.Put(auth.IfMatch(r.Context(), rec.ETag), r.who, rec.Kind, rec.Kind.Split(rec.Name), settings)
	onPage := service.ChangeWarnings(nil, *settings.(*service.Service))
	for _, warning := range warnings {
		if !slices.Contains(onPage, warning) {
			notice += " Warning: " + warning + "."
		}
	}
	return done{next: rec.Link(), notice: notice}, err
}
