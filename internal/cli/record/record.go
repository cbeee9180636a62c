// Package record has the commands account, issuer and trust, and the logic that creates or replaces a record.
package record

import (
	"errors"
	"fmt"

	"jeton/internal/cli"
)

// CreatedOrReplaced is the result of a create command, from the error of looking for what it
// creates. The API would replace what exists without asking.
func CreatedOrReplaced(kind, name string, replace bool, lookup error) (result string, err error) {
	switch {
	case cli.IsMissing(lookup):
		return "created", nil
	case lookup == nil && !replace:
		return "", fmt.Errorf("%s %s already exists; add --replace to change it, or choose another name", kind, cli.Visible(name))
	}
	return "replaced", lookup
}

// PutResult says what a PUT really did. expected is the result of CreatedOrReplaced: another
// client can get in between that lookup and the PUT.
func PutResult(created bool, expected string) (result string, err error) {
	switch {
	case created:
		return "created", nil
	case expected == "created":
		return "", errors.New("another request created the same name a moment ago, and this command has replaced its definition; check that the result is what both intended")
	}
	return "replaced", nil
}
