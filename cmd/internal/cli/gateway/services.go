package gateway

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/internal/text/shell"
	"jeton/internal/text/wildcard"
	"jeton/model/gateway"
	"jeton/model/resource"
)

// matchingServices returns the services that the caller may see, and whose names match one of the
// patterns, which commas separate.
func matchingServices(ctx context.Context, c *cli.Client, patterns string) (services []gateway.Service, err error) {
	kind := jetonclient.Kind{Name: resource.Services.Name, Path: resource.Services.Path}
	for record, err := range c.API.DescribeRecords(ctx, kind, jetonclient.Filter{}) {
		var service gateway.Service
		if err == nil {
			err = json.Unmarshal(record.JSON, &service)
		}
		if err != nil {
			return nil, c.Explained(err)
		}
		service.Name = record.Name
		for pattern := range strings.SplitSeq(patterns, ",") {
			if wildcard.MatchStars(strings.TrimSpace(pattern), service.Name) {
				services = append(services, service)
				break
			}
		}
	}
	return services, nil
}

// requiredService returns the record of the service that a requirement names, if there is one.
func requiredService(ctx context.Context, c *cli.Client, r gateway.Requirement) ([]gateway.Service, error) {
	i := slices.IndexFunc(r, func(p gateway.Parameter) bool { return p.Name == gateway.ParamService })
	if i < 0 {
		return nil, nil
	}
	return matchingServices(ctx, c, r[i].Value)
}

// checkPatterns refuses misspelt patterns, whose services the configuration would silently lack.
func checkPatterns(o gateway.Options) error {
	for pattern := range strings.SplitSeq(o.Pattern, ",") {
		pattern = strings.TrimSpace(pattern)
		if pattern != "" && !slices.ContainsFunc(o.Services, func(s gateway.Service) bool { return wildcard.MatchStars(pattern, s.Name) }) {
			return fmt.Errorf("--services %s matches no service that you may see; jeton service list shows them", cli.Visible(pattern))
		}
	}
	return nil
}

// warnAutoTLS names the services whose callers trust only certificates that a gateway cannot get.
func warnAutoTLS(p *cli.Program, services []gateway.Service) {
	for _, s := range services {
		if s.TLS != "" {
			p.Notef("warning: %s has tls: auto, so its callers trust only its guards, and would refuse a gateway at its url; once this gateway serves that url, an administrator runs: %s",
				cli.Visible(s.Name), cli.Visible(shell.CommandWithFlags("jeton service update", "--tls=", s.Name)))
		}
	}
}

func serviceNames(ctx context.Context, c *cli.Client) (names []string, err error) {
	services, err := matchingServices(ctx, c, "*")
	for _, service := range services {
		names = append(names, service.Name)
	}
	return names, err
}
