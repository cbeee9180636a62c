//go:build unix

package clientport

import (
	"errors"
	"net"
	"syscall"
)

// disconnected reports whether either side has closed conn. It consumes no data, and does not block.
func disconnected(conn net.Conn) (closed bool) {
	socket, ok := conn.(syscall.Conn)
	if !ok {
		return false
	}
	raw, err := socket.SyscallConn()
	if err == nil {
		err = raw.Control(func(fd uintptr) {
			n, _, err := syscall.Recvfrom(int(fd), make([]byte, 1), syscall.MSG_PEEK)
			closed = err == nil && n == 0 || errors.Is(err, syscall.ECONNRESET)
		})
	}
	return closed || err != nil
}
