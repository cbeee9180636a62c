package forward

import (
	"errors"
	"net"
	"strconv"
	"strings"
)

// Address is a flag with the host and the port at which to listen.
type Address string

func (a *Address) String() string { return string(*a) }

// Type implements pflag.Value.
func (a *Address) Type() string { return "[ADDRESS:]PORT" }

// Set implements pflag.Value. A port alone means 127.0.0.1.
func (a *Address) Set(value string) error {
	if !strings.Contains(value, ":") {
		value = "127.0.0.1:" + value
	}
	_, port, _ := net.SplitHostPort(value)
	if _, err := strconv.ParseUint(port, 10, 16); err != nil {
		return errors.New("write it like 8000 or 0.0.0.0:8000")
	}
	*a = Address(value)
	return nil
}

// accepts reports whether a connection from this process has arrived at the address.
func (a *Address) accepts(c net.Conn) bool {
	from, to := c.LocalAddr().(*net.TCPAddr), c.RemoteAddr().(*net.TCPAddr)
	own, err := net.ResolveTCPAddr("tcp", string(*a))
	if err != nil || own.Port != to.Port {
		return false
	}
	everywhere := own.IP == nil || own.IP.IsUnspecified()
	return own.IP.Equal(to.IP) || everywhere && (to.IP.IsLoopback() || to.IP.Equal(from.IP))
}
