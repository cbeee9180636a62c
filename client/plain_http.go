package client

import (
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"strings"
)

// ErrPlainHTTP means that nothing was sent, because a credential would have left this machine unencrypted.
var ErrPlainHTTP = errors.New("would get credentials without TLS")

// CheckEncrypted returns an [ErrPlainHTTP] unless the address uses https, is on loopback, or plain HTTP is allowed.
func CheckEncrypted(address *url.URL, allowPlainHTTP bool) error {
	if allowPlainHTTP || address.Scheme == "https" || IsLoopback(address.Hostname()) {
		return nil
	}
	return fmt.Errorf("%s://%s %w: use https; if you trust the network, set JETON_ALLOW_PLAIN_HTTP=true, or AllowPlainHTTP in Go", address.Scheme, address.Host, ErrPlainHTTP)
}

// IsLoopback reports whether the host of a URL names this machine.
func IsLoopback(host string) bool {
	address, _ := netip.ParseAddr(host) // the zero address is not loopback
	return address.IsLoopback() || strings.EqualFold(host, "localhost")
}
