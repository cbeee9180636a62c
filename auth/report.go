package auth

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"jeton/cluster/peer"
	"jeton/model/service"
)

// Report describes how a request was decided.
type Report struct {
	mu           sync.Mutex
	read         string
	confirmation *peer.Confirmation
	pending      *service.Pending // a pointer, so that Report stays comparable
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

// ReportOf returns nil if no report was requested. The methods that write accept a nil
// Report.
func ReportOf(ctx context.Context) *Report {
	r, _ := ctx.Value(reportKey{}).(*Report)
	return r
}

// Two values of Read: a lease allowed the answer from this node's state, or the node's own files
// decided.
const (
	ReadByLease = string(peer.ReadByLease)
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
	return slices.Index([]string{"", ReadByFile, ReadByLease, string(peer.ReadByRound), string(peer.ReadByStale)}, read)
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

// MayStillAdmit records that a revocation may not hold at a service until a time in Unix milliseconds.
func (r *Report) MayStillAdmit(name string, until int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.pending == nil {
		r.pending = &service.Pending{}
	}
	r.pending.Add(name, until)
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
func Warn(ctx context.Context, warning string) { ReportOf(ctx).warn(warning) }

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

// NoteCertified records that the certificates of a service outlast the request's revocation.
func (r *Report) NoteCertified(service string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.certified == nil {
		r.certified = &map[string]bool{}
	}
	(*r.certified)[service] = true
}

// maxNotedServices bounds the services that a Report's Note names.
const maxNotedServices = 10

// Note is a sentence about the certificates that outlast the request's revocations, or else "". Unlike Pending, it
// does not mean that a revoked credential may still be accepted.
func (r *Report) Note() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.certified == nil {
		return ""
	}
	names := slices.Sorted(maps.Keys(*r.certified))
	services, command := strings.Join(names[:min(len(names), maxNotedServices)], ", "), "'jeton service rotate-roots NAME' for each service"
	switch {
	case len(names) == 1:
		command = "'jeton service rotate-roots " + names[0] + "'"
	case len(names) > maxNotedServices:
		services += " and further services"
	}
	return "TLS certificates already issued for " + services + " stay valid until they expire; after a leak, an administrator should also run " + command
}

// SetNamesakes sets the result of Namesakes.
func (r *Report) SetNamesakes(sentences string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.namesakes = sentences
}

// Namesakes says where a user or role that the request has changed may still work, because of a node's files. It is
// "" if there is no such node.
func (r *Report) Namesakes() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.namesakes
}
