package jwt

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"time"
)

// nextAddressAfter is how long one of a host's addresses is tried while others are left.
const nextAddressAfter = 2 * time.Second

// route tells the transport how to reach the request's host, or refuses that host.
//
// Without a proxy, the transport connects to the very addresses that were checked, so a second
// DNS response cannot redirect it. A proxy resolves the name again, and its own rules decide.
func (s *fetchSession) route(req *http.Request, transport *http.Transport) error {
	var proxy *url.URL
	if !s.issuer.InCluster() {
		var err error
		if proxy, err = s.Proxy(req); err != nil {
			return errors.New("the node's HTTPS_PROXY is not a URL") // err may quote the proxy's password
		}
	}
	addresses, err := s.resolve(req.Context(), req.URL.Hostname())
	switch {
	case err != nil && proxy == nil:
		return err
	case err != nil && !s.issuer.AllowPrivate:
		return fmt.Errorf("%w; the name may be a private one, so to leave it to the proxy, set [allow_private_addresses]", err)
	}
	for _, address := range addresses {
		if err := s.issuer.CheckAddress(address); err != nil {
			return err
		}
	}
	// The transport lets a dial and a handshake outlast their request, unless they are stopped.
	transport.DialContext = func(_ context.Context, network, hostPort string) (conn net.Conn, err error) {
		if proxy != nil {
			conn, err = s.Dial(req.Context(), network, hostPort)
		} else {
			conn, err = s.dialAny(req.Context(), addresses, hostPort)
		}
		if err == nil {
			context.AfterFunc(req.Context(), func() { _ = conn.Close() })
		}
		return conn, err
	}
	transport.Proxy = http.ProxyURL(proxy)
	return nil
}

func (s *fetchSession) resolve(ctx context.Context, host string) ([]netip.Addr, error) {
	if address, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{address}, nil
	}
	addresses, err := s.Lookup(ctx, "ip", host)
	for i, address := range addresses {
		addresses[i] = address.Unmap()
	}
	return addresses, err
}

// dialAny connects to the first of the addresses that answers, at the port of hostPort.
func (s *fetchSession) dialAny(ctx context.Context, addresses []netip.Addr, hostPort string) (net.Conn, error) {
	_, port, err := net.SplitHostPort(hostPort)
	if err != nil {
		return nil, err
	}
	err = fmt.Errorf("%s has no address", hostPort)
	for i, address := range addresses {
		attempt, cancel := ctx, func() {}
		if i < len(addresses)-1 {
			attempt, cancel = context.WithTimeout(ctx, nextAddressAfter)
		}
		var conn net.Conn
		conn, err = s.Dial(attempt, "tcp", net.JoinHostPort(address.String(), port))
		cancel()
		if err == nil {
			return conn, nil
		}
	}
	return nil, err
}
