package ops

import (
	"context"
	"slices"
	"sync"
	"time"

	"jeton/ops/finding"
	"jeton/store/tokens"
)

const (
	// scanAge is how long a scan is shared. It delays the findings that arise or end without a revocation.
	scanAge = 10 * time.Second
	// minSharedTokens keeps small clusters and teams up to date, because their scans are cheap.
	minSharedTokens = 1000
	maxSharedScans  = 256
)

// SharedScans lets callers who may see the same tokens share one scan. The zero value is ready for use.
type SharedScans struct {
	mu    sync.Mutex
	scans map[tokens.TokenScanKey]sharedScan
}

type sharedScan struct {
	started time.Time
	await   func() finding.Tokens
}

// summarize returns the result of a recent or running scan with the same key, or else runs the scan. s may be nil.
func (s *SharedScans) summarize(ctx context.Context, scan tokens.TokenScan, now time.Time) finding.Tokens {
	if s == nil || scan.Count < minSharedTokens {
		return summarize(ctx, scan, now)
	}
	s.mu.Lock()
	shared, exists := s.scans[scan.Key]
	if !exists || now.Sub(shared.started).Abs() >= scanAge {
		if s.scans == nil || len(s.scans) >= maxSharedScans {
			s.scans = map[tokens.TokenScanKey]sharedScan{}
		}
		// The other callers need the whole result, even if this caller disconnects.
		shared = sharedScan{now, sync.OnceValue(func() finding.Tokens { return summarize(context.WithoutCancel(ctx), scan, now) })}
		s.scans[scan.Key] = shared
	}
	s.mu.Unlock()
	return shared.await()
}

// summarize stops early if ctx ends.
func summarize(ctx context.Context, scan tokens.TokenScan, now time.Time) (all finding.Tokens) {
	for t := range scan.Tokens {
		if ctx.Err() != nil {
			break
		}
		all.Add(finding.Token{
			Account: t.Account, Name: t.Name, Created: t.Created, LastUsed: t.LastUsed, Expires: t.Expires, ExpiredInUse: t.ExpiredInUse, Imported: t.Imported,
			PreviousLastUsed: t.PreviousLastUsed, PreviousUntil: t.PreviousUntil, PreviousInUse: t.PreviousInUse, Renewable: t.Renewable, RenewalOverdue: t.RenewalOverdue,
			Enrolled: t.Enrollment.At != 0, AwaitsEnrollment: t.Enrollment.Awaited, SecondHolder: t.SecondHolder,
		}, now)
	}
	for account, tokens := range scan.Leftovers {
		all.Leftovers.Add(finding.Leftover{Account: account, Tokens: tokens})
	}
	all.KeptDelegations = slices.Collect(scan.KeptDelegations)
	return all
}
