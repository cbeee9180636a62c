package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"net/http"
	"strings"

	jetonclient "jeton/client"
)

// Account returns one account. The error is a *MissingError if it does not exist.
func (c *Client) Account(ctx context.Context, name string) (jetonclient.Account, error) {
	a, err := c.API.Account(ctx, name)
	if errors.Is(err, jetonclient.ErrNotFound) {
		return jetonclient.Account{Name: name}, c.WhyNoAccount(ctx, name)
	}
	return a, c.Explained(err)
}

// WhyNoAccount returns the *MissingError for an account that a node has not shown. A node also hides the accounts
// of other teams, and an interrupted deletion leaves tokens. In both cases, the account cannot be created.
func (c *Client) WhyNoAccount(ctx context.Context, name string) error {
	hasTokens := false
	err := c.TokenNames(ctx, name, nil, func(string) bool {
		hasTokens = true
		return false
	})
	switch {
	case IsStatus(err, http.StatusForbidden):
		return &MissingError{Kind: "account", Name: name, Hidden: true, Advice: "list those that you may see with: " + c.Command("jeton account list", "")}
	case hasTokens:
		return &MissingError{Kind: "account", Name: name, Advice: "no node accepts its tokens, but they are still stored; " + c.LeftoverAdvice(name)}
	}
	return c.Missing("account", name)
}

// MissingAccount returns an error only if the account is known not to exist. The user may be
// allowed to see tokens, but not accounts.
func (c *Client) MissingAccount(ctx context.Context, name string) error {
	if _, err := c.Account(ctx, name); IsMissing(err) {
		return err
	}
	return nil
}

// WarnDisabled says that a new credential will be refused, if its account is known to be disabled.
func (p *Program) WarnDisabled(ctx context.Context, c *Client, account string) {
	if Selection(account).NamesBuiltIn() { // it cannot be disabled
		return
	}
	if a, err := c.Account(ctx, account); err == nil && a.Disabled {
		p.Notef("warning: the account %s is disabled, so its credentials are refused until you run: %s", account, c.Command("jeton account enable", "", account))
	}
}

// MissingError says that an account, a role or a user does not exist, and what to do.
type MissingError struct {
	Kind, Name, Advice string
	Hidden             bool // the user may not see it, so it may exist
}

func (e *MissingError) Error() string {
	if e.Hidden {
		return fmt.Sprintf("%s %s does not exist, or you may not see it; %s", e.Kind, Visible(e.Name), e.Advice)
	}
	return fmt.Sprintf("%s %s does not exist; %s", e.Kind, Visible(e.Name), e.Advice)
}

// Is gives the error its Outcome.
func (e *MissingError) Is(target error) bool {
	if e.Hidden {
		return target == Denied
	}
	return target == NotFound
}

func (c *Client) Missing(kind, name string) error {
	if kind == "account" && strings.HasPrefix(name, "elastic/") { // reserved for built-in accounts
		return &MissingError{Kind: kind, Name: name, Advice: "list those that do with: " + c.Command("jeton account list", "--all")}
	}
	advice := "check the name in '" + CommandOf(kind) + " list', or create it with: " + c.Command(CommandOf(kind)+" create", "", name)
	if kind == "user" && isAccount(name) {
		advice = "for a service account, use 'jeton account'; for a user, " + advice
	}
	return &MissingError{Kind: kind, Name: name, Advice: advice}
}

// CommandOf returns the command that manages a kind of thing, such as "role mapping".
func CommandOf(kind string) string { return "jeton " + strings.ReplaceAll(kind, " ", "-") }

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

// Status returns the HTTP status of an error that Explained has returned, or 0 if no node refused.
func Status(err error) int {
	if refused, ok := errors.AsType[*jetonclient.Error](err); ok {
		return refused.Status
	}
	return 0
}

func IsStatus(err error, status int) bool { return Status(err) == status }

// Role returns the descriptor of a role. The error is a *MissingError if it does not exist.
func (c *Client) Role(ctx context.Context, name string) (json.RawMessage, error) {
	role, err := c.API.DescribeRecord(ctx, jetonclient.RoleKind, name)
	if IsNotFound(err) {
		return nil, c.Missing("role", name)
	}
	return role.JSON, c.Explained(err)
}

// IsNotFound reports whether a node says that a record does not exist. Not every 404 does.
func IsNotFound(err error) bool { return errors.Is(err, jetonclient.ErrNotFound) }

// TokenNames yields the sorted names of an account's index tokens until yield returns false.
func (c *Client) TokenNames(ctx context.Context, account string, report *jetonclient.TokenReport, yield func(string) bool) error {
	enough := errors.New("enough")
	list := func(ctx context.Context) iter.Seq2[jetonclient.Token, error] {
		return c.API.NodeTokens(ctx, account, cmp.Or(report, &jetonclient.TokenReport{}))
	}
	err := EachSorted(ctx, c, list, func(t jetonclient.Token) string { return t.Name }, func(t jetonclient.Token) error {
		if !yield(t.Name) {
			return enough
		}
		return nil
	})
	if errors.Is(err, enough) {
		return nil
	}
	return err
}
