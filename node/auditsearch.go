package node

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"jeton/auth/audit"
)

// searchableLog is an auditLog with the gaps that crashes and failed syncs have left in all its files.
type searchableLog struct {
	auditLog
	crashes *crashRecord
}

// Search implements ops.AuditSearcher.
func (l searchableLog) Search(ctx context.Context, q audit.Query) (audit.Found, error) {
	found, err := l.searchFiles(ctx, q)
	for _, gap := range *l.crashes.published.Load() {
		if q.Until.IsZero() || !q.Until.Before(gap.After) {
			found.Gaps = append(found.Gaps, gap)
		}
	}
	return found, err
}

// searchFiles searches the files concurrently, so that a long one does not use up the time of the others.
func (l auditLog) searchFiles(ctx context.Context, q audit.Query) (audit.Found, error) {
	found, errs := make([]audit.Found, len(l)), make([]error, len(l))
	// Nearly all of the OAuth file is routine, so a search for the rest would read it whole, and might not end in time.
	wantsOAuth := !q.SkipRoutine && slices.ContainsFunc(oauthChanges, func(name string) bool { return strings.Contains(name, q.Action) })
	var searching sync.WaitGroup
	for i, f := range l {
		if f.kinds&q.Kinds() == 0 || i == oauthFile && !wantsOAuth {
			continue
		}
		searching.Go(func() {
			found[i], errs[i] = f.Search(ctx, q)
			for j := range found[i].Gaps {
				found[i].Gaps[j].Events = cmp.Or(found[i].Gaps[j].Events, f.events)
			}
		})
	}
	searching.Wait()
	found[denialsFile].Gaps = nil // its copies promise nothing beyond accessFile
	all := audit.Merge(q.Limit, found...)
	if missing := l.excluded(q); missing != 0 {
		all.Gaps = append(all.Gaps, audit.Gap{Events: strings.Join(missing.Names(), ", "), Cause: audit.Excluded})
	}
	return all, errors.Join(errs...)
}

// Drain waits until the recorded events can be found, or ctx ends. Those in a pipe never can.
func (l auditLog) Drain(ctx context.Context) {
	for _, f := range l {
		if !f.pipe {
			f.Drain(ctx)
		}
	}
}

// Flush is like Drain, but also waits for pipes.
func (l auditLog) Flush(ctx context.Context) {
	for _, f := range l {
		f.Drain(ctx)
	}
}

// excluded returns the kinds that the query asks for and the settings leave out.
func (l auditLog) excluded(q audit.Query) audit.Kinds {
	missing := q.Kinds()
	if q.Action != audit.AuthenticationSuccess.String() { // off by default, and access_granted shows the same requests
		missing = missing.Without(1 << audit.AuthenticationSuccess)
	}
	for _, f := range l {
		missing = missing.Without(f.Kinds())
	}
	return missing
}
