package console

import (
	"cmp"
	"iter"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"jeton/security/service"
)

// refusedAccount sums the calls of an account that no rule admits. Its Methods and Paths cover them all,
// and are nil if one of them is not known.
type refusedAccount struct {
	Account         string
	Methods, Paths  []string
	Count, LastSeen int64
}

// refusedAccounts returns at most a page of accounts, the busiest of them first, and whether there are more.
func refusedAccounts(policy *service.Policy, calls iter.Seq[service.Calls]) (accounts []refusedAccount, more bool) {
	for c := range calls {
		if !policy.LacksRuleFor(c) {
			continue
		}
		i := slices.IndexFunc(accounts, func(a refusedAccount) bool { return a.Account == c.Account })
		if i < 0 && len(accounts) == pageSize {
			more = true
			continue
		} else if i < 0 {
			i, accounts = len(accounts), append(accounts, refusedAccount{Account: c.Account, Methods: []string{}, Paths: []string{}})
		}
		a := &accounts[i]
		a.Methods, a.Paths = widened(a.Methods, c.Method), widened(a.Paths, c.Path)
		a.Count, a.LastSeen = a.Count+c.Count, max(a.LastSeen, c.LastSeen)
	}
	slices.SortStableFunc(accounts, func(a, b refusedAccount) int { return cmp.Compare(b.Count, a.Count) })
	return accounts, more
}

// widened returns a list of a rule that also covers the value. nil covers everything.
func widened(list []string, value string) []string {
	if list == nil || value == "" {
		return nil
	}
	return sorted(append(list, value))
}

// changeRules edits a service's rules, if the service is as its page has shown it. edit returns the notice.
func (c *console) changeRules(r *request, edit func(rules map[string]service.Rule) (string, error)) (done, error) {
	rec, err := serviceEditor.stored(c, r)
	if err = cmp.Or(err, r.checkShown("the service", rec.ETag)); err != nil {
		return done{}, err
	}
	settings := cloneRules(rec)
	notice, err := edit(settings.Allow)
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

// AdmitForm returns the form in an account's row.
func (l layout) AdmitForm(principal string) form {
	if f := l.Form("admit-to-service"); f.Has("account", principal) {
		return f
	}
	return form{}
}

// admit adds a rule for one account, and names it after the account.
func (c *console) admit(r *request) (done, error) {
	return c.changeRules(r, func(rules map[string]service.Rule) (string, error) {
		principal := r.text("account")
		if strings.Contains(principal, "*") {
			return "", invalid("only a single account can be admitted here. Nothing was changed. For a pattern, add a rule")
		}
		expires, err := time.Time{}, r.refuseTokens("account", "methods", "paths")
		if err == nil && r.PostForm.Has("expires") {
			expires, err = r.chosenExpiry(service.Rule{})
		}
		name := service.NewRuleName(principal, rules)
		rules[name] = service.Rule{Accounts: []string{principal}, Methods: r.PostForm["methods"], Paths: r.PostForm["paths"], Expires: expires}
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
	return c.changeRules(r, func(rules map[string]service.Rule) (string, error) {
		return "Rule " + r.text("rule") + " was deleted.", removeRule(rules, r.text("rule"))
	})
}

func removeRule(rules map[string]service.Rule, name string) error {
	if _, exists := rules[name]; !exists {
		return absent("rule", name)
	}
	delete(rules, name)
	return nil
}
