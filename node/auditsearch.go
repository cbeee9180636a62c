package node

import (
	"context"
	"errors"
	"sync"

	"jeton/security/audit"
)

// changesFile is the position of the file of changes in an auditLog.
const changesFile = 1

// Search implements security.AuditSearcher. It searches the files concurrently, so that a long one
// does not use up the time of the others.
func (l auditLog) Search(ctx context.Context, q audit.Query) (audit.Found, error) {
	if q.OnlyChanges() {
		return l[changesFile].Search(ctx, q)
	}
	found, errs := make([]audit.Found, len(l)), make([]error, len(l))
	var searching sync.WaitGroup
	for i, f := range l {
		searching.Go(func() { found[i], errs[i] = f.Search(ctx, q) })
	}
	searching.Wait()
	return audit.Merge(q.Limit, found...), errors.Join(errs...)
}
