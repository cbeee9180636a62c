package security

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"jeton/cluster/peer"
	"jeton/internal/freshness"
	"jeton/internal/outage"
	"jeton/security/audit"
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

// requestOf returns nil if the context has no request.
func requestOf(ctx context.Context) *Request {
	r, _ := ctx.Value(requestKey{}).(*Request)
	return r
}

func source(ctx context.Context) string {
	if r := requestOf(ctx); r != nil {
		return r.Source
	}
	return ""
}

// RequestID returns the id of the context's request, or "" if there is none.
func RequestID(ctx context.Context) string {
	if r := requestOf(ctx); r != nil {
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

// Report describes how a request was decided.
type Report struct {
	mu           sync.Mutex
	read         string
	confirmation *peer.Confirmation
	pending      *outage.Pending  // a pointer, so that Report stays comparable
	certified    *map[string]bool // the services of Note
	warning      string
	namesakes    string
	tokenInBasic atomic.Bool
}

type reportKey struct{}

// WithReport returns a context with which operations fill in the report.
func WithReport(ctx context.Context) (context.Context, *Report) {
	r := new(Report)
	return context.WithValue(ctx, reportKey{}, r), r
}

// reportOf returns nil if no report was requested. The methods that write accept a nil
// Report.
func reportOf(ctx context.Context) *Report {
	r, _ := ctx.Value(reportKey{}).(*Report)
	return r
}

// Two values of Read: a lease allowed the answer from this node's state, or the node's own files
// decided.
const (
	ReadByLease = string(freshness.ByLease)
	ReadByFile  = "file"
)

// readBy records the source of a decision. If there are several, the report has the first
// of: an old state, a round, a lease, a file.
func (r *Report) readBy(how string) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if rank(how) > rank(r.read) {
		r.read = how
	}
}

func (r *Report) foundTokenInBasic() {
	if r != nil {
		r.tokenInBasic.Store(true)
	}
}

// TokenInBasic reports whether the caller's name and password were judged as a token.
func (r *Report) TokenInBasic() bool { return r != nil && r.tokenInBasic.Load() }

func rank(read string) int {
	return slices.Index([]string{"", ReadByFile, ReadByLease, string(freshness.ByRound), string(freshness.ByStale)}, read)
}

func (r *Report) confirmed(c peer.Confirmation) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	// If one request revokes several things, report the one with the fewest
	// confirmations.
	if r.confirmation == nil || c.Confirmed < r.confirmation.Confirmed {
		r.confirmation = &c
	}
}

func (r *Report) mayStillAdmit(service string, until int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.pending == nil {
		r.pending = &outage.Pending{}
	}
	r.pending.Add(service, until)
}

// Pending names the services at which the request's revocation may not hold yet, as in the header
// X-Jeton-Pending. It is "" if the revocation holds everywhere.
func (r *Report) Pending() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.pending == nil {
		return ""
	}
	return r.pending.String()
}

func (r *Report) warn(warning string) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.warning = warning
}

// Warn sets the Warning of the request's Report.
func Warn(ctx context.Context, warning string) { reportOf(ctx).warn(warning) }

// Warning is a sentence about a request that succeeded, for example that it adds to a budget that is
// nearly used up, or else "".
func (r *Report) Warning() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.warning
}

// PendingUntil has the entries of Pending: the time for each service, and for "*".
func (r *Report) PendingUntil() map[string]time.Time {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.pending == nil {
		return nil
	}
	until := map[string]time.Time{}
	for _, e := range r.pending.Named() {
		until[e.Service] = time.UnixMilli(e.Until)
	}
	return until
}

// Read is "lease", "round", "stale" or "file"; "" if nothing was looked up.
func (r *Report) Read() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.read
}

// Confirmation says which members have confirmed the request's revocation, if there was
// one.
func (r *Report) Confirmation() (peer.Confirmation, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.confirmation == nil {
		return peer.Confirmation{}, false
	}
	return *r.confirmation, true
}
