package cli

import (
	"context"
	"encoding/csv"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/pflag"
)

// RoleFlag adds --role. Its values are resolved by p.Roles.
func RoleFlag(flags *pflag.FlagSet, of string) *[]string {
	return flags.StringArray("role", nil, "`role` of the "+of+`; repeat it, or separate several by commas; a role that exists is never split, nor one in double quotes: '"a,b"'`)
}

// Roles returns the roles that the values of --role name. A value is a list in the form of
// CSV, but the name of a role may itself have commas and quotes. So a value is one name if
// there is such a role, if it is among the current roles, or if it is not valid CSV.
func (p *Program) Roles(ctx context.Context, c *Client, values, current []string) ([]string, error) {
	roles := []string{} // [] and not null in JSON
	for _, value := range values {
		if value == "" {
			continue
		}
		list, err := csv.NewReader(strings.NewReader(value)).Read()
		if err != nil || list[0] == value || slices.Contains(current, value) {
			roles = append(roles, value)
			continue
		}
		switch _, err := c.Role(ctx, value); {
		case err == nil:
			list = []string{value}
		case IsStatus(err, http.StatusForbidden):
			if len(list) > 1 {
				p.Notef("warning: you may not read roles, so --role %s is taken as a list of %d roles", value, len(list))
			}
		case !IsMissing(err):
			return nil, fmt.Errorf("cannot tell whether --role %s is one role or several, and nothing was changed: %w", value, err)
		}
		roles = append(roles, list...)
	}
	return roles, nil
}

// RoleList joins roles for a table, as CSV, so that a comma in a name does not read as two roles.
func RoleList(roles []string) string {
	var b strings.Builder
	_ = csv.NewWriter(&b).WriteAll([][]string{roles}) // a Builder does not fail
	return strings.TrimSuffix(b.String(), "\n")
}
