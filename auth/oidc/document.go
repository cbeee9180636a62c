package oidc

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"

	"jeton/internal/system/localfile"
	"jeton/model/trust"
)

// Package jwt also uses this file, to read the discovery documents and keys of workloads' issuers.

// AcceptDocuments is the Accept header of a request for a discovery document or a key set.
const AcceptDocuments = "application/json, application/jwk-set+json"

// DiscoveryURL returns the address of an issuer's discovery document.
func DiscoveryURL(issuer string) string { return strings.TrimSuffix(issuer, "/") + trust.DiscoveryPath }

// NewTransport returns a transport for one request. If roots is nil, it trusts the system's CAs.
func NewTransport(roots *x509.CertPool) *http.Transport {
	return &http.Transport{
		TLSClientConfig:        &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12},
		DisableKeepAlives:      true,
		MaxResponseHeaderBytes: maxHeader,
	}
}

// tooLargeError is the limit that a response exceeds, in bytes.
type tooLargeError int

func (e tooLargeError) Error() string {
	return fmt.Sprintf("the response is larger than %d bytes", int(e))
}

// ReadBody reads a response of at most limit bytes.
func ReadBody(resp *http.Response, limit int) ([]byte, error) {
	body, err := io.ReadAll(io.LimitReader(resp.Body, int64(limit)+1))
	if len(body) > limit {
		return nil, tooLargeError(limit)
	}
	return body, err
}

// DocumentIn returns the JSON value with which a body begins, in UTF-8. Windows servers and tools write a byte
// order mark, or UTF-16. A body without such a value is returned unchanged, for the caller's parser to refuse.
func DocumentIn(body []byte) []byte {
	text, err := localfile.DecodeLeniently(body)
	var value json.RawMessage
	if err != nil || json.NewDecoder(strings.NewReader(text)).Decode(&value) != nil {
		return body
	}
	return value
}
