package sockets

import (
	"net"
	"net/netip"
)

// LimitedConn is a connection with a place, which it leaves when it is closed.
type LimitedConn struct {
	net.Conn
	*Place
}

// Accept gives an accepted connection a place.
func (l *Limiter) Accept(c net.Conn) *LimitedConn {
	return &LimitedConn{c, l.Enter(Source(c.RemoteAddr().String()), func() { _ = c.Close() })}
}

// Source is where the connection comes from, as Limiter.Enter was told.
func (p *Place) Source() string { return p.source.name }

// Close implements net.Conn.
func (c *LimitedConn) Close() error {
	c.Leave()
	return c.Conn.Close()
}

// Source identifies the client behind host:port: by its IPv4 address, or by the /64 network
// of its IPv6 address, because one machine can use a whole network. Headers of proxies do
// not count, because anybody can send them.
func Source(hostPort string) string {
	at, err := netip.ParseAddrPort(hostPort)
	if err != nil {
		return ""
	}
	address := at.Addr().Unmap()
	if address.Is4() {
		return address.String()
	}
	return netip.PrefixFrom(address, 64).Masked().String()
}
