//go:build !linux

package forward

import "net"

// failIfVanished leaves it to the operating system when to stop retransmitting.
func failIfVanished(net.Conn) (stop func()) { return func() {} }
