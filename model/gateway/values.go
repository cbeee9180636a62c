package gateway

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"jeton/internal/overload"
	"jeton/internal/text/lazyregexp"
)

// values are checked options, as templates see them.
type values struct {
	// ID sets this configuration's names apart from those of another one in the same gateway.
	ID    string
	Nodes []address
	// Listeners has the same sites as Sites, by their addresses and hosts.
	Listeners []listener
	Sites     []site
	Upstreams []upstream
	skipped   []string

	Require Requirement // of --require; nil with --services
	Listen  address     // of --listen, or its default
	// Services is true if the sites are services. Jeton then reads both kinds of credentials, and
	// says which of them the upstream gets.
	Services bool
	// credentials are those of the flags. A service's record can replace them for its site.
	credentials
	TrustedProxies []string // networks
	Resolvers      []string // addresses with ports

	Certificate, LuaFile       string
	CAFile, NodeName           string // empty if the nodes do not use TLS
	GRPC, WebSocket, Preflight bool
	Timeout                    int // in seconds, of --idle-timeout
	IdlePerUpstream            int // connections that nginx keeps
	// Public is a regular expression, without anchors, for public paths as the client wrote them.
	Public string
	Parent object
}

// ProbeTimeout is how long a gateway's health probe waits for a node.
func (values) ProbeTimeout() time.Duration { return overload.ProbeTimeout }

// HangTimeout is how long probes need to detect a hung node. Caddy and Traefik wait that long for every response,
// because their transport's timeouts also limit probes, and an earlier retry could choose the hung node again.
func (v values) HangTimeout() time.Duration { return v.ProbeTimeout() + time.Second }

// RetryTimeout leaves time for a retry after that many hung nodes were detected, one after the other.
func (v values) RetryTimeout(hung int) time.Duration {
	return time.Duration(hung)*v.HangTimeout() + time.Second
}

// NginxPatience is for how many seconds nginx tries further nodes. A service with an outage time needs only one, but
// each node that hangs can cost a second twice: as a server, and as a backup.
func (v values) NginxPatience() int {
	if !v.Services {
		return 3
	}
	return max(3, 2*len(v.Nodes)-1)
}

// Quiet is how many seconds a response may pause, or 0 for the gateway's default.
func (v values) Quiet() int {
	if v.Timeout == 0 && (v.GRPC || v.WebSocket) {
		return 3600
	}
	return v.Timeout
}

// idlePerUpstream returns how many idle connections nginx keeps to each upstream by default. They count
// against its default limit of 768, as do 128 to the nodes, and callers need the rest.
func idlePerUpstream(pattern string, upstreams int) int {
	const forAll, forBusyService, sites = 320, 128, 40
	share := forAll / max(1, upstreams)
	if pattern == "*/*" || pattern == "*" {
		return min(share, forBusyService)
	}
	return min(share, forAll/sites) // other configurations may be in the same gateway
}

// address is where a server listens.
type address struct {
	Host string // a name or an IP address; empty for all addresses of the gateway
	Port int
	TLS  bool
}

func (a address) String() string { return net.JoinHostPort(a.Host, strconv.Itoa(a.Port)) }

// Scheme is http or https.
func (a address) Scheme() string {
	if a.TLS {
		return "https"
	}
	return "http"
}

// URL has the scheme, the host and the port.
func (a address) URL() string { return a.Scheme() + "://" + a.String() }

// isIP reports whether the host is an IP address.
func (a address) isIP() bool {
	ip, err := netip.ParseAddr(a.Host)
	return err == nil && ip.Zone() == ""
}

// isName reports whether the gateway must resolve the host, and could fail to.
func (a address) isName() bool { return !a.isIP() && !a.isLoopback() }

func (a address) isLoopback() bool {
	ip, _ := netip.ParseAddr(a.Host)
	return ip.IsLoopback() || a.Host == "localhost"
}

var (
	hostName   = lazyregexp.New(`^\w[\w-]{0,62}(\.\w[\w-]{0,62})*\.?$`)
	filePath   = lazyregexp.New(`^(/[\w.@+-]+)+$`)
	publicPath = lazyregexp.New(`^(/\.?[\w~@+=:-][\w.~@+=:-]*)+$`)
	headerName = lazyregexp.New(`^[A-Za-z][A-Za-z0-9-]{0,63}$`)
	// reservedHeader matches headers that HTTP needs, and those that configurations set or remove.
	reservedHeader = lazyregexp.New(`(?i)^(authorization|host|cookie|connection|upgrade|te|trailer|expect|keep-alive|transfer-encoding|origin|(content|proxy|x-forwarded)-.*|remote.*|.*jeton.*)$`)
	notInID        = lazyregexp.New(`[^a-z0-9]+`)
)

func identifier(text string) string { return notInID.ReplaceAllString(strings.ToLower(text), "_") }

func (o Options) check(k kind) (v values, err error) {
	v = values{
		credentials: credentials{o.TokenHeader, o.Bearer || o.TokenHeader == ""}, Certificate: cmp.Or(o.Certificate, k.dir+"/jeton.pem"),
		TrustedProxies: networks(o.TrustedProxies),
		GRPC:           o.GRPC, WebSocket: o.WebSocket, Preflight: o.Preflight, Timeout: int(o.Timeout / time.Second),
	}
	if v.Nodes, err = parseNodes(o.Nodes); err != nil {
		return v, err
	}
	if v.Listen, err = parseListen(o.Listen, o.Certificate != ""); err != nil {
		return v, err
	}
	if v.Public, err = publicPattern(o.Public); err != nil {
		return v, err
	}
	if v.Nodes[0].TLS {
		v.CAFile, v.NodeName = cmp.Or(o.CAFile, k.dir+"/jeton-ca.crt"), cmp.Or(o.NodeName, SharedName)
	}
	v.LuaFile = cmp.Or(o.LuaFile, k.dir+"/jeton.lua")
	const file = "an absolute path of ASCII letters, digits and . _ - + @"
	for _, c := range []struct {
		flag, value string
		valid       *lazyregexp.Regexp
		want        string
	}{
		{"--parent", o.Parent, objectName, "the NAMESPACE/NAME of a Gateway"},
		{"--node-name", o.NodeName, hostName, "a host name"},
		{"--ca-file", o.CAFile, filePath, file},
		{"--lua-file", o.LuaFile, filePath, file},
		{"--certificate", o.Certificate, filePath, file},
		{"--token-header", o.TokenHeader, headerName, "a header name of ASCII letters, digits and dashes, such as X-API-Key"},
	} {
		if c.value != "" && !c.valid.MatchString(c.value) {
			return v, fmt.Errorf("%s %q must be %s", c.flag, c.value, c.want)
		}
	}
	v.Parent.Namespace, v.Parent.Name, _ = strings.Cut(cmp.Or(o.Parent, "default/gateway"), "/")
	if o.Pattern == "" {
		if v.Require, err = parseRequirement(o.Require); err != nil {
			return v, err
		}
	}
	if v.Services = o.Pattern != "" || v.Require.Has(ParamService); v.Services {
		v.credentials = credentials{cmp.Or(o.TokenHeader, keyHeader), true}
	}
	var sites []site
	if o.Pattern != "" {
		sites = v.serviceSites(k, o)
	} else if sites, err = v.requiredSites(k, o); err != nil {
		return v, err
	}
	v.useResolver(o.Resolver, sites)
	v.arrange(sites)
	v.IdlePerUpstream = cmp.Or(int(o.Idle), idlePerUpstream(o.Pattern, len(v.Upstreams)))
	return v, cmp.Or(v.conflict(k, o), v.checkEncrypted(k, o))
}

// checkEncrypted fails if tokens would cross the network without TLS, from callers or to the nodes.
func (v values) checkEncrypted(k kind, o Options) error {
	const orAllow = "; if you trust the network, add --allow-plain-http"
	exposed := func(a address) bool { return !a.TLS && !a.isLoopback() && !o.AllowPlainHTTP }
	if i := slices.IndexFunc(v.Nodes, exposed); i >= 0 {
		return fmt.Errorf("%s would get tokens without TLS: use https for the nodes"+orAllow, v.Nodes[i].URL())
	}
	switch i := slices.IndexFunc(v.Sites, func(s site) bool { return exposed(s.Listen) }); {
	case i < 0 || k.kubernetes:
		return nil
	case o.Pattern != "" && o.Listen == "":
		return fmt.Errorf("callers of %s would send their tokens without TLS: give that service an https url, or give --listen 127.0.0.1:PORT"+orAllow, v.Sites[i].ServiceName())
	}
	return fmt.Errorf("callers would send their tokens to %s without TLS: give --certificate, or --listen 127.0.0.1:%d"+orAllow, v.Listen, v.Listen.Port)
}

// conflict returns why options that are each valid do not work together, or nil.
func (v values) conflict(k kind, o Options) error {
	switch {
	case o.Pattern != "" && (o.Require != nil || o.Service != "" || o.Hosts != nil):
		return errors.New("--services excludes --require, --upstream and --host: each service has its own rules, upstream and url")
	case v.Services && v.Public != "":
		return errors.New("--public is not for services: list the paths under public in the service's record")
	case o.Timeout < 0 || o.Timeout%time.Second != 0 || o.Timeout > 24*24*time.Hour:
		return errors.New("--idle-timeout must be whole seconds and at most 24 days, such as 90s or 1h")
	case o.Idle != 0 && k.name != "nginx":
		return errors.New("--idle-connections is only for nginx")
	case o.Resolver.Servers != nil && k.name != "nginx":
		return errors.New("--resolver is only for nginx; the other gateways start although a name is unknown")
	case o.Parent != "" && k.name != GatewayAPI:
		return errors.New("--parent is only for gateway-api")
	case !v.Nodes[0].TLS && (o.CAFile != "" || o.NodeName != ""):
		return errors.New("--ca-file and --node-name have no effect, because the nodes do not use TLS")
	case o.LuaFile != "" && Script(k.name) == "":
		return errors.New("--lua-file is only for haproxy and apache")
	case reservedHeader.MatchString(o.TokenHeader):
		return fmt.Errorf("--token-header cannot be %s, which has another purpose: choose a name such as X-API-Key", o.TokenHeader)
	case !v.Bearer && v.Require.Has(ParamChallenge):
		return errors.New("--token-header and the requirement challenge exclude each other: clients answer a challenge in Authorization")
	case o.GRPC && o.WebSocket:
		return errors.New("--grpc and --websocket exclude each other: give each protocol its own configuration and port")
	case k.refuse != nil:
		return k.refuse(v)
	}
	return nil
}

// parseURL does not repeat the URL in its error, because it may have a password.
func parseURL(flag, url string) (address, error) {
	scheme, rest, _ := strings.Cut(strings.TrimSuffix(url, "/"), "://")
	scheme = strings.ToLower(scheme)
	port, known := map[string]string{"http": "80", "https": "443"}[scheme]
	if strings.LastIndex(rest, ":") <= strings.LastIndex(rest, "]") {
		rest += ":" + port
	}
	a, ok := parseAddress(rest)
	if !known || !ok || a.Host == "" {
		return a, fmt.Errorf("%s must have the form http://HOST:PORT or https://HOST:PORT, without a user, a path or a query", flag)
	}
	a.TLS = scheme == "https"
	return a, nil
}

func parseAddress(s string) (address, bool) {
	host, port, err := net.SplitHostPort(s)
	number, portErr := strconv.ParseUint(port, 10, 16)
	a := address{Host: host, Port: int(number)}
	return a, err == nil && portErr == nil && number != 0 && (host == "" || a.isIP() || hostName.MatchString(host))
}

func parseNodes(urls []string) (nodes []address, err error) {
	for _, url := range urls {
		node, err := parseURL("--node", strings.TrimSpace(url))
		switch {
		case err != nil:
			return nil, err
		case len(nodes) > 0 && node.TLS != nodes[0].TLS:
			return nil, errors.New("--node must be https for all nodes or for none")
		case !slices.Contains(nodes, node):
			nodes = append(nodes, node)
		}
	}
	if len(nodes) == 0 {
		return nil, errors.New("there are no nodes: name them with --node")
	}
	return nodes, nil
}

func parseListen(listen string, tls bool) (address, error) {
	switch {
	case listen == "" && tls:
		listen = ":443"
	case listen == "":
		listen = ":80"
	case !strings.Contains(listen, ":"):
		listen = ":" + listen
	}
	a, ok := parseAddress(listen)
	if a.Host == "localhost" {
		a.Host = "127.0.0.1"
	}
	if !ok || a.Host != "" && !a.isIP() {
		return a, fmt.Errorf("--listen %q must be a port, or an IP address and a port, such as 127.0.0.1:8000", listen)
	}
	a.TLS = tls
	return a, nil
}

// below matches the rest of a path if every service reads it as staying below its beginning. It
// excludes dot segments, semicolons, backslashes and all escapes but that of a space.
const below = `(?:/\.?[\w~@+,=:-](?:[\w.~@+,=:-]|%20)*)*/?`

func publicPattern(paths []string) (string, error) {
	if len(paths) == 0 {
		return "", nil
	}
	var quoted []string
	for _, path := range paths {
		trimmed := strings.TrimSuffix(path, "/")
		if !publicPath.MatchString(trimmed) {
			return "", fmt.Errorf("--public %q must be a path such as /healthz, of ASCII letters, digits and . _ - ~ @ + = : (everything below it is public too)", path)
		}
		quoted = append(quoted, regexp.QuoteMeta(trimmed))
	}
	return "(?:" + strings.Join(quoted, "|") + ")" + below, nil
}
