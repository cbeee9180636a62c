package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"
)

// find returns the accounts, roles or users at a path by their names. If there is none, the
// response is {}, with status 200 or 404.
func find[T any](ctx context.Context, c *client, path string) (map[string]T, error) {
	var found map[string]T
	err := c.do(ctx, request{method: http.MethodGet, path: path}, &found)
	var refused *serverError
	if errors.As(err, &refused) && refused.status == http.StatusNotFound {
		var none map[string]json.RawMessage
		if json.Unmarshal(refused.body, &none) == nil && len(none) == 0 {
			return nil, nil
		}
	}
	return found, err
}

// findByName returns the role or user with exactly this name from the collection at path. The
// error is a *missingError if it does not exist.
func findByName[T any](ctx context.Context, c *client, kind, path, name string) (v T, err error) {
	exists := false
	if strings.Contains(name, ",") {
		// Nodes of earlier releases read such a name in a path only as a list of names.
		err = readByName(ctx, c, path, func(listed string, found T) error {
			if listed == name {
				v, exists = found, true
			}
			return nil
		})
	} else {
		var found map[string]T
		found, err = find[T](ctx, c, path+"/"+segment(name))
		v, exists = found[name]
	}
	if err == nil && !exists {
		err = c.missing(kind, name)
	}
	return v, err
}

// missingError says that an account, a role or a user does not exist, and what to do.
type missingError struct{ kind, name, advice string }

func (e *missingError) Error() string {
	return fmt.Sprintf("%s %s does not exist; %s", e.kind, visible(e.name), e.advice)
}

func (c *client) missing(kind, name string) error {
	if kind == "account" && strings.HasPrefix(name, "elastic/") { // reserved for built-in accounts
		return &missingError{kind, name, "list those that do with: " + c.command("jeton account list", "--all")}
	}
	return &missingError{kind, name, "create it with: " + c.command("jeton "+kind+" create", "", name)}
}

// missingOr returns the *missingError of the lookup if err, from a request about the same name,
// may have that reason.
func missingOr[T any](ctx context.Context, err error, lookup func(context.Context, string) (T, error), name string) error {
	if isStatus(err, http.StatusBadRequest) || isStatus(err, http.StatusNotFound) {
		if _, e := lookup(ctx, name); isMissing(e) {
			return e
		}
	}
	return err
}

func isMissing(err error) bool {
	_, missing := errors.AsType[*missingError](err)
	return missing
}

func isStatus(err error, status int) bool {
	refused, ok := errors.AsType[*serverError](err)
	return ok && refused.status == status
}

// createdOrReplaced is the result of a create command, from the error of looking for what it
// creates. The API would replace what exists without asking.
func createdOrReplaced(kind, name string, replace bool, lookup error) (result string, err error) {
	switch {
	case isMissing(lookup):
		return "created", nil
	case lookup == nil && !replace:
		return "", fmt.Errorf("%s %s already exists; add --replace to change it, or choose another name", kind, visible(name))
	}
	return "replaced", lookup
}

// put creates or replaces a role or a user from its JSON. It returns what putResult does.
func (c *client) put(ctx context.Context, path string, body any, expected string) (result string, err error) {
	type outcome struct{ Created bool }
	var answer struct {
		outcome
		Role outcome
	}
	if err := c.do(ctx, request{method: http.MethodPut, path: path, body: body}, &answer); err != nil {
		return "", err
	}
	return putResult(answer.Created || answer.Role.Created, expected)
}

// putResult says what a PUT really did. expected is the result of createdOrReplaced: another
// client can get in between that lookup and the PUT.
func putResult(created bool, expected string) (result string, err error) {
	switch {
	case created:
		return "created", nil
	case expected == "created":
		return "", errors.New("another request created the same name a moment ago, and this command has replaced its definition; check that the result is what both intended")
	}
	return "replaced", nil
}

// unixMilli returns a time as JSON output has it: 0 stands for none.
func unixMilli(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixMilli()
}

// changed prints the result of a command that changes something.
func (p *program) changed(output *choice, name, result string) error {
	return p.changedTo(output, name, result, name+" was "+result)
}

// changedTo does the same with its own text.
func (p *program) changedTo(output *choice, name, result, done string) error {
	change := struct {
		Name   string `json:"name"`
		Result string `json:"result"`
	}{name, result}
	if err := p.print(output, change, text(visible(done)+"\n")); err != nil {
		return fmt.Errorf("%s, but this result could not be printed: %w", done, err)
	}
	return nil
}

func yesNo(b bool) string {
	if b {
		return "yes"
	}
	return "no"
}
