package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	jetonclient "jeton/client"
	"jeton/httpapi/response"
)

// AccountArg checks the form of the first argument, NAMESPACE/SERVICE.
func AccountArg(_ *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	namespace, service, _ := strings.Cut(args[0], "/")
	if namespace == "" || service == "" || strings.Contains(service, "/") {
		return UsageErrorf("the account must have the form NAMESPACE/SERVICE, such as apps/ci")
	}
	return nil
}

// AccountURL is the API path of NAMESPACE/SERVICE.
func AccountURL(account string) string {
	namespace, service, _ := strings.Cut(account, "/")
	return "/_security/service/" + Segment(namespace) + "/" + Segment(service)
}

// Account returns one account. The error is a *MissingError if it does not exist.
func (c *Client) Account(ctx context.Context, name string) (jetonclient.Account, error) {
	a, err := c.API.Account(ctx, name)
	if errors.Is(err, jetonclient.ErrNotFound) {
		return jetonclient.Account{Name: name}, c.Missing("account", name)
	}
	return a, c.Explained(err)
}

// MissingAccount returns an error only if the account is known not to exist. The user may be
// allowed to see tokens, but not accounts.
func (c *Client) MissingAccount(ctx context.Context, name string) error {
	if _, err := c.Account(ctx, name); IsMissing(err) {
		return err
	}
	return nil
}

const ConfigURL = "/_jeton/config"

// Members returns all members, including those that do not answer.
func (c *Client) Members(ctx context.Context) (response.Members, error) {
	var list response.Members
	err := c.Do(ctx, Request{Method: http.MethodGet, Path: "/_jeton/nodes"}, &list)
	return list, err
}

// Find returns the accounts, roles or users at a path by their names. If there is none, the
// response is {}, with status 200 or 404.
func Find[T any](ctx context.Context, c *Client, path string) (map[string]T, error) {
	var found map[string]T
	err := c.Do(ctx, Request{Method: http.MethodGet, Path: path}, &found)
	var refused *ServerError
	if errors.As(err, &refused) && refused.Status == http.StatusNotFound {
		var none map[string]json.RawMessage
		if json.Unmarshal(refused.Body, &none) == nil && len(none) == 0 {
			return nil, nil
		}
	}
	return found, err
}

// FindByName returns the role or user with exactly this name from the collection at path. The
// error is a *MissingError if it does not exist.
func FindByName[T any](ctx context.Context, c *Client, kind, path, name string) (v T, err error) {
	exists := false
	if strings.Contains(name, ",") {
		// Nodes of earlier releases read such a name in a path only as a list of names.
		err = ReadByName(ctx, c, path, func(listed string, found T) error {
			if listed == name {
				v, exists = found, true
			}
			return nil
		})
	} else {
		var found map[string]T
		found, err = Find[T](ctx, c, path+"/"+Segment(name))
		v, exists = found[name]
	}
	if err == nil && !exists {
		err = c.Missing(kind, name)
	}
	return v, err
}

// MissingError says that an account, a role or a user does not exist, and what to do.
type MissingError struct{ Kind, Name, Advice string }

func (e *MissingError) Error() string {
	return fmt.Sprintf("%s %s does not exist; %s", e.Kind, Visible(e.Name), e.Advice)
}

func (c *Client) Missing(kind, name string) error {
	if kind == "account" && strings.HasPrefix(name, "elastic/") { // reserved for built-in accounts
		return &MissingError{kind, name, "list those that do with: " + c.Command("jeton account list", "--all")}
	}
	return &MissingError{kind, name, "create it with: " + c.Command("jeton "+kind+" create", "", name)}
}

// MissingOr returns the *MissingError of the lookup if err, from a request about the same name,
// may have that reason.
func MissingOr[T any](ctx context.Context, err error, lookup func(context.Context, string) (T, error), name string) error {
	if IsStatus(err, http.StatusBadRequest) || IsStatus(err, http.StatusNotFound) {
		if _, e := lookup(ctx, name); IsMissing(e) {
			return e
		}
	}
	return err
}

func IsMissing(err error) bool {
	_, missing := errors.AsType[*MissingError](err)
	return missing
}

func IsStatus(err error, status int) bool {
	refused, ok := errors.AsType[*ServerError](err)
	return ok && refused.Status == status
}

const RolesURL = "/_security/role"

func RoleURL(name string) string { return RolesURL + "/" + Segment(name) }

// Role returns the descriptor of a role. The error is a *MissingError if it does not exist.
func (c *Client) Role(ctx context.Context, name string) (json.RawMessage, error) {
	return FindByName[json.RawMessage](ctx, c, "role", RolesURL, name)
}

const SettingsPath = "/_cluster/settings?flat_settings=true"

// ClusterSettings is the output of -o json. A value is a string, or a list of strings.
type ClusterSettings struct {
	Persistent map[string]json.RawMessage `json:"persistent"`
	Defaults   map[string]json.RawMessage `json:"defaults,omitempty"`
}

// CredentialPath is the API path of the credentials of NAMESPACE/SERVICE.
func CredentialPath(account string) string { return AccountURL(account) + "/credential" }

// TokenPath is the API path of a token. Without a name, a POST chooses one.
func TokenPath(account, name string) string {
	path := CredentialPath(account) + "/token"
	if name != "" {
		path += "/" + Segment(name)
	}
	return path
}

// IsNotFound reports whether a node says that a record does not exist. Not every 404 does.
func IsNotFound(err error) bool { return errors.Is(err, jetonclient.ErrNotFound) }

// TokenNames yields the sorted names of an account's index tokens until yield returns false.
// It decodes other members of the response into others.
func (c *Client) TokenNames(ctx context.Context, account string, others map[string]any, yield func(string) bool) error {
	enough := errors.New("enough")
	err := c.ReadList(ctx, Request{Method: http.MethodGet, Path: CredentialPath(account)}, "tokens", others, func(r *JSONReader) error {
		return ReadMembers(r, func(name string, _ struct{}) error {
			if !yield(name) {
				return enough
			}
			return nil
		})
	})
	if errors.Is(err, enough) {
		return nil
	}
	return err
}

const UnusedDays = 90
