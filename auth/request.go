package auth

import (
	"context"
	"slices"
	"sync"

	"jeton/auth/audit"
)

// Request describes the HTTP request or the request of another node that an
// operation serves. It is for the audit log; only Source and HasBody influence decisions.
type Request struct {
	// Source identifies the client's machine or network. Wrong secrets from one source do
	// not delay other sources.
	Source   string
	ID       string // unique, unless the client set it
	OpaqueID string // X-Opaque-Id, set by the client
	Address  string // host:port that it came from
	Member   string // id of the member that sent it over the cluster port; "" for a client's request
	Method   string
	HasBody  bool // reading it may take long, so Authorize checks the credential again
	// URL, if set, returns the URL without anything that may be secret.
	URL interface {
		AuditedURL() (path, query string)
	}
	// Gateway is set if a gateway asks about the request of one of its clients.
	Gateway interface{ Audited() audit.Gateway }

	mu      sync.Mutex
	granted []string // actions that were audited as granted

}

type requestKey struct{}

// WithRequest returns a context that carries the request.
func WithRequest(ctx context.Context, r *Request) context.Context {
	return context.WithValue(ctx, requestKey{}, r)
}

// RequestOf returns nil if the context has no request.
func RequestOf(ctx context.Context) *Request {
	r, _ := ctx.Value(requestKey{}).(*Request)
	return r
}

// SourceOf returns Request.Source, or "" if the context has no request.
func SourceOf(ctx context.Context) string {
	if r := RequestOf(ctx); r != nil {
		return r.Source
	}
	return ""
}

// RequestID returns the id of the context's request, or "" if there is none.
func RequestID(ctx context.Context) string {
	if r := RequestOf(ctx); r != nil {
		return r.ID
	}
	return ""
}

// noteGranted returns false if this request was already granted the action: a request that waits is authorized
// repeatedly.
func (r *Request) noteGranted(action string) (first bool) {
	if r == nil {
		return true
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if slices.Contains(r.granted, action) {
		return false
	}
	r.granted = append(r.granted, action)
	return true
}

// AddressOf returns Request.Address, or "" if the context has no request.
func AddressOf(ctx context.Context) string {
	if r := RequestOf(ctx); r != nil {
		return r.Address
	}
	return ""
}
