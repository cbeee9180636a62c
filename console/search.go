package console

import (
	"strings"

	"jeton/auth"
	"jeton/model/account"
	"jeton/model/token"
)

// search answers the search form of a list. It is posted, because people paste secrets into search
// fields. A text that matches a name is no secret, so the browser is sent on to a link that can be
// shared. Any other text gets its page at once, and never appears in a URL.
func (c *console) search(r *request, list handler) (done, error) {
	for _, field := range textParameters {
		if d, recognised, err := c.recognise(r, r.text(field)); recognised || err != nil {
			return d, inField(field, err)
		}
	}
	v, err := list(c, r)
	if err != nil {
		return done{}, err
	}
	if rows, ok := v.data.(interface{ matches() string }); ok && rows.matches() != "" {
		return done{next: rows.matches()}, nil
	}
	return done{view: v}, nil
}

// recognise returns what is known about a text that is a token. Every text is looked up, because an
// imported key can have any form.
func (c *console) recognise(r *request, text string) (d done, recognised bool, err error) {
	if text == "" || !r.may(account.ActionAllCredentials) {
		return done{}, false, nil
	}
	value := token.SecretFrom(text)
	f, err := c.Store.Tokens.InspectValue(r.Context(), r.who, value)
	switch {
	case as[*auth.TLSRequiredError](err) != nil: // users and roles can still be searched
		return done{}, false, nil
	case err != nil || !f.Found && !hasToken(text):
		return done{}, false, err
	}
	if !f.Found && r.may(account.ActionGetTrusts) {
		if jwt := token.Pasted(text); strings.HasPrefix(jwt.Reveal(), "eyJ") {
			d, err = c.explained(r, jwt, "")
			return d, true, err
		}
	}
	return c.showFinding(r, f, value), true, nil
}
