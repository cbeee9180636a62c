//go:build linux

package main

import (
	"bufio"
	"crypto/tls"
	"encoding/base64"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
)

// client sends one request after the other.
type client struct {
	do    func() error // sends a request, and waits for its answer
	close func()
}

// connection is one client's HTTP connection. It costs less processor time than http.Client:
// the clients share the processors with the servers.
type connection struct {
	net.Conn
	answers *bufio.Reader
}

// ownServers is for the servers that this program has started on loopback. The gateways verify them.
var ownServers = &tls.Config{InsecureSkipVerify: true}

// dial connects to an address or to a URL without a path.
func dial(url string) (*connection, error) {
	address, secure := strings.CutPrefix(strings.TrimPrefix(url, "http://"), "https://")
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return nil, err
	}
	if secure {
		conn = tls.Client(conn, ownServers)
	}
	return &connection{conn, bufio.NewReader(conn)}, nil
}

// ask sends a request, and reads the whole answer.
func (c *connection) ask(request []byte) (status int, body []byte, err error) {
	if _, err := c.Write(request); err != nil {
		return 0, nil, err
	}
	res, err := http.ReadResponse(c.answers, nil)
	if err != nil {
		return 0, nil, err
	}
	body, err = io.ReadAll(res.Body)
	return res.StatusCode, body, err
}

// do is ask, but the answer must be 200.
func (c *connection) do(request []byte) error {
	status, body, err := c.ask(request)
	if err == nil && status != http.StatusOK {
		err = fmt.Errorf("%d: %s", status, body)
	}
	return err
}

// request writes an HTTP request without a body.
func request(method, path, authorization string) []byte {
	return fmt.Appendf(nil, "%s %s HTTP/1.1\r\nHost: jeton\r\nAuthorization: %s\r\n\r\n", method, path, authorization)
}

var asElastic = "Basic " + base64.StdEncoding.EncodeToString([]byte("elastic:"+password))
