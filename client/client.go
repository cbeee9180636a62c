package client

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
)

// Config says where a cluster is, and who manages it.
type Config struct {
	// URL is the address of a node, such as https://node0.example:9200, or of several nodes,
	// separated by commas. The first is preferred until it fails. A [Guard] ignores the order, and
	// picks one of the nearest nodes at random.
	URL string

	// CAFile names a file with the CA certificates to trust instead of the system's. Changes apply
	// within a second, so a CA rotation needs no restart. If the file becomes unusable, the previous
	// certificates stay in use.
	CAFile string

	// AllowPlainHTTP lets credentials go to nodes and services beyond loopback without TLS, as behind a service
	// mesh. Otherwise [New] and [Client.Transport] refuse such an address with [ErrPlainHTTP].
	AllowPlainHTTP bool

	// Locate, if set, takes the place of URL, and of an empty CAFile, for a cluster whose addresses change. The
	// Client calls it whenever it reads a credential, but never concurrently. While Locate fails, the Client sends
	// no credential of its own, and checks go to the previous addresses.
	Locate func() (Location, error)

	// Logger reports changes of CAFile. It defaults to that of log/slog.
	Logger *slog.Logger

	// Transport, if set, sends the requests to the nodes, and CAFile must be empty. It must not
	// repeat requests that it has sent, and if it adds credentials, Protect lets nobody pass. The
	// default uses the proxy of the environment, and waits ten seconds for a connection and a
	// minute for a response.
	Transport http.RoundTripper

	// Dialer, if set, opens the connections of the default transport, and must limit how long that takes.
	Dialer interface {
		DialContext(ctx context.Context, network, address string) (net.Conn, error)
	}

	// DNSFile, if set, names a file that keeps the nodes' last known IP addresses across restarts. With or without
	// the file, the default transport dials those addresses for https nodes while the DNS resolver fails, and
	// reports that to Logger. A Dialer that is not a [*net.Dialer] turns this off.
	DNSFile string

	// Token, or User with Password, authenticates the calls that read and change the cluster.
	// Protect, Login and Transport never send them.
	Token    Source
	User     string
	Password Secret
}

// FromEnv returns the configuration in JETON_URL, JETON_CACERT, JETON_TOKEN, JETON_USER, JETON_PASSWORD and
// JETON_ALLOW_PLAIN_HTTP. A password without a user is that of the user elastic.
func FromEnv() Config {
	// A value from a Kubernetes Secret often ends with a line break.
	getenv := func(name string) string { return strings.TrimRight(os.Getenv(name), "\r\n") }
	config := Config{URL: getenv("JETON_URL"), CAFile: getenv("JETON_CACERT"), User: getenv("JETON_USER"), Password: Secret(getenv("JETON_PASSWORD"))}
	config.AllowPlainHTTP, _ = strconv.ParseBool(getenv("JETON_ALLOW_PLAIN_HTTP")) // an invalid value allows nothing
	if token := getenv("JETON_TOKEN"); token != "" {
		config.Token = Static(token)
	}
	if config.User == "" && config.Password != "" {
		config.User = "elastic"
	}
	return config
}

// A Client sends requests to the nodes of one cluster. It follows no redirects, which could take
// credentials to another server.
type Client struct {
	nodes     *nodeList
	transport http.RoundTripper
	token     Source
	user      string
	password  func() Secret // a function, because fmt prints unexported fields as they are

	current atomic.Pointer[url.URL]          // see preferred
	heard   atomic.Pointer[time.Time]        // when a node last decided a request
	root    atomic.Pointer[x509.Certificate] // that last verified a node

	checks checkQueues
	copies copyBudget
}

// New returns a Client. It does not contact the cluster.
func New(config Config) (*Client, error) {
	nodes := listOf()
	locatesCA := config.Locate != nil && config.CAFile == ""
	if config.Locate != nil {
		at, err := config.Locate()
		if err != nil {
			return nil, err
		}
		config.URL, config.CAFile = at.URL, cmp.Or(config.CAFile, at.CAFile)
		nodes.cluster.Store(&at.ClusterUUID)
	}
	switch {
	case strings.TrimSpace(config.URL) == "":
		return nil, errors.New("jeton: no node is configured: set Config.URL or JETON_URL")
	case config.Token != nil && config.User != "":
		return nil, errors.New("jeton: a token and a user exclude each other: to use JETON_TOKEN, unset JETON_USER and JETON_PASSWORD")
	case (config.User == "") != (config.Password == ""):
		return nil, errors.New("jeton: give both a user and a password, or neither")
	case config.Transport != nil && config.CAFile != "":
		return nil, errors.New("jeton: a CA file and a transport exclude each other: configure the CA in the transport")
	}
	c := &Client{nodes: nodes, transport: config.Transport, token: config.Token, user: config.User, password: func() Secret { return config.Password }}
	c.nodes.locate, c.nodes.allowPlainHTTP = config.Locate, config.AllowPlainHTTP
	if err := c.nodes.set(config.URL); err != nil {
		return nil, err
	}
	if c.transport == nil {
		var err error
		if c.transport, err = newTransport(config, nodes); err != nil {
			return nil, err
		}
	}
	if t, follows := c.transport.(*caTransport); follows && locatesCA {
		c.nodes.ca = t.file
	}
	return c, nil
}

// URL returns the address of the node that the next request goes to first.
func (c *Client) URL() string { return c.preferred().String() }

// parseNode does not repeat the address in its errors, because it may contain a password.
func parseNode(address string) (*url.URL, error) {
	if strings.Contains(address, "@") {
		return nil, errors.New("jeton: a node's address must not contain credentials")
	}
	u, err := url.Parse(address)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" || u.RawQuery != "" || u.Fragment != "" {
		return nil, errors.New("jeton: a node's address must have the form https://host:port or http://host:port")
	}
	u.Path, u.RawPath = strings.TrimRight(u.Path, "/"), ""
	return u, nil
}

func newTransport(config Config, nodes *nodeList) (http.RoundTripper, error) {
	// Otherwise each idle connection to a vanished node would make one request wait for its timeout.
	keepAlive := net.KeepAliveConfig{Enable: true, Idle: 10 * time.Second, Interval: 5 * time.Second, Count: 3}
	if config.Dialer == nil {
		config.Dialer = &net.Dialer{Timeout: connectTimeout, KeepAliveConfig: keepAlive}
	}
	transport := &http.Transport{
		Proxy:                 http.ProxyFromEnvironment,
		DialContext:           config.Dialer.DialContext,
		TLSClientConfig:       &tls.Config{MinVersion: tls.VersionTLS12},
		TLSHandshakeTimeout:   connectTimeout,
		ResponseHeaderTimeout: time.Minute, // above a node's request.timeout
		MaxIdleConnsPerHost:   256,         // Protect needs one for each concurrent request
		IdleConnTimeout:       90 * time.Second,
		DisableCompression:    true,
	}
	if plain, ok := config.Dialer.(*net.Dialer); ok { // a different dialer, such as a tunnel, may resolve names elsewhere
		d := newNodeDialer(plain, config, nodes.all)
		transport.DialContext, transport.Proxy = d.dial, d.proxy
	}
	if config.CAFile == "" && config.Locate == nil {
		return transport, nil
	}
	nodes.dial = transport.DialContext
	return followCA(config.CAFile, transport, nodes, cmp.Or(config.Logger, slog.Default()))
}

// Do sends any request of the API, with failover. The request's URL is a path, such as
// /_cluster/health. Do adds the Client's credentials, unless the request has an Authorization
// header. A status other than 2xx is an [*Error]. Otherwise the caller must close the response's
// body.
//
// Do assumes that every method but GET and HEAD changes something. As in net/http, an
// Idempotency-Key header, whose value may be nil, marks a request as safe to repeat.
//
// If no node can decide, the error wraps each node's error, in the order of [Config.URL].
func (c *Client) Do(req *http.Request) (*http.Response, error) {
	if req.Body != nil {
		defer req.Body.Close()
	}
	if req.URL.Host != "" || !strings.HasPrefix(req.URL.Path, "/") {
		return nil, invalidf("the URL of a request must be a path, such as /_cluster/health")
	}
	req, err := c.authenticated(req)
	if err != nil {
		return nil, err
	}
	return c.send(req)
}

// authenticated returns a copy of the request with the Client's credentials, unless it has others.
func (c *Client) authenticated(req *http.Request) (*http.Request, error) {
	req = req.Clone(req.Context())
	if req.Header == nil {
		req.Header = http.Header{}
	}
	switch {
	case req.Header.Get("Authorization") != "":
	case c.user != "":
		req.SetBasicAuth(c.user, c.password().Reveal())
	case c.token != nil:
		ctx, token, err := c.credential(req.Context(), c.token)
		if err != nil {
			return nil, err
		}
		req = req.WithContext(ctx)
		req.Header.Set("Authorization", "Bearer "+token.Reveal())
	}
	return req, nil
}
