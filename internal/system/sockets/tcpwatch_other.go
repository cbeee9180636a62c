//go:build !linux

package sockets

import "net"

// FailIfVanished leaves it to the operating system when to stop retransmitting.
func FailIfVanished(net.Conn, func()) (stop func()) { return func() {} }
