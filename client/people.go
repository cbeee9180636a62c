package client

import (
	"context"
	"iter"
	"net/http"
	"net/url"
)

const peoplePath = "/_jeton/person"

func personPath(username string) string { return peoplePath + "/" + segment(username) }

// People lists the people who have signed in through the provider. An error ends the list.
func (c *Client) People(ctx context.Context) iter.Seq2[Person, error] {
	return list(ctx, c, peoplePath, "people", itself[Person])
}

// PeopleNamed lists the people who have or had this Name, in any case, or the one with this Username. It
// includes those who were deleted.
func (c *Client) PeopleNamed(ctx context.Context, name string) iter.Seq2[Person, error] {
	if name == "" {
		return failed[Person](invalidf("the name is empty"))
	}
	return list(ctx, c, peoplePath+"?name="+url.QueryEscape(name), "people", itself[Person])
}

// DisabledAtEarlierProvider lists the disabled people who last signed in under a different op.issuer or
// rp.client_id from the node's. It includes those who were deleted.
func (c *Client) DisabledAtEarlierProvider(ctx context.Context) iter.Seq2[Person, error] {
	return list(ctx, c, peoplePath+"?earlier_provider=true", "people", itself[Person])
}

// EnablePerson lets the person with this Username sign in again, or returns [ErrNotFound].
func (c *Client) EnablePerson(ctx context.Context, username string) error {
	return c.call(ctx, http.MethodPut, personPath(username)+"/_enable", nil, &found{})
}

// DisablePerson disables the person with this Username, or returns [ErrNotFound]. When it returns nil,
// no node accepts their sessions.
func (c *Client) DisablePerson(ctx context.Context, username string) error {
	return c.call(ctx, http.MethodPut, personPath(username)+"/_disable", nil, &found{})
}

// DeletePerson forgets the person with this Username and revokes their sessions, or returns [ErrNotFound].
// They can sign in again, unless they are disabled before or afterwards.
func (c *Client) DeletePerson(ctx context.Context, username string) error {
	return c.delete(ctx, personPath(username), "person "+printable(username))
}

func (w *WhoAmI) complete() bool { return w.Username != "" }

// WhoAmI returns who the Client's credentials authenticate.
func (c *Client) WhoAmI(ctx context.Context) (me WhoAmI, err error) {
	err = c.call(ctx, http.MethodGet, "/_jeton/whoami", nil, &me)
	return me, err
}
