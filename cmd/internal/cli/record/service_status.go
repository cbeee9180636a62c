package record

import (
	"context"
	"fmt"
	"time"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/internal/reason"
	"jeton/internal/resource"
	"jeton/internal/servicelint"
	"jeton/security/service"
)

// ServiceStatus returns what needs attention among the services.
func ServiceStatus(ctx context.Context, c *cli.Client) (attention []string) {
	var observed, open []string
	enforced := map[string]service.Service{}
	err := each(ctx, c, resource.Services, jetonclient.Filter{}, func(s shown[service.Service]) error {
		if s.value.Mode == service.Observe {
			observed = append(observed, s.Name)
			return nil
		}
		if enforced[s.Name] = s.value; servicelint.Unprotected(s.value) {
			open = append(open, s.Name)
		}
		return nil
	})
	if observed != nil {
		attention = append(attention, "services that are only observed, and so not protected: "+someOf(observed))
	}
	if open != nil {
		attention = append(attention, "services whose paths are all public, and so not protected: "+someOf(open))
	}
	if err == nil && len(enforced) > 0 {
		var refusing []string
		refusing, err = refusingServices(ctx, c, enforced)
		attention = append(attention, refusing...)
	}
	if err := unlessUnavailable(err); err != nil {
		attention = append(attention, "not all services are shown: "+err.Error())
	}
	return attention
}

// refusingServices names the accounts that were refused this week, unless a rule has admitted them since.
func refusingServices(ctx context.Context, c *cli.Client, services map[string]service.Service) (attention []string, _ error) {
	summary, err := c.API.CallSummary(ctx)
	if err != nil {
		return nil, c.Explained(err)
	}
	if !summary.Complete {
		attention = append(attention, "services may have refused further accounts, because the latest calls are missing from "+someOf(summary.MissingNodes))
	}
	end := time.Now().Add(5 * time.Second) // each request waits for the nodes that are down
	for _, traffic := range summary.Services {
		settings, enforced := services[traffic.Service]
		if !enforced || traffic.Refused == 0 {
			continue
		}
		if time.Now().After(end) {
			return attention, fmt.Errorf("there was no time to look at the callers of %s and later ones", traffic.Service)
		}
		all, err := callersOf(ctx, c, traffic.Service)
		if err != nil {
			return attention, err
		}
		var refused []string
		policy := service.Compile(settings)
		for _, calls := range all.Callers {
			if !reason.RuleCanHelp(calls.Reason) && calls.Token != service.BoundToken {
				continue // its credential is refused, not its account
			}
			if _, admitted := admittingRule(policy, calls); !admitted && calls.Account != "" && calls.Outcome == service.Refused && calls.LastSeen >= summary.Since.UnixMilli() {
				refused = append(refused, calls.Account)
			}
		}
		if refused != nil {
			attention = append(attention, fmt.Sprintf("service %s refuses calls of %s; see: %s", traffic.Service, someOf(refused), c.Command("jeton service callers", "", traffic.Service)))
		}
	}
	return attention, nil
}
