package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
)

// Only package record still builds requests itself. Everything in this file goes with them.

// ConditionKey is the context key of the query that Client.RoundTrip gives to a PUT.
type ConditionKey struct{}

// Segment escapes a name for a path. Routes are matched before they are unescaped, so it also
// escapes what makes a name look like a word of a route, such as _password, or like "..".
func Segment(name string) string {
	escaped := url.PathEscape(name)
	if strings.HasPrefix(name, "_") || name == "." || name == ".." {
		return fmt.Sprintf("%%%X", name[0]) + escaped[1:]
	}
	return escaped
}

// AccountURL is the API path of NAMESPACE/SERVICE.
func AccountURL(account string) string {
	namespace, service, _ := strings.Cut(account, "/")
	return "/_security/service/" + Segment(namespace) + "/" + Segment(service)
}

const ConfigURL = "/_jeton/config"

// CredentialPath is the API path of the credentials of NAMESPACE/SERVICE.
func CredentialPath(account string) string { return AccountURL(account) + "/credential" }

// Request is one call of the API.
type Request struct {
	Method string
	Path   string // escaped
	Body   any    // sent as JSON; nil for none
	Reads  bool   // it changes nothing, although its method is not GET
}

// Do sends the request and decodes the JSON response into answer, unless that is nil.
func (c *Client) Do(ctx context.Context, r Request, answer any) error {
	var body []byte
	if r.Body != nil {
		var err error
		if body, err = json.Marshal(r.Body); err != nil {
			return err
		}
	}
	req, err := http.NewRequestWithContext(ctx, r.Method, r.Path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Accept", "application/json")
	if body != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	if r.Reads {
		req.Header["Idempotency-Key"] = nil // another node may be asked
	}
	resp, err := c.API.Do(req)
	if err != nil {
		return c.Explained(err)
	}
	defer resp.Body.Close()
	if answer == nil {
		answer = &struct{}{} // a login page also comes with status 200, but confirms nothing
	}
	if json.NewDecoder(io.LimitReader(resp.Body, 16<<20)).Decode(answer) != nil {
		return fmt.Errorf("the response of %s %w", c.Where(nil), ErrNotExpected)
	}
	return nil
}
