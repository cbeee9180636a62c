package sockets

import (
	"errors"
	"net"
	"testing"

	"golang.org/x/net/nettest"

	"jeton/internal/system/machine"
)

// connect returns both ends of a TCP connection.
func connect() (client, server net.Conn, err error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, nil, err
	}
	defer l.Close()
	if client, err = net.Dial("tcp", l.Addr().String()); err != nil {
		return nil, nil, err
	}
	server, err = l.Accept()
	return client, server, err
}

func TestAWrappedConnectionKeepsTheContractOfNetConn(t *testing.T) {
	nettest.TestConn(t, func() (net.Conn, net.Conn, func(), error) {
		client, server, err := connect()
		return WrapRaw(client), WrapRaw(server), func() { _, _ = client.Close(), server.Close() }, err
	})
}

func TestAResetConnectionFailsAsInPackageNet(t *testing.T) {
	client, server, err := connect()
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	if err := errors.Join(client.(*net.TCPConn).SetLinger(0), client.Close()); err != nil {
		t.Fatal(err)
	}
	_, err = WrapRaw(server).Read(make([]byte, 1))
	if e, ok := errors.AsType[*net.OpError](err); !ok || e.Op != "read" || !errors.Is(err, machine.ECONNRESET) {
		t.Errorf("read: %v, want a reset", err)
	}
}
