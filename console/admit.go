package console

import (
	"cmp"
	"iter"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"jeton/model/service"
	"jeton/ops/finding"
)

// suggestRules adds at most a page of rules for the calls that lack one, the busiest first.
func (p *servicePage) suggestRules(calls iter.Seq[service.Calls]) {
	policy := service.Compile(*p.Settings)
	rules, unknown := policy.Suggest(func(yield func(service.Calls) bool) {
		calls(func(c service.Calls) bool { return !policy.LacksRuleFor(c) || yield(c) })
	})
	slices.SortStableFunc(rules, func(a, b service.Suggestion) int { return cmp.Compare(b.Count, a.Count) })
	if p.Refused = rules[:min(len(rules), pageSize)]; len(rules) > pageSize {
		p.RefusedGaps = append(p.RefusedGaps, "The list is incomplete: further calls have no rule. The list of callers includes them.")
	}
	if unknown != nil {
		p.RefusedGaps = append(p.RefusedGaps, "Some calls of "+finding.SomeOf(unknown)+" cannot be admitted here: their method or path is unknown, "+
			"or their path covers the whole service. If they should pass, add a rule.")
	}
}

// changeRules edits a service's rules, if the service is as its page has shown it. edit returns the notice.
func (c *console) changeRules(r *request, edit func(*service.Service) (string, error)) (done, error) {
	rec, err := serviceEditor.stored(c, r)
	if err = cmp.Or(err, r.checkShown("the service", rec.ETag)); err != nil {
		return done{}, err
	}
	settings := cloneRules(rec)
	notice, err := edit(settings)
	if err != nil {
		return done{}, err
	}
	return c.saveRules(r, rec, settings, notice)
}

// cloneRules returns a service's settings, with rules that can be edited.
func cloneRules(rec record) *service.Service {
	settings := *rec.Settings.(*service.Service)
	settings.Allow = maps.Collect(maps.All(settings.Allow))
	return &settings
}

// AdmitForm returns the form in a suggestion's row.
func (l layout) AdmitForm(s service.Suggestion) form {
	if f := l.Form("admit-to-service"); f.Has("account", s.Account) && f.Has("paths", s.Paths[0]) {
		return f
	}
	return form{}
}

// admit adds a rule for one account, and names it after the account.
func (c *console) admit(r *request) (done, error) {
	return c.changeRules(r, func(s *service.Service) (string, error) {
		principal, methods, paths := r.text("account"), r.PostForm["methods"], r.PostForm["paths"]
		tooWide := func(path string) bool { return !s.IsPart(path) }
		if strings.Contains(principal, "*") || methods == nil || paths == nil || slices.ContainsFunc(paths, tooWide) {
			return "", invalid("only a single account can be admitted here, with the methods and paths that it called. Nothing was changed. For wider access, add a rule")
		}
		expires, err := time.Time{}, r.refuseTokens("account", "methods", "paths")
		if err == nil && r.PostForm.Has("expires") {
			expires, err = r.chosenExpiry(service.Rule{})
		}
		name := service.NewRuleName(principal, s.Allow)
		s.Allow[name] = service.Rule{Accounts: []string{principal}, Methods: methods, Paths: paths, Expires: expires}
		return "The new rule " + name + " admits " + principal + "." + expiryNotice(name, time.Time{}, expires, r.now), err
	})
}

func (c *console) askDeleteRule(r *request) (question, error) {
	rec, err := serviceEditor.stored(c, r)
	if err = cmp.Or(err, r.checkShown("the service", rec.ETag)); err != nil {
		return question{}, err
	}
	settings, name := cloneRules(rec), r.text("rule")
	if err := removeRule(settings.Allow, name); err != nil {
		return question{}, err
	}
	losses, err := c.cutOff(r, rec.Kind, rec.Name, settings)
	return question{
		Text: "Delete rule " + name + " of " + rec.Name + "?", Detail: "It stops admitting requests at once, at every gateway. If the service is kept in files, the next jeton apply restores the rule.", Losses: losses,
		Button: "Delete rule", Cancel: rec.Link(), Form: url.Values{"service": {rec.Name}, "rule": {name}, "shown": {rec.ETag}},
	}, err
}

func (c *console) deleteRule(r *request) (done, error) {
	return c.changeRules(r, func(s *service.Service) (string, error) {
		return "Rule " + r.text("rule") + " was deleted.", removeRule(s.Allow, r.text("rule"))
	})
}

func removeRule(rules map[string]service.Rule, name string) error {
	if _, exists := rules[name]; !exists {
		return absent("rule", name)
	}
	delete(rules, name)
	return nil
}
