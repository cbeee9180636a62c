package finding

import (
	"fmt"
	"slices"
	"strings"

	"jeton/protect/fleet"
)

// maxUnreached bounds the services that get a separate finding. The rest share one.
const maxUnreached = 10

// checkUnreached reports what proxies claim. Nobody has verified that, so it is never critical.
func (a *assessment) checkUnreached() {
	unguarded := map[string]int{} // the index of a service's finding
	for i, f := range a.found {
		if f.Code == "no_guard" || f.Code == guardStopped {
			for _, name := range f.Services {
				unguarded[name] = i
			}
		}
	}
	var names, degraded []string
	for n, u := range a.Fleet.Unreached {
		f := a.aboutUnreached(u)
		if n >= maxUnreached {
			names, degraded = append(names, u.Service), append(degraded, f.Services...)
		} else if i, known := unguarded[u.Service]; known && u.Managed {
			a.found[i].Effects = append(a.found[i].Effects, Effect{f.Code, f.Cause})
		} else {
			a.add(f)
		}
	}
	if names != nil {
		a.add(Finding{Code: "service_unreachable", Severity: Warning, state: Degraded, Services: degraded, Page: "fleet", Title: "proxies cannot reach further services",
			Cause: "further services that proxies report as unreachable: " + SomeOf(names), Remedy: "find each cause with 'jeton service show', or in the proxy's log"})
	}
}

func (a *assessment) aboutUnreached(u fleet.Unreached) Finding {
	var causes []string
	for _, cause := range u.Causes {
		causes = append(causes, fleet.CausePhrase(cause))
	}
	f := Finding{Code: "service_unreachable", Severity: Warning, state: Degraded, Page: "fleet", Title: "proxies cannot reach " + u.Service,
		Cause: fmt.Sprintf("proxies of %s report that they cannot reach %s: %s", SomeOf(u.Accounts), join(" at ", u.Service, u.URL), strings.Join(causes, ", or "))}
	if u.Managed {
		f.Services, f.Page = []string{u.Service}, servicePage(u.Service)
	}
	switch {
	case u.URL == "":
		f.Remedy = "check the address that those proxies have in --to"
	case !u.Managed:
		f.Remedy = "check the network of those proxies, or tell the service's owner"
	case slices.Equal(u.Causes, []string{"dns"}):
		f.Remedy = "check the host name in the url, and the resolver of those proxies"
	case slices.Equal(u.Causes, []string{"tls"}):
		f.Remedy = "check the url's scheme and the certificate; the log of such a proxy has the error"
	case u.Loopback:
		f.Cause += "; its guard listens only on loopback"
		f.Remedy = fmt.Sprintf("unless a load balancer on its machine forwards the calls, restart the guard with --listen 0.0.0.0:%d and TLS, as in docs/protect/tls.md", u.GuardPort)
	case u.GuardPort != 0:
		f.Cause += fmt.Sprint("; its guard listens on port ", u.GuardPort)
		f.Remedy = "unless the url's port is forwarded to that port, correct it with 'jeton service update " + u.Service + " --service-url URL'"
	default:
		f.Remedy = "check that its guard or gateway runs at that url, and that no firewall blocks the calls"
	}
	return f
}
