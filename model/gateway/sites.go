package gateway

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strings"
)

// listener is an address of the gateway.
type listener struct {
	address
	Hosts []host
}

// host has the sites that callers reach by one name. A site overrides the earlier ones, which
// have shorter paths.
type host struct {
	Name  string // empty for any
	Sites []site
}

// HasPaths reports whether the path of a request chooses the site.
func (h host) HasPaths() bool { return h.Sites[len(h.Sites)-1].Path != "" }

// site is a way to reach an upstream, with its requirement.
type site struct {
	Listen     address
	Host, Path string // Path has no final slash
	Require    Requirement
	Upstream   upstream
	credentials
	// Secure means that callers use https, to the gateway or to a load balancer in front of it.
	Secure bool
}

// Scheme is what the service is told in X-Forwarded-Proto, unless a trusted proxy says otherwise.
func (s site) Scheme() string { return address{TLS: s.Secure}.Scheme() }

// HasHeadersOf reports whether the services of both sites get the same headers from the gateway.
func (s site) HasHeadersOf(other site) bool {
	return s.credentials == other.credentials && s.Secure == other.Secure
}

// ID is unique in a gateway, also among the sites of other configurations.
func (s site) ID() string { return "jeton_" + digest(s.Listen.String()+" "+s.Host+s.Path) }

// ServiceName is NAMESPACE/NAME if the requirement names a service.
func (s site) ServiceName() string { return valueOf(s.Require, ParamService) }

// Pattern is a regular expression for the site's path and what is below it.
func (s site) Pattern() string { return "^" + regexp.QuoteMeta(s.Path) + "(/|$)" }

// position is the argument of a template's part that needs a site and what surrounds it.
type position struct {
	All  values
	Host host
	Site site
}

// At returns the position of a site.
func (v values) At(h host, s site) position { return position{v, h, s} }

// upstream is where the requests that may pass go. Sites with the same one share its connections.
type upstream struct {
	address
	ID string
	// Lookup is the name that nginx resolves while it runs, or empty if it resolves the host when it loads.
	Lookup string
}

// useResolver lets nginx look up the names of these sites' upstreams while it runs.
func (v *values) useResolver(r Resolver, sites []site) {
	for _, server := range r.Servers {
		v.Resolvers = append(v.Resolvers, netip.AddrPortFrom(server.Addr().WithZone(""), server.Port()).String())
	}
	for i := range sites {
		u := &sites[i].Upstream
		if v.Resolvers == nil || !u.isName() {
			continue
		}
		name := u.Host
		if r.FullName != nil {
			name = r.FullName(name)
		}
		if hostName.MatchString(name) {
			u.Lookup = strings.TrimSuffix(name, ".")
		}
	}
}

// Ambiguous matches, in either case, a part of a path that a gateway and an upstream could read
// differently. Where the path chooses the site, it could lead past another site's requirement.
func (values) Ambiguous() string {
	const needlessEscape = `2[de]|3[0-9]|[46][1-9a-f]|[57][0-9a]|5f|7e`
	return `(?://|/\.\.?(?:[/?\s]|$)|[;\x5c\x23]|%(?:[01]|2f|3b|5c|25[0-9a-f]|` + needlessEscape + `))`
}

// arrange groups the sites by their addresses and hosts.
func (v *values) arrange(sites []site) {
	slices.SortStableFunc(sites, func(a, b site) int {
		return cmp.Or(cmp.Compare(a.Listen.Port, b.Listen.Port), cmp.Compare(a.Host, b.Host), cmp.Compare(a.Path, b.Path))
	})
	upstreams := map[string]upstream{}
	for i, s := range sites {
		if i == 0 || s.Listen != sites[i-1].Listen {
			v.Listeners = append(v.Listeners, listener{address: s.Listen})
		}
		l := &v.Listeners[len(v.Listeners)-1]
		if len(l.Hosts) == 0 || s.Host != sites[i-1].Host {
			l.Hosts = append(l.Hosts, host{Name: s.Host})
		}
		h := &l.Hosts[len(l.Hosts)-1]
		h.Sites = append(h.Sites, s)
		upstreams[s.Upstream.ID] = s.Upstream
	}
	v.Sites = sites
	for _, id := range slices.Sorted(maps.Keys(upstreams)) {
		v.Upstreams = append(v.Upstreams, upstreams[id])
	}
}

// requiredSites returns the sites of --require: one for each host.
func (v *values) requiredSites(k kind, o Options) (sites []site, err error) {
	service, err := parseUpstream("--upstream", o.Service)
	if err != nil {
		return nil, err
	}
	var names []string
	for _, name := range o.Hosts {
		if name != "" && !hostName.MatchString(name) {
			return nil, fmt.Errorf("--host %q must be a host name, such as api.example", name)
		}
		if name = normalHost(name); name != "" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	if names == nil {
		names = []string{""}
	}
	v.ID = identifier(fmt.Sprintf("jeton %s %s %d", names[0], v.Listen.Host, v.Listen.Port))
	if strings.ContainsAny(names[0], "-_") || (address{Host: names[0]}).isIP() { // another host could have the same identifier
		v.ID += "_" + digest(names[0])[:8]
	}
	s := site{Listen: v.Listen, Require: v.Require, Upstream: upstream{address: service, ID: v.ID + "_service"}, credentials: v.credentials}
	var record Service
	if i := slices.IndexFunc(o.Services, func(known Service) bool { return known.Name == s.ServiceName() }); i >= 0 {
		record = o.Services[i]
	}
	s.Secure = v.Listen.TLS || strings.HasPrefix(strings.ToLower(record.URL), "https:")
	if err := s.takeTokensIn(cmp.Or(valueOf(v.Require, ParamTokenHeader), record.TokenHeader)); err != nil {
		return nil, fmt.Errorf("--require names a service, but %w", err)
	}
	for _, s.Host = range names {
		if err := k.refuseSite(s); err != nil {
			return nil, err
		}
		sites = append(sites, s)
	}
	return sites, nil
}

const maxHostName = 253

func normalHost(name string) string { return strings.TrimSuffix(strings.ToLower(name), ".") }

func parseUpstream(what, url string) (address, error) {
	a, err := parseURL(what, url)
	switch {
	case err != nil:
		return a, err
	case len(a.Host) > maxHostName: // Apache would refuse the whole configuration
		return a, fmt.Errorf("%s must have a host name of at most %d characters", what, maxHostName)
	case a.TLS && a.isIP():
		return a, errors.New(what + " must have the name in the service's certificate if it is https: not all gateways can verify an IP address")
	}
	return a, nil
}
