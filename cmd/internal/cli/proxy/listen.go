package proxy

import (
	"errors"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"jeton/client"
	"jeton/cmd/internal/forward"
	"jeton/internal/system/machine"
)

func (p port) listen(on machine.Machine) (net.Listener, error) {
	if p.socket == "" {
		return on.Listen(string(p.address))
	}
	removeIfAbandoned(p.socket)
	listener, err := net.Listen("unix", p.socket)
	if err != nil {
		return nil, err
	}
	// The setgid bit says that a directory is meant for its group. Kubernetes sets it for a pod's fsGroup.
	mode := fs.FileMode(0o600)
	if dir, err := os.Stat(filepath.Dir(p.socket)); err == nil && dir.Mode()&fs.ModeSetgid != 0 {
		mode = 0o660
	}
	if err := os.Chmod(p.socket, mode); err != nil {
		return nil, errors.Join(err, listener.Close())
	}
	return listener, nil
}

// removeIfAbandoned removes the socket of a proxy that was killed.
func removeIfAbandoned(socket string) {
	if info, err := os.Lstat(socket); err != nil || info.Mode().Type() != fs.ModeSocket {
		return
	}
	if c, err := net.Dial("unix", socket); err == nil {
		_ = c.Close()
	} else if errors.Is(err, machine.ECONNREFUSED) {
		_ = os.Remove(socket) // if it stays, listening fails
	}
}

// callers is a listener whose connections are of the type *forward.Conn.
type callers struct{ net.Listener }

// Accept implements net.Listener.
func (l callers) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return forward.NewConn(c, func() {}), nil
}

// isOwnHost reports whether a request names the proxy. A web page can point its own domain at 127.0.0.1, and
// then differs from a local program only in its Host.
func isOwnHost(host string, local net.Addr, allowed []string) bool {
	tcp, isTCP := local.(*net.TCPAddr)
	name := (&url.URL{Host: host}).Hostname()
	return !isTCP || client.IsLoopback(name) || tcp.IP.Equal(net.ParseIP(name)) ||
		slices.ContainsFunc(allowed, func(other string) bool { return strings.EqualFold(other, name) })
}

// isFromOtherSite reports whether a browser sends the request for a page that did not come from this port.
// For an image or a link, it sends no Origin.
func isFromOtherSite(r *http.Request) bool {
	site := r.Header.Get("Sec-Fetch-Site")
	return site != "" && site != "none" && site != "same-origin" ||
		slices.ContainsFunc(r.Header["Origin"], func(origin string) bool { return !strings.EqualFold(origin, "http://"+r.Host) })
}
