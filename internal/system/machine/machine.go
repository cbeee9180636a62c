// Package machine describes what a node or a command takes from the machine on which it runs.
// The program runs on the zero Machine. Tests pass another one, on which time can be virtual.
package machine

import (
	"context"
	"crypto/tls"
	"net"
	"net/netip"
	"time"
)

// Machine holds what testing/synctest cannot simulate: the network, the boot clock, the scheduler and the watching of files.
type Machine struct {
	// Network is nil for that of the operating system.
	Network Network
	// Clock measures leases. It is nil for the boot clock of the operating system.
	Clock func() time.Duration
	// PollFiles says that the machine reports no changes of files.
	PollFiles bool
	// MeasureDisk replaces the operating system's measurement in Disk, unless it is nil.
	MeasureDisk func(dir string) Disk
	// MeasureMemory replaces the operating system's limits in Memory, unless it is nil.
	MeasureMemory func() Memory
	// Yield replaces the wait for the scheduler in Yielder, unless it is nil. The time that it takes makes a node late.
	Yield func()
}

// Network opens TCP connections without delay. Its listeners have SetDeadline and a *net.TCPAddr,
// and its connections have CloseWrite.
type Network interface {
	Listen(address string) (net.Listener, error)
	Dialer
	LookupNetIP(ctx context.Context, network, host string) ([]netip.Addr, error)
}

// LookupNetIP returns the addresses of a host, as net.Resolver does.
func (m Machine) LookupNetIP(ctx context.Context, network, host string) ([]netip.Addr, error) {
	if m.Network == nil {
		return net.DefaultResolver.LookupNetIP(ctx, network, host)
	}
	return m.Network.LookupNetIP(ctx, network, host)
}

// Listen listens on a TCP address.
func (m Machine) Listen(address string) (net.Listener, error) {
	if m.Network == nil {
		return net.Listen("tcp", address)
	}
	return m.Network.Listen(address)
}

// Dialer opens connections.
type Dialer interface {
	DialContext(ctx context.Context, network, address string) (net.Conn, error)
}

// Dialer returns a Dialer that gives up after the timeout. 0 is none. An idle connection fails 25 seconds after
// its peer has vanished, so that a pool does not hand it out for minutes.
func (m Machine) Dialer(timeout time.Duration) Dialer {
	if m.Network == nil {
		keepAlive := net.KeepAliveConfig{Enable: true, Idle: 10 * time.Second, Interval: 5 * time.Second, Count: 3}
		return &net.Dialer{Timeout: timeout, KeepAliveConfig: keepAlive}
	}
	return m.Network
}

// DialContext connects to an address, as net.Dialer does.
func (m Machine) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	return m.Dialer(0).DialContext(ctx, network, address)
}

// DialFunc opens a connection.
type DialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

// DialTLS does what tls.Dialer does, which accepts no other network than the operating system's.
func DialTLS(ctx context.Context, dial DialFunc, address string, config *tls.Config) (*tls.Conn, error) {
	plain, err := dial(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	if config.ServerName == "" {
		config = config.Clone()
		config.ServerName, _, _ = net.SplitHostPort(address)
	}
	conn := tls.Client(plain, config)
	if err := conn.HandshakeContext(ctx); err != nil {
		_ = plain.Close()
		return nil, err
	}
	return conn, nil
}
