package jwt

import (
	"cmp"
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"jeton/auth/oidc"
	"jeton/internal/system/localfile"
	"jeton/model/trust"
)

// This file, with keyfetch_*.go, downloads the key set of an issuer.
//
// A node sits inside a network, and an issuer's addresses come from the API and from the issuer
// itself. So a fetch uses HTTPS only, follows no redirect, checks each address after resolving its
// name, and never quotes a response's body in an error.

// The limits of a response and of a bearer token's file, in bytes. The caller's context limits the time.
const maxBody, maxTokenFile = 256 << 10, 64 << 10

// KeyFetcher fetches key sets. Its fields are its only ways to the outside.
type KeyFetcher struct {
	TokenDir string // has the files that issuers name as their bearer token
	PodDir   string // has the ca.crt and token of this pod's service account
	// APIServer is host:port of the Kubernetes cluster in which this node runs; "" outside a pod.
	APIServer string
	Lookup    func(ctx context.Context, network, host string) ([]netip.Addr, error)
	Dial      func(ctx context.Context, network, address string) (net.Conn, error)
	Proxy     func(*http.Request) (*url.URL, error)
}

// NewKeyFetcher returns the KeyFetcher of a node with that config directory.
func NewKeyFetcher(configDir string) *KeyFetcher {
	f := &KeyFetcher{
		TokenDir: filepath.Join(configDir, trust.TokenFolder),
		PodDir:   "/var/run/secrets/kubernetes.io/serviceaccount",
		Lookup:   net.DefaultResolver.LookupNetIP,
		Dial:     new(net.Dialer).DialContext,
		Proxy:    http.ProxyFromEnvironment,
	}
	if host := os.Getenv("KUBERNETES_SERVICE_HOST"); host != "" {
		f.APIServer = net.JoinHostPort(host, cmp.Or(os.Getenv("KUBERNETES_SERVICE_PORT"), "443"))
	}
	return f
}

// Fetch returns the issuer's key set as it was served, in UTF-8.
func (f *KeyFetcher) Fetch(ctx context.Context, issuer trust.Issuer) ([]byte, error) {
	if issuer.InCluster() {
		return f.fetchInCluster(ctx, issuer)
	}
	s := &fetchSession{KeyFetcher: f, issuer: issuer, home: cmp.Or(issuer.JWKSURL, issuer.URL)}
	if issuer.CA != "" {
		s.trustOnly([]byte(issuer.CA))
	}
	if issuer.BearerTokenFile != "" {
		if err := s.readToken(f.TokenDir, issuer.BearerTokenFile); err != nil {
			return nil, err
		}
	}
	keysURL := issuer.JWKSURL
	if keysURL == "" {
		var err error
		if keysURL, err = s.discover(ctx); err != nil {
			return nil, err
		}
	}
	return s.get(ctx, keysURL)
}

// fetchInCluster sends the pod's token only to two fixed paths of the API server. The jwks_uri
// of its discovery document often names an address that pods cannot reach.
func (f *KeyFetcher) fetchInCluster(ctx context.Context, issuer trust.Issuer) ([]byte, error) {
	if f.APIServer == "" {
		return nil, errors.New("the leader does not run in a Kubernetes pod; give the issuer [jwks], or [jwks_url] with [ca] and [bearer_token_file]")
	}
	s := &fetchSession{KeyFetcher: f, issuer: issuer, home: "https://" + f.APIServer}
	ca, err := localfile.ReadPEM(filepath.Join(f.PodDir, "ca.crt"))
	if err == nil {
		err = s.readToken(f.PodDir, "token")
	}
	if err != nil {
		return nil, fmt.Errorf("%w; Jeton's pods need automountServiceAccountToken: true", err)
	}
	s.trustOnly(ca)
	if _, err := s.discover(ctx); err != nil {
		return nil, err
	}
	return s.get(ctx, s.home+"/openid/v1/jwks")
}

// fetchSession is one fetch.
type fetchSession struct {
	*KeyFetcher
	issuer trust.Issuer
	home   string         // the configured URL; only its host gets the token
	roots  *x509.CertPool // nil: the system's
	token  string
}

func (s *fetchSession) trustOnly(ca []byte) {
	s.roots = x509.NewCertPool()
	s.roots.AppendCertsFromPEM(ca)
}

// readToken reads the file for each fetch, because platforms replace it.
func (s *fetchSession) readToken(dir, name string) error {
	if !filepath.IsLocal(name) { // a restored backup has not passed the API's checks
		return errors.New("[bearer_token_file] must be the name of a file, not a path")
	}
	path := filepath.Join(dir, name)
	data, err := localfile.ReadUpTo(path, maxTokenFile)
	if err == nil {
		s.token, err = localfile.Token(data)
	}
	if err != nil {
		return fmt.Errorf("cannot use the bearer token file %s: %w", path, err)
	}
	return nil
}

// discover returns the address of the key set.
func (s *fetchSession) discover(ctx context.Context) (string, error) {
	address := oidc.DiscoveryURL(s.home)
	body, err := s.get(ctx, address)
	if err != nil {
		return "", err
	}
	var document struct {
		Issuer  string `json:"issuer"`
		KeysURL string `json:"jwks_uri"`
	}
	switch {
	case json.Unmarshal(body, &document) != nil || document.Issuer == "" || document.KeysURL == "":
		return "", fmt.Errorf("%s is not a discovery document with [issuer] and [jwks_uri]; check [url], or give [jwks_url]", address)
	case document.Issuer != s.issuer.URL:
		return "", fmt.Errorf("%s describes the issuer %.200q, but [url] is %q; they must be the same, including a final slash", address, document.Issuer, s.issuer.URL)
	}
	return document.KeysURL, nil
}

func (s *fetchSession) get(ctx context.Context, address string) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil || req.URL.Scheme != "https" || req.URL.User != nil {
		return nil, errors.New("the address of the keys is not a plain https URL; give [jwks_url] or [jwks]")
	}
	body, err := s.send(req)
	_, untrusted := errors.AsType[x509.UnknownAuthorityError](err)
	switch {
	case err == nil:
		return body, nil
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		err = errors.New("no complete response in time")
	case untrusted:
		err = errors.New("its certificate is signed by an unknown authority; give the issuer that CA as [ca] (--ca-file)")
	}
	return nil, fmt.Errorf("cannot fetch %.200s: %w", req.URL, err)
}

func (s *fetchSession) send(req *http.Request) ([]byte, error) {
	req.Header.Set("Accept", oidc.AcceptDocuments)
	req.Header.Set("User-Agent", "jeton")
	if home, err := url.Parse(s.home); err == nil && s.token != "" && authority(home) == authority(req.URL) {
		req.Header.Set("Authorization", "Bearer "+s.token)
	}
	transport := oidc.NewTransport(s.roots)
	if err := s.route(req, transport); err != nil {
		return nil, err
	}
	resp, err := transport.RoundTrip(req) // unlike a client, it follows no redirect
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	switch status := resp.StatusCode; {
	case status/100 == 3:
		return nil, fmt.Errorf("it redirects to %.200q, and redirects are not followed; give the keys' final address as [jwks_url]", resp.Header.Get("Location"))
	case (status == http.StatusUnauthorized || status == http.StatusForbidden) && req.Header.Get("Authorization") == "":
		return nil, fmt.Errorf("HTTP status %d; a [bearer_token_file] is sent only to the host of [jwks_url], or else of [url]", status)
	case status != http.StatusOK:
		return nil, fmt.Errorf("HTTP status %d", status)
	}
	body, err := oidc.ReadBody(resp, maxBody)
	return oidc.DocumentIn(body), err
}

func authority(u *url.URL) string {
	return net.JoinHostPort(strings.ToLower(u.Hostname()), cmp.Or(u.Port(), "443"))
}
