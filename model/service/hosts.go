package service

import (
	"fmt"
	"net"
	"slices"
	"strings"

	"jeton/internal/text/lazyregexp"
)

const (
	maxTLSHosts = 4
	maxHostName = 253 // bytes, as in DNS
)

var hostPattern = lazyregexp.New(`^\w[\w-]{0,62}(\.\w[\w-]{0,62})*\.?$`)

// CertificateHosts returns the hosts that the certificates of the service's guards name, sorted. A service without a
// URL has none.
func (s Service) CertificateHosts() []string {
	u, ok := parseURL(s.URL)
	if !ok {
		return nil
	}
	hosts := append([]string{u.Hostname()}, s.TLSHosts...)
	for i, host := range hosts {
		hosts[i] = strings.TrimSuffix(strings.ToLower(host), ".")
	}
	slices.Sort(hosts)
	return slices.Compact(hosts)
}

// checkTLSHosts does not repeat an invalid value, which may be a URL with a password.
func (s Service) checkTLSHosts() (faults []string) {
	invalid := func(host string) bool {
		return len(host) > maxHostName || !hostPattern.MatchString(host) && net.ParseIP(host) == nil
	}
	switch {
	case len(s.TLSHosts) > maxTLSHosts:
		return []string{fmt.Sprintf("[tls_hosts] must have at most %d hosts", maxTLSHosts)}
	case slices.ContainsFunc(s.TLSHosts, invalid):
		return []string{"each value of [tls_hosts] must be one ASCII host name or IP address, such as api2.example, without a scheme, port, brackets or wildcard"}
	case len(s.TLSHosts) > 0 && s.URL == "":
		return []string{"[tls_hosts] needs a [url]: give the service a URL, or make [tls_hosts] empty"}
	}
	return nil
}
