package console

import (
	"net/url"
	"strings"

	"jeton/model/person"
	"jeton/model/remedy"
)

func (c *console) leftBehind(r *request) (view, error) {
	name := r.FormValue("user")
	left, err := c.Store.Tokens.LeftBehind(r.Context(), r.who, name)
	data := struct {
		Name, Who string // Who is a principal, if the request has one
		remedy.LeftBehind
		pager
	}{person.Plain(name), strings.TrimPrefix(name, person.LocalPrefix), left, pagerOf(r, "left-behind", "user")}
	data.Credentials = pageOf(&data.pager, left.Credentials, nil)
	return view{"left-behind", "Left behind by " + data.Name, data}, err
}

// afterLeaving leads from the disabling or deletion of a user or a person to what they leave behind, if there
// may be anything. That change has succeeded, so a failure here only adds to its notice.
func (c *console) afterLeaving(r *request, principal string, d done) done {
	name := person.Unambiguous(principal)
	switch left, err := c.Store.Tokens.LeftBehind(r.Context(), r.who, name); {
	case err != nil:
		d.notice += " The credentials that they leave behind could not be listed."
	case len(left.Credentials)+len(left.Incomplete) > 0:
		d.next = root + "left-behind?" + url.Values{"user": {name}}.Encode()
	}
	return d
}
