package gateway

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"jeton/model/gateway"
)

const (
	dnsPort = 53
	// searchTimeout bounds all lookups of one command together.
	searchTimeout = 10 * time.Second
)

// parseResolver reads the values of --resolver. "none" gives a Resolver without servers.
func parseResolver(addresses []string) (r gateway.Resolver, err error) {
	if slices.Equal(addresses, []string{"none"}) {
		return r, nil
	}
	for _, address := range addresses {
		address = strings.TrimSpace(address)
		server, err := netip.ParseAddrPort(address)
		if ip, ipErr := netip.ParseAddr(address); ipErr == nil {
			server, err = netip.AddrPortFrom(ip, dnsPort), nil
		}
		if err != nil || server.Port() == 0 {
			return r, fmt.Errorf("--resolver %q must be the IP address of a DNS server, such as 127.0.0.53, or none", address)
		}
		r.Servers = append(r.Servers, server)
	}
	return r, nil
}

// systemResolver makes nginx resolve names as this machine does. It has no servers on a system
// without /etc/resolv.conf.
func systemResolver(ctx context.Context) gateway.Resolver {
	resolvConf, _ := os.ReadFile("/etc/resolv.conf")
	hosts, _ := os.ReadFile("/etc/hosts")
	system, deadline := parseSystemDNS(string(resolvConf), string(hosts)), time.Now().Add(searchTimeout)
	lookup := func(name string) error {
		ctx, cancel := context.WithDeadline(ctx, deadline)
		defer cancel()
		_, err := net.DefaultResolver.LookupHost(ctx, name+".")
		return err
	}
	return gateway.Resolver{Servers: system.servers, FullName: func(host string) string { return system.fullName(host, lookup) }}
}

// systemDNS is what resolv.conf(5) and hosts(5) say.
type systemDNS struct {
	servers []netip.AddrPort
	search  []string
	ndots   int
	hosts   map[string]bool
}

func parseSystemDNS(resolvConf, hosts string) systemDNS {
	s := systemDNS{ndots: 1, hosts: map[string]bool{}}
	for line := range strings.Lines(resolvConf) {
		keyword, values := firstWordAndRest(line)
		for i, value := range values {
			switch keyword {
			case "nameserver":
				if ip, err := netip.ParseAddr(value); err == nil && ip.Zone() == "" { // nginx cannot name an interface
					s.servers = append(s.servers, netip.AddrPortFrom(ip, dnsPort))
				}
			case "search", "domain":
				if i == 0 {
					s.search = nil // the last such line counts
				}
				if domain := strings.Trim(value, "."); domain != "" {
					s.search = append(s.search, domain)
				}
			case "options":
				if number, ok := strings.CutPrefix(value, "ndots:"); ok {
					s.ndots, _ = strconv.Atoi(number)
				}
			}
		}
	}
	for line := range strings.Lines(hosts) {
		_, names := firstWordAndRest(line)
		for _, name := range names {
			s.hosts[name] = true
		}
	}
	return s
}

func firstWordAndRest(line string) (string, []string) {
	line, _, _ = strings.Cut(strings.ToLower(line), "#")
	words := strings.Fields(line)
	if len(words) == 0 {
		return "", nil
	}
	return words[0], words[1:]
}

// fullName implements gateway.Resolver.FullName. It tries the search domains in the system's order.
func (s systemDNS) fullName(host string, lookup func(name string) error) string {
	if s.hosts[strings.TrimSuffix(strings.ToLower(host), ".")] {
		return ""
	}
	if s.search == nil || strings.HasSuffix(host, ".") {
		return host
	}
	var names []string
	if strings.Count(host, ".") >= s.ndots {
		names = append(names, host)
	}
	for _, domain := range s.search {
		names = append(names, host+"."+domain)
	}
	for _, name := range names {
		err := lookup(name)
		if err == nil {
			return name
		}
		if e, ok := errors.AsType[*net.DNSError](err); !ok || !e.IsNotFound {
			return "" // a guess could send the service's requests to a stranger
		}
	}
	return host
}
