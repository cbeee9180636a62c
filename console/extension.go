package console

import (
	"cmp"
	"errors"
	"net/http"
	"time"

	"jeton/model/resource"
)

// temporaryRuleOf is ruleOf for a rule that can be extended.
func (c *console) temporaryRuleOf(r *request) (rulePage, error) {
	p, err := c.ruleOf(r)
	if err == nil {
		_, err = p.expiringAt(p.Rule.Expires)
	}
	return p, err
}

// expiringAt returns the service's settings with a different expiry of the rule.
func (p rulePage) expiringAt(expires time.Time) (resource.Settings, error) {
	body := resource.BodyOf(p.Record.Settings)
	switch _, err := resource.MoveExpiry(body, p.Name, expires); {
	case errors.Is(err, resource.ErrPermanentRule):
		return nil, &refusal{http.StatusConflict, "the rule [" + p.Name + "] is permanent. Nothing was changed. To make it temporary, edit it"}
	case err != nil:
		return nil, absent("rule", p.Name)
	}
	return resource.Services.Decode(body)
}

func (c *console) extensionForm(r *request) (view, error) {
	p, err := c.temporaryRuleOf(r)
	return view{"extension", "Extend rule " + p.Name + " of " + p.Record.Name, p}, err
}

// extendRule changes only when a rule expires, like `jeton service extend`.
func (c *console) extendRule(r *request) (done, error) {
	p, err := c.temporaryRuleOf(r)
	if err = cmp.Or(err, r.checkShown("the rule", p.Version())); err != nil {
		return done{}, err
	}
	expires, err := r.chosenExpiry(p.Rule)
	if err != nil {
		return done{}, err
	}
	settings, err := p.expiringAt(expires)
	if err != nil {
		return done{}, err
	}
	return c.askAndSaveRules(r, p.Record, settings, "Rule "+p.Name+" was saved."+expiryNotice(p.Name, p.Rule.Expires, expires, r.now))
}
