//go:build !linux || race

package rawconn

import "net"

// Wrap returns the connection unchanged. Other systems do not support direct system calls, and the
// race detector would not see that a read follows a write.
func Wrap(c net.Conn) net.Conn { return c }
