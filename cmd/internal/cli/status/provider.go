package status

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
)

// providerStatus says what keeps people from signing in through the provider at every node.
func providerStatus(c *cli.Client, nodes []jetonclient.Member) (attention []string) {
	first := slices.IndexFunc(nodes, func(n jetonclient.Member) bool { return n.Provider != nil })
	if first < 0 {
		return nil
	}
	model := nodes[first]
	if model.Provider.RedirectURI == "" {
		attention = append(attention, "people cannot sign in through the provider until oauth.issuer is the address at which browsers reach Jeton; set it with: "+
			c.Command("jeton settings set", "", "oauth.issuer=https://jeton.example"))
	}
	for _, n := range nodes {
		if n.Provider == nil {
			if n.Answers {
				attention = append(attention, fmt.Sprintf("%s has no identity provider, but %s has one; give all nodes the same settings", n.Name, model.Name))
			}
			continue
		}
		differing := slices.DeleteFunc(slices.Sorted(maps.Keys(model.Provider.Settings)), func(name string) bool {
			return n.Provider.Settings[name] == model.Provider.Settings[name]
		})
		if len(differing) > 0 {
			attention = append(attention, fmt.Sprintf("the provider's settings differ between %s and %s, in %s; give all nodes the same ones", model.Name, n.Name, strings.Join(differing, ", ")))
		}
		if n.Provider.Problem != "" {
			attention = append(attention, fmt.Sprintf("people cannot sign in through the provider at %s: %s", n.Name, n.Provider.Problem))
		}
	}
	return attention
}
