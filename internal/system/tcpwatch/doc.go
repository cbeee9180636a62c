// Package tcpwatch notices that the machine at the other end of a TCP connection has vanished.
package tcpwatch
