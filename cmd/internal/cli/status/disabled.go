package status

import (
	"context"
	"fmt"
	"net/http"
	"strings"

	"jeton/cmd/internal/cli"
)

// maxDisabledNamed is how many people disabledStatus names.
const maxDisabledNamed = 10

// disabledStatus warns about disabled people whom the provider may now know under a different ID.
func disabledStatus(ctx context.Context, c *cli.Client) []string {
	var people []string
	for p, err := range c.API.DisabledAtEarlierProvider(ctx) {
		switch {
		case cli.IsStatus(err, http.StatusBadRequest), cli.IsStatus(err, http.StatusForbidden), cli.IsStatus(err, http.StatusNotFound):
			return nil // the node's release or the caller's roles lack this list
		case err != nil:
			return []string{"disabled people were not checked: " + c.Explained(err).Error()}
		}
		people = append(people, p.Username)
	}
	if len(people) == 0 {
		return nil
	}
	if more := len(people) - maxDisabledNamed; more > 0 {
		people = append(people[:maxDisabledNamed], fmt.Sprintf("and %d more", more))
	}
	return []string{"people who were disabled under a different op.issuer or rp.client_id can sign in again if their name and identifiers have changed: " +
		strings.Join(people, ", ") + "; make sure that the provider refuses them, then clear this warning with: " + c.Command("jeton user enable", "", "USERNAME")}
}
