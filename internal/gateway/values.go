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

	"jeton/internal/requirement"
)

// values are checked options, as templates see them.
type values struct {
	// ID sets this configuration's names apart from those of another one in the same gateway.
	ID      string
	Nodes   []address
	Require requirement.Requirement
	Service address
	Listen  address

	Host, Certificate, TokenHeader string
	CAFile, NodeName               string // empty if the nodes do not use TLS
	LuaFile                        string
	GRPC, WebSocket, Preflight     bool
	// Public is a regular expression, without anchors, for public paths as the client wrote them.
	Public string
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

var (
	hostName   = regexp.MustCompile(`^\w[\w-]{0,62}(\.\w[\w-]{0,62})*\.?$`)
	filePath   = regexp.MustCompile(`^(/[\w.@+-]+)+$`)
	publicPath = regexp.MustCompile(`^(/\.?[\w~@+=:-][\w.~@+=:-]*)+$`)
	headerName = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9-]{0,63}$`)
	// reservedHeader matches headers that HTTP needs, and those that configurations set or remove.
	reservedHeader = regexp.MustCompile(`(?i)^(authorization|host|cookie|connection|upgrade|te|trailer|expect|keep-alive|transfer-encoding|origin|(content|proxy|x-forwarded)-.*|remote.*|.*jeton.*)$`)
	notInID        = regexp.MustCompile(`[^a-z0-9]+`)
)

func (o Options) check(k kind) (v values, err error) {
	v = values{Host: o.Host, Certificate: o.Certificate, TokenHeader: o.TokenHeader, GRPC: o.GRPC, WebSocket: o.WebSocket, Preflight: o.Preflight}
	if v.Require, err = parseRequirement(o.Require); err != nil {
		return v, err
	}
	if v.Service, err = parseURL("--service", o.Service); err != nil {
		return v, err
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
	const file = "an absolute path of letters, digits and . _ - + @"
	for _, c := range []struct {
		flag, value string
		valid       *regexp.Regexp
		want        string
	}{
		{"--host", o.Host, hostName, "a host name, such as api.example"},
		{"--node-name", o.NodeName, hostName, "a host name"},
		{"--ca-file", o.CAFile, filePath, file},
		{"--lua-file", o.LuaFile, filePath, file},
		{"--certificate", o.Certificate, filePath, file},
		{"--token-header", o.TokenHeader, headerName, "a header name of letters, digits and dashes, such as X-API-Key"},
	} {
		if c.value != "" && !c.valid.MatchString(c.value) {
			return v, fmt.Errorf("%s %q must be %s", c.flag, c.value, c.want)
		}
	}
	switch {
	case !v.Nodes[0].TLS && (o.CAFile != "" || o.NodeName != ""):
		return v, errors.New("--ca-file and --node-name have no effect, because the nodes do not use TLS")
	case o.LuaFile != "" && Script(k.name) == "":
		return v, errors.New("--lua-file is only for haproxy and apache")
	case v.Service.TLS && v.Service.isIP():
		return v, errors.New("--service must have the name in the service's certificate if it is https: not all gateways can verify an IP address")
	case reservedHeader.MatchString(o.TokenHeader):
		return v, fmt.Errorf("--token-header cannot be %s, which has another purpose: choose a name such as X-API-Key", o.TokenHeader)
	case o.TokenHeader != "" && v.Require.Has(requirement.Challenge):
		return v, errors.New("--token-header and the requirement challenge exclude each other: clients answer a challenge in Authorization")
	case o.GRPC && o.WebSocket:
		return v, errors.New("--grpc and --websocket exclude each other: give each protocol its own configuration and port")
	}
	v.ID = notInID.ReplaceAllString(strings.ToLower(fmt.Sprintf("jeton %s %s %d", v.Host, v.Listen.Host, v.Listen.Port)), "_")
	return v, nil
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
			return "", fmt.Errorf("--public %q must be a path such as /healthz, of letters, digits and . _ - ~ @ + = : (everything below it is public too)", path)
		}
		quoted = append(quoted, regexp.QuoteMeta(trimmed))
	}
	return "(?:" + strings.Join(quoted, "|") + ")" + below, nil
}
