package guard

import (
	"net"
	"net/url"
	"regexp"
	"strings"

	"jeton/cmd/internal/cli"
)

// upstream is the address of the service.
type upstream struct {
	scheme, host string
	socket       string // the path of a Unix socket, which is dialed instead of host
}

func (u *upstream) String() string {
	if u.socket != "" {
		return "unix:" + u.socket
	}
	return u.scheme + "://" + u.host
}

// parseUpstream does not repeat the URL in its error, because it may contain a password.
func parseUpstream(text string) (*upstream, error) {
	u, err := url.Parse(strings.TrimSuffix(text, "/"))
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || *u != (url.URL{Scheme: u.Scheme, Host: u.Host}) {
		return nil, cli.UsageErrorf("the upstream must have only a scheme, a host and a port, such as http://127.0.0.1:8080; --upstream also takes unix:PATH")
	}
	return &upstream{scheme: u.Scheme, host: u.Host}, nil
}

// parseUpstreamFlag also accepts a Unix socket. A service's record cannot name one, because whoever may
// change the record could then reach the sockets of the guard's machine.
func parseUpstreamFlag(text string) (*upstream, error) {
	path, isSocket := strings.CutPrefix(text, "unix:")
	if path = strings.TrimPrefix(path, "//"); !isSocket || path == "" {
		return parseUpstream(text)
	}
	return &upstream{scheme: "http", host: "localhost", socket: path}, nil
}

var hostName = regexp.MustCompile(`^\w[\w-]*(\.[\w-]+)*\.?$`)

// checkServerName checks --upstream-server-name. The upstream is nil until it is known.
func checkServerName(name string, u *upstream) error {
	switch {
	case name == "":
	case !hostName.MatchString(name) && net.ParseIP(name) == nil:
		return cli.UsageErrorf("--upstream-server-name must be one host name, such as orders.example, without a scheme, a port or a wildcard")
	case u != nil && u.scheme != "https":
		return cli.UsageErrorf("--upstream-server-name needs an https upstream, but the upstream is %s: give --upstream https://HOST:PORT, or remove the name", u)
	}
	return nil
}
