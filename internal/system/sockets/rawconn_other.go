//go:build !linux || race || norawconn

package sockets

import "net"

// WrapRaw returns the connection unchanged. Other systems do not support direct system calls, and the
// race detector would not see that a read follows a write. `make load` measures what the package gains
// with the build tag norawconn.
func WrapRaw(c net.Conn) net.Conn { return c }
