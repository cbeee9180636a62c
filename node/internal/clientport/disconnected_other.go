//go:build !unix

package clientport

import "net"

// disconnected reports false, because peeking at a socket can block on this system.
func disconnected(net.Conn) bool { return false }
