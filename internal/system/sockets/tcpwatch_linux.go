package sockets

import (
	"net"
	"time"

	"golang.org/x/sys/unix"
)

// This file, with tcpwatch_*.go, notices that the machine at the other end of a TCP connection has vanished.

// maxSilence is how long a peer's machine may acknowledge nothing.
const maxSilence = 20 * time.Second

// FailIfVanished calls fail, which must end the connection, once its peer has stopped acknowledging. TCP sends no
// keepalive while it retransmits, and Linux retransmits for 15 minutes. TCP_USER_TIMEOUT would shorten that, but
// would also end an upload that a healthy peer is slow to read.
func FailIfVanished(c net.Conn, fail func()) (stop func()) {
	tcp, ok := c.(*net.TCPConn)
	if !ok {
		return func() {}
	}
	var check func()
	check = func() {
		info := tcpInfo(tcp)
		if info == nil {
			return
		}
		silence := time.Duration(min(info.Last_ack_recv, info.Last_data_recv)) * time.Millisecond
		if silence < maxSilence || info.Retransmits == 0 && info.Probes < 3 { // a slow reader answers each probe
			time.AfterFunc(max(maxSilence-silence, time.Second), check)
			return
		}
		_ = tcp.SetLinger(0) // a request that has failed must not arrive later
		fail()
	}
	first := time.AfterFunc(maxSilence, check)
	return func() { first.Stop() }
}

// tcpInfo returns nil once the connection is closed.
func tcpInfo(c *net.TCPConn) *unix.TCPInfo {
	var info *unix.TCPInfo
	if raw, err := c.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { info, _ = unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO) })
	}
	return info
}
