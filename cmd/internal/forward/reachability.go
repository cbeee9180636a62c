package forward

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/url"
	"sync/atomic"
	"time"

	"jeton/client"
	"jeton/internal/codes"
	"jeton/internal/system/machine"
)

// A failure is reported once it has lasted for reportAfter, so a quick restart causes no finding.
const probeEvery, reportAfter = 5 * time.Second, 10 * time.Second

// Reachability tracks why requests get no response from an upstream. The zero value has seen no failure.
type Reachability struct{ failure atomic.Pointer[failure] }

// failure is a series of failed attempts with no response in between. It is immutable.
type failure struct {
	target      url.URL
	cause       client.FailureCause // empty until a probe has checked an abandoned request
	first, last time.Time
}

// Observe takes the result of every attempt. An error only schedules a probe, because the caller may have caused it.
// That probe finds a firewall that drops packets, even if all callers give up before the dial times out.
func (r *Reachability) Observe(err error) {
	if err != nil {
		r.failure.CompareAndSwap(nil, new(failure))
	} else if r.failure.Load() != nil { // most requests need not write
		r.failure.Store(nil)
	}
}

// FailToConnect is Fail, but ignores errors that the content of a request can cause. A guard's report is critical, and
// its callers belong to other teams.
func (r *Reachability) FailToConnect(target *url.URL, err error) {
	if causeOf(err) != client.CauseNoResponse {
		r.Fail(target, err)
	}
}

// Fail records the error of a request whose caller is still waiting.
func (r *Reachability) Fail(target *url.URL, err error) {
	previous := r.failure.Load()
	r.failure.CompareAndSwap(previous, previous.after(target, err))
}

// Cause returns why requests to the target keep failing, or "". target may be nil.
func (r *Reachability) Cause(target *url.URL) client.FailureCause {
	if f := r.failure.Load(); f.appliesTo(target) && f.last.Sub(f.first) >= reportAfter {
		return f.cause
	}
	return ""
}

// Probe retries a failed connection until ctx ends, so that a repair shows without a request. It sends no data.
func (r *Reachability) Probe(ctx context.Context, t *Transport, target func() *url.URL) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(probeEvery):
		}
		f, to := r.failure.Load(), target()
		if f == nil || to == nil || f.appliesTo(to) && (f.cause == client.CauseTLS || f.cause == client.CauseNoResponse) {
			continue // a connection would not disprove those causes
		}
		c, err := t.dial(ctx, "tcp", net.JoinHostPort(to.Hostname(), cmp.Or(to.Port(), to.Scheme)))
		if err == nil {
			_ = c.Close()
		}
		r.failure.CompareAndSwap(f, f.after(to, err))
	}
}

func (f *failure) appliesTo(target *url.URL) bool {
	return f != nil && target != nil && f.target == *target && time.Since(f.last) < codes.RefusalRecentTime
}

// after returns the series after a further attempt. f may be nil.
func (f *failure) after(target *url.URL, err error) *failure {
	if err == nil || target == nil {
		return nil
	}
	next := &failure{*target, causeOf(err), time.Now(), time.Now()}
	if f.appliesTo(target) {
		next.first = f.first
	}
	return next
}

func causeOf(err error) client.FailureCause {
	failed, isNetwork := errors.AsType[*net.OpError](err)
	switch {
	case errors.As(err, new(*net.DNSError)):
		return client.CauseDNS
	case errors.Is(err, machine.ECONNREFUSED):
		return client.CauseRefused
	case isNetwork && failed.Op == "dial", errors.Is(err, ErrOwnAddress):
		return client.CauseNoConnection
	case isNetwork && failed.Op == "remote error", errors.As(err, new(*tls.CertificateVerificationError)), errors.As(err, new(tls.RecordHeaderError)):
		return client.CauseTLS
	}
	return client.CauseNoResponse
}
