package oidc

import (
	"bytes"
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"strings"
	"time"

	"jeton/internal/system/localfile"
	"jeton/model/person"
)

// The limits of one request to the provider.
const (
	// maxJWT leaves room for base64, for escapes, and for claims that the cluster does not store.
	maxJWT = 4 * person.MaxSize
	// maxBody holds an ID token, an access token and a refresh token, each of which may list the groups.
	maxBody        = 4 * maxJWT
	maxHeader      = 64 << 10
	requestTimeout = 10 * time.Second
)

const sizeAdvice = "let the provider send only the groups that Jeton needs"

var (
	errTimeout  = errors.New("the provider did not respond in time")
	errTooLarge = tooLargeError(maxBody)
	errNotJSON  = errors.New("the response is not the expected JSON")
)

// transport sends requests to the provider: by HTTPS only, without redirects, and within the
// limits. It reads the CA files for each request, so they can be replaced.
type transport struct{ cfg *Config }

// RoundTrip implements http.RoundTripper.
func (t transport) RoundTrip(req *http.Request) (*http.Response, error) {
	if !IsHTTPS(req.URL.String()) {
		return nil, errors.New("its address is not an https URL")
	}
	ctx, cancel := context.WithTimeout(req.Context(), requestTimeout)
	defer cancel()
	resp, err := t.send(req.WithContext(ctx))
	switch _, untrusted := errors.AsType[x509.UnknownAuthorityError](err); {
	case err != nil && ctx.Err() != nil:
		return nil, errTimeout
	case untrusted:
		return nil, errors.New("its certificate is signed by an unknown authority: add that CA to the setting [ssl.certificate_authorities]")
	}
	return resp, err
}

// send returns a response whose body is in memory.
func (t transport) send(req *http.Request) (*http.Response, error) {
	roots, err := readRoots(t.cfg.CAFiles)
	if err != nil {
		return nil, fmt.Errorf("the setting [ssl.certificate_authorities]: %w", err)
	}
	once := NewTransport(roots)
	once.Proxy, once.DialContext = http.ProxyFromEnvironment, t.cfg.Machine.DialContext
	once.TLSHandshakeTimeout = requestTimeout // a handshake can outlast its request
	resp, err := once.RoundTrip(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	if resp.StatusCode/100 == 3 {
		return nil, errors.New("it redirects, and redirects are not followed")
	}
	body, err := ReadBody(resp, maxBody)
	if err != nil {
		return nil, err
	}
	buffered := *resp
	buffered.Body = io.NopCloser(bytes.NewReader(body))
	return &buffered, nil
}

// readRoots returns nil, which means the system's CAs, if there are no files.
func readRoots(files []string) (*x509.CertPool, error) {
	if len(files) == 0 {
		return nil, nil
	}
	roots := x509.NewCertPool()
	for _, file := range files {
		pem, err := localfile.ReadPEM(file)
		if err != nil {
			return nil, err
		}
		if !roots.AppendCertsFromPEM(pem) {
			return nil, fmt.Errorf("%s contains no PEM certificate", file)
		}
	}
	return roots, nil
}

// statusError is the status of a response without the document.
type statusError int

func (e statusError) Error() string { return fmt.Sprintf("HTTP status %d", int(e)) }

// getJSON reads a public document into v. Its errors never quote the response.
func (p *Provider) getJSON(ctx context.Context, address string, v any) error {
	doc, err := p.fetch(ctx, http.MethodGet, address, http.Header{"Accept": {AcceptDocuments}}, "")
	if err == nil && json.Unmarshal(DocumentIn(doc.body), v) != nil {
		return errNotJSON
	}
	return err
}

type document struct {
	mediaType string
	body      []byte
}

func (p *Provider) fetch(ctx context.Context, method, address string, header http.Header, body string) (doc document, err error) {
	req, err := http.NewRequestWithContext(ctx, method, address, strings.NewReader(body))
	if err != nil {
		return doc, errors.New("its address is not a URL")
	}
	req.Header = header
	resp, err := transport{&p.cfg}.RoundTrip(req)
	if err != nil {
		return doc, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return doc, statusError(resp.StatusCode)
	}
	doc.mediaType, _, _ = mime.ParseMediaType(resp.Header.Get("Content-Type"))
	doc.body, err = io.ReadAll(resp.Body)
	return doc, err
}
