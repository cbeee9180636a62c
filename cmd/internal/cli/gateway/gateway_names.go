package gateway

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/internal/text/wildcard"
	"jeton/model/gateway"
	"jeton/model/resource"
)

// warnUnknownNames names what a requirement asks for and the cluster lacks. It may be created later.
func warnUnknownNames(ctx context.Context, p *cli.Program, c *cli.Client, r gateway.Requirement) {
	lists := map[string]func(context.Context, *cli.Client) ([]string, error){
		gateway.ParamAccount: accountNames, gateway.ParamRole: func(ctx context.Context, c *cli.Client) ([]string, error) { return c.RoleNames(ctx) },
		gateway.ParamPrivilege: privilegeNames, gateway.ParamAudience: audiences, gateway.ParamService: serviceNames,
	}
	for _, parameter := range r {
		list, hasNames := lists[parameter.Name]
		if !hasNames {
			continue
		}
		known, err := list(ctx, c)
		if err != nil {
			p.Notef("warning: the spelling of %s=%s was not checked: %v", parameter.Name, cli.Visible(parameter.Value), err)
			continue
		}
		names := []string{parameter.Value}
		if parameter.IsCondition() {
			names = parameter.Values()
		}
		for _, name := range names {
			if isKnown(parameter.Name, name, known) {
				continue
			}
			advice := ", or you may not see it; check its spelling, or create it"
			if meant := cli.Nearest(name, known); meant != "" {
				advice = "; did you mean " + cli.Visible(meant) + "?"
			} else if parameter.Name == gateway.ParamAudience {
				advice = "; check its spelling, or add it to the setting oauth.audiences"
			}
			p.Notef("warning: %s %s does not exist%s", parameter.Name, cli.Visible(name), advice)
		}
	}
}

// isKnown reports whether a name in a requirement matches one in the cluster. The requirement can
// have patterns of accounts, and the cluster patterns of privileges.
func isKnown(kind, name string, known []string) bool {
	if kind == gateway.ParamAudience {
		return resource.HasAudience(known, name)
	}
	return slices.ContainsFunc(known, func(k string) bool {
		return k == name || kind == gateway.ParamAccount && wildcard.MatchStars(name, k) || kind == gateway.ParamPrivilege && wildcard.Match(k, name)
	})
}

func accountNames(ctx context.Context, c *cli.Client) (names []string, err error) {
	err = cli.Each(ctx, c, c.API.Accounts, func(a jetonclient.Account) error {
		names = append(names, a.Name)
		return nil
	})
	return names, err
}

// privilegeNames returns APPLICATION:PRIVILEGE for each application privilege that is defined, for
// its actions, and for those that roles grant, which need no definition.
func privilegeNames(ctx context.Context, c *cli.Client) (names []string, err error) {
	add := func(application string, privileges ...string) {
		for _, privilege := range privileges {
			if strings.Trim(privilege, "*") != "" { // superuser's would match every misspelling
				names = append(names, application+":"+privilege)
			}
		}
	}
	defined, err := c.API.Privileges(ctx)
	if err != nil {
		return nil, c.Explained(err)
	}
	for application, privileges := range defined {
		for name, privilege := range privileges {
			add(application, append(privilege.Actions, name)...)
		}
	}
	err = cli.Each(ctx, c, c.API.Roles, func(role jetonclient.Role) error {
		for _, granted := range role.Applications {
			add(granted.Application, granted.Privileges...)
		}
		return nil
	})
	slices.Sort(names)
	return slices.Compact(names), err
}

func audiences(ctx context.Context, c *cli.Client) (names []string, err error) {
	settings, err := c.API.Settings(ctx)
	if list, isSet := settings.Persistent["oauth.audiences"]; err == nil && isSet {
		err = json.Unmarshal(list, &names)
	}
	if err != nil {
		return nil, c.Explained(err)
	}
	services, err := matchingServices(ctx, c, "*")
	for _, service := range services {
		names = append(names, service.URL)
	}
	return names, err
}
