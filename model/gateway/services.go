package gateway

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"jeton/internal/text/lazyregexp"
)

// Service is what a gateway needs of a service's record.
type Service struct {
	Name, URL, Upstream string
	TLS                 string
	TokenHeader         string `json:"token_header"`
}

// ErrNoServices means that Options.Services has none that the gateway can serve.
var ErrNoServices = errors.New("there is no service to put behind the gateway")

var (
	serviceName = lazyregexp.New(`^[\w.@-]+/[\w.@-]+$`)
	serviceURL  = lazyregexp.New(`^([^/]+//[^/]+)((?:/\.*[\w~-][\w.~-]*)*)/?$`)
)

// serviceSites returns the sites of --services. It leaves out a service that would make the
// gateway refuse the configuration, and says why in v.skipped.
func (v *values) serviceSites(k kind, o Options) (sites []site) {
	v.ID = "jeton_" + digest(o.Pattern+" "+o.Listen)
	skip := func(name string, why error) {
		v.skipped = append(v.skipped, fmt.Sprintf("skipped %s: %v", name, why))
	}
	type candidate struct {
		site
		name string
		rank int
	}
	var candidates []candidate
	// A local port is either the gateway's or an upstream's. The use that more services have wins.
	asURL, asUpstream := map[int]int{}, map[int]int{}
	for _, service := range o.Services {
		s, err := v.serviceSite(service)
		rank := v.rank(s.Listen)
		if o.Listen != "" {
			s.Listen, s.Secure = v.Listen, s.Secure || v.Listen.TLS
		}
		if err == nil {
			err = k.refuseSite(s)
		}
		if err != nil {
			skip(service.Name, err)
			continue
		}
		candidates = append(candidates, candidate{s, service.Name, rank})
		asURL[s.Listen.Port]++
		if s.Upstream.isLoopback() {
			asUpstream[s.Upstream.Port]++
		}
	}
	slices.SortFunc(candidates, func(a, b candidate) int { return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(a.name, b.name)) })
	ports, owners := map[int]address{}, map[string]string{}
	for _, c := range candidates {
		switch port, used := ports[c.Listen.Port]; {
		case used && port != c.Listen:
			skip(c.name, fmt.Errorf("other services use port %d for %s; change its url", port.Port, port.Scheme()))
		case owners[c.ID()] != "":
			skip(c.name, fmt.Errorf("%s has the same host and path on port %d; give it a gateway or a port of its own", owners[c.ID()], port.Port))
		case c.Listen.Host == "" && asUpstream[c.Listen.Port] >= asURL[c.Listen.Port]:
			skip(c.name, portClash(c.Listen.Port))
		case c.Listen.Host == "" && c.Upstream.isLoopback() && asURL[c.Upstream.Port] > asUpstream[c.Upstream.Port]:
			skip(c.name, portClash(c.Upstream.Port))
		default:
			ports[c.Listen.Port], owners[c.ID()] = c.Listen, c.name
			sites = append(sites, c.site)
		}
	}
	slices.Sort(v.skipped)
	return sites
}

func portClash(port int) error {
	return fmt.Errorf("the gateway and an upstream would both listen on port %d; change one, or give --listen", port)
}

// rank orders services that compete for a port, so that an unusual url displaces no usual one.
func (v *values) rank(url address) int {
	preferred := []bool{url.Port == v.Listen.Port && url.TLS == v.Listen.TLS, url == address{Port: 443, TLS: true}, url == address{Port: 80}, url.TLS, true}
	return slices.Index(preferred, true)
}

// serviceSite checks the record again, because a template must not depend on what a node accepts.
func (v *values) serviceSite(service Service) (site, error) {
	parts := serviceURL.FindStringSubmatch(service.URL)
	switch {
	case service.URL == "" && service.Upstream == "":
		return site{}, errors.New("it has no url and no upstream; an administrator sets them with 'jeton service update --service-url URL --upstream URL'")
	case service.URL == "":
		return site{}, errors.New("it has no url; an administrator sets it with 'jeton service update --service-url'")
	case service.Upstream == "":
		return site{}, errors.New("it has no upstream; an administrator sets it with 'jeton service update --upstream'")
	case !serviceName.MatchString(service.Name) || parts == nil:
		return site{}, errors.New("its name or its url has characters that a gateway cannot take")
	}
	url, err := parseURL("its url", parts[1])
	if err != nil || !hostName.MatchString(url.Host) || len(url.Host) > maxHostName {
		return site{}, errors.New("its url must have a host name or an IPv4 address")
	}
	to, err := parseUpstream("its upstream", service.Upstream)
	if err != nil {
		return site{}, err
	}
	s := site{
		Listen: address{Port: url.Port, TLS: url.TLS}, Host: normalHost(url.Host), Path: parts[2],
		Require:     Requirement{{Name: ParamService, Value: service.Name}},
		Upstream:    upstream{address: to, ID: v.ID + "_" + digest(to.URL())},
		credentials: v.credentials, Secure: url.TLS,
	}
	err = s.takeTokensIn(service.TokenHeader)
	return s, err
}
