package settings

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"jeton/client/dnscache"
	"jeton/cluster/peer"
	"jeton/internal/text/lazyregexp"
)

// listenAddress is one of a node's two ports, resolved.
type listenAddress struct {
	bind    netip.AddrPort
	publish string // an IP address or a host name
}

// HTTPBind is the host:port to listen on for clients; the host is an IP
// address, and port 0 any free port.
func (s Settings) HTTPBind() string { return s.http.bind.String() }

// HTTPPublish is the host, without a port, at which clients reach this node.
func (s Settings) HTTPPublish() string { return s.http.publish }

// HTTPLoopback reports whether only this machine can reach the client port.
func (s Settings) HTTPLoopback() bool { return s.http.bind.Addr().IsLoopback() }

// TransportBind is the host:port to listen on for other nodes.
func (s Settings) TransportBind() string { return s.transport.bind.String() }

// TransportPublish is the host, without a port, at which other nodes reach this
// one.
func (s Settings) TransportPublish() string { return s.transport.publish }

// TransportLoopback reports whether only this machine can reach the cluster port.
func (s Settings) TransportLoopback() bool { return s.transport.bind.Addr().IsLoopback() }

// production reports whether other machines may be part of the cluster: the cluster port is
// bound or published on an address other than loopback.
func (s Settings) production() bool {
	a, err := parseAddress(s.transport.publish)
	published := err == nil && a.IsLoopback() || strings.EqualFold(s.transport.publish, "localhost")
	return !s.TransportLoopback() || !published
}

// listenAddress resolves the settings that begin with prefix.
func (all *sources) listenAddress(prefix string, port int, at hostInfo) (listenAddress, error) {
	name := all.firstSet(prefix+".host", "network.host")
	bind, err := at.resolve(all.values[name])
	if err != nil {
		return listenAddress{}, all.invalid(name, err.Error())
	}
	name = all.firstSet(prefix+".publish_host", prefix+".host", "network.host")
	publish, err := at.publishable(all.values[name])
	if err != nil {
		return listenAddress{}, all.invalid(name, err.Error())
	}
	return listenAddress{netip.AddrPortFrom(bind, uint16(port)), publish}, nil
}

// firstSet is the first setting that has a value; network.host always has one.
func (all *sources) firstSet(names ...string) string {
	return names[slices.IndexFunc(names, all.isSet)]
}

// resolve turns the value of a host setting into an address to listen on.
func (at hostInfo) resolve(text string) (netip.Addr, error) {
	switch text {
	case "_local_":
		return netip.AddrFrom4([4]byte{127, 0, 0, 1}), nil
	case "_site_":
		return at.own("site-local", netip.Addr.IsPrivate)
	case "_global_":
		return at.own("global", isGlobal)
	}
	if a, err := parseAddress(text); err == nil {
		return a, nil
	}
	found, err := at.lookup(text)
	if err != nil {
		return netip.Addr{}, fmt.Errorf("the name cannot be resolved: %w", err)
	}
	if len(found) == 0 {
		return netip.Addr{}, fmt.Errorf("the name has no address")
	}
	return slices.MinFunc(found, v4First).Unmap(), nil
}

// publishable turns the value of a host setting into the host to publish. It does not
// resolve names: their addresses may change, and only other machines may know them.
func (at hostInfo) publishable(text string) (string, error) {
	if hostName.MatchString(text) && !isAddress(text) {
		return text, nil
	}
	a, err := at.resolve(text)
	if err != nil || !a.IsUnspecified() {
		return a.String(), err
	}
	for _, is := range []func(netip.Addr) bool{netip.Addr.IsPrivate, isGlobal} {
		if own, err := at.own("reachable", is); err == nil {
			return own.String(), nil
		}
	}
	return "127.0.0.1", nil
}

// Moved returns the node with its published addresses updated, if this machine has lost them.
func (s Settings) Moved(n peer.Node) peer.Node { return s.movedTo(n, thisMachine()) }

func (s Settings) movedTo(n peer.Node, at hostInfo) peer.Node {
	n.TransportAddress = s.transport.movedTo(n.TransportAddress, at, cmp.Or(s.TransportPublishHost, s.TransportHost, s.NetworkHost))
	n.HTTPAddress = s.http.movedTo(n.HTTPAddress, at, cmp.Or(s.HTTPPublishHost, s.HTTPHost, s.NetworkHost))
	return n
}

// movedTo changes the address only if this machine has lost it and also listens on the new
// one. A machine with several addresses keeps the published one as long as it has it.
func (l listenAddress) movedTo(before string, at hostInfo, setting string) string {
	host, port, err := net.SplitHostPort(before)
	if err != nil || !l.bind.Addr().IsUnspecified() || !isAddress(host) {
		return before
	}
	mine, err := at.addresses()
	if err != nil || slices.ContainsFunc(mine, func(a netip.Addr) bool { return a.String() == host }) {
		return before
	}
	now, err := at.publishable(setting)
	if a, _ := netip.ParseAddr(now); err != nil || a.IsLoopback() {
		return before // the machine has no other address at the moment
	}
	return net.JoinHostPort(now, port)
}

// own is this machine's first address of a kind that others can reach, IPv4 before IPv6.
func (at hostInfo) own(kind string, is func(netip.Addr) bool) (netip.Addr, error) {
	all, err := at.addresses()
	if err != nil {
		return netip.Addr{}, fmt.Errorf("this machine's addresses are unknown: %w", err)
	}
	all = slices.DeleteFunc(all, func(a netip.Addr) bool { return !is(a) })
	if len(all) == 0 {
		return netip.Addr{}, fmt.Errorf("this machine has no %s address; those of bridges to containers and virtual machines do not count", kind)
	}
	return slices.MinFunc(all, v4First), nil
}

func isGlobal(a netip.Addr) bool { return a.IsGlobalUnicast() && !a.IsPrivate() }

func v4First(a, b netip.Addr) int { return cmp.Compare(a.Unmap().BitLen(), b.Unmap().BitLen()) }

// hostInfo is what the settings need to know about the machine. Tests replace it.
type hostInfo struct {
	hostname  func() (string, error)
	addresses func() ([]netip.Addr, error) // that other machines may reach, the most likely first
	lookup    func(name string) ([]netip.Addr, error)
}

func thisMachine() hostInfo {
	return hostInfo{os.Hostname, interfaceAddresses, lookupHost}
}

// withLastKnown lets a node that listens on a name restart while the DNS resolver fails. It only reads the data
// directory, because other users' commands load the settings too.
func (at hostInfo) withLastKnown(dataDir string) hostInfo {
	lookup, failures := at.lookup, map[string]error{} // both ports usually have the same name, so wait only once
	at.lookup = func(name string) ([]netip.Addr, error) {
		if failures[name] == nil {
			found, err := lookup(name)
			if !dnscache.ResolverFailed(err) {
				return found, err
			}
			failures[name] = err
		}
		if known := dnscache.Stored(filepath.Join(dataDir, dnscache.FileName), name); len(known) > 0 {
			return known[:1], nil // the others may be from before a move
		}
		return nil, fmt.Errorf("the DNS resolver fails (%w); check this machine's name servers, or give an IP address", failures[name])
	}
	return at
}

// interfaceAddress is one of this machine's addresses.
type interfaceAddress struct {
	netip.Addr
	name string // of the interface
}

// String names the address and its interface.
func (a interfaceAddress) String() string { return a.Addr.String() + " (" + a.name + ")" }

// interfaces are the addresses of all interfaces that are up.
func interfaces() ([]interfaceAddress, error) {
	all, err := net.Interfaces()
	if err != nil {
		return nil, err
	}
	var found []interfaceAddress
	for _, i := range all {
		addresses, err := i.Addrs()
		if err != nil || i.Flags&net.FlagUp == 0 {
			continue // an interface may vanish meanwhile
		}
		for _, a := range addresses {
			if prefix, err := netip.ParsePrefix(a.String()); err == nil {
				found = append(found, interfaceAddress{prefix.Addr().Unmap(), i.Name})
			}
		}
	}
	return found, nil
}

func interfaceAddresses() ([]netip.Addr, error) {
	all, err := interfaces()
	return reachable(all, defaultRoute()), err
}

// internalInterface matches the interfaces that Docker, Podman, Kubernetes, LXC and
// hypervisors create: other machines cannot reach their addresses.
var internalInterface = lazyregexp.New(`^(docker|br-[0-9a-f]{12}$|veth|podman|cni|cbr0|flannel|cali|vxlan|cilium|lxc|lxdbr|incusbr|kube|nodelocaldns|weave|virbr|vnet|vmnet|vboxnet)`)

// reachable are the addresses that other machines may reach, those on default routes first.
func reachable(all []interfaceAddress, route []netip.Addr) []netip.Addr {
	var first, others []netip.Addr
	for _, a := range all {
		switch {
		case slices.Contains(route, a.Addr):
			first = append(first, a.Addr)
		case !internalInterface.MatchString(a.name):
			others = append(others, a.Addr)
		}
	}
	return append(first, others...)
}

// defaultRoute are this machine's addresses on its default routes. It sends nothing:
// connecting a UDP socket only looks up the route.
func defaultRoute() (found []netip.Addr) {
	for _, documentation := range []string{"192.0.2.1:9", "[2001:db8::1]:9"} {
		if conn, err := net.Dial("udp", documentation); err == nil {
			found = append(found, conn.LocalAddr().(*net.UDPAddr).AddrPort().Addr().Unmap())
			_ = conn.Close()
		}
	}
	return found
}

// OtherAddresses returns this machine's addresses without the published ones, for the log.
func OtherAddresses(published ...string) string {
	all, _ := interfaces()
	var others []string
	for _, a := range all {
		if !a.IsLoopback() && !a.IsLinkLocalUnicast() && !slices.Contains(published, a.Addr.String()) {
			others = append(others, a.String())
		}
	}
	return strings.Join(others, ", ")
}

// lookupTimeout bounds the lookup of a host name.
const lookupTimeout = 5 * time.Second

func lookupHost(name string) ([]netip.Addr, error) {
	ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
	defer cancel()
	return dnscache.ConfirmingLookup(net.DefaultResolver)(ctx, "ip", name)
}
