package guard

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"regexp"
)

// advice returns what to append to the error of a request that got no response from the upstream, or "".
// responded is the last upstream that has responded, or nil.
func (u *upstream) advice(err error, responded *upstream) string {
	_, wrongName := errors.AsType[x509.HostnameError](err)
	_, notTLS := errors.AsType[tls.RecordHeaderError](err)
	failed, _ := errors.AsType[*net.OpError](err)
	switch {
	case wrongName:
		return "; give a name from the service's certificate with --upstream-server-name"
	case responded != nil && *responded == *u, u.socket != "", failed != nil && failed.Op == "dial":
		return ""
	case u.scheme == "http": // Python and Node just close the connection, which looks like a crash
		return "; if the service expects TLS, change the upstream to https://" + u.host
	case notTLS, err.Error() == "net/http: TLS handshake timeout": // that error has no exported type
		return "; if the service expects plain HTTP, change the upstream to http://" + u.host
	}
	return ""
}

// demandForTLS matches the 400 with which Go, nginx, Apache and Tomcat respond to plain HTTP at a TLS port.
var demandForTLS = regexp.MustCompile(`to an HTTPS server|sent to HTTPS port|to an SSL-enabled server|port requires TLS`)

// badRequestBody is the body of an upstream's 400. It is searched while it is passed on, so no response is delayed.
type badRequestBody struct {
	io.ReadCloser
	onDemandForTLS func()
}

// Read implements io.Reader.
func (b badRequestBody) Read(p []byte) (int, error) {
	const searched = 512 // those servers' pages are shorter
	n, err := b.ReadCloser.Read(p)
	if demandForTLS.Match(p[:min(n, searched)]) {
		b.onDemandForTLS()
	}
	return n, err
}
