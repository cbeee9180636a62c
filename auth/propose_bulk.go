package auth

import (
	"errors"
	"fmt"
	"sync"

	"jeton/cluster/peer"
)

// This file makes the independent changes of one request.

// bulkWidth limits the concurrent changes of one request.
const bulkWidth = 16

// Concurrently calls do with 0 to n-1 and waits for all calls.
func Concurrently(n int, do func(i int)) {
	width := make(chan struct{}, bulkWidth)
	var all sync.WaitGroup
	for i := range n {
		width <- struct{}{}
		all.Go(func() {
			defer func() { <-width }()
			do(i)
		})
	}
	all.Wait()
}

// BulkError returns one error for several independent changes. If only some of them
// failed, it is ErrOutcomeUnknown.
func BulkError(errs []error) error {
	failed := 0
	for _, err := range errs {
		if errors.Is(err, peer.ErrOutcomeUnknown) {
			return err
		}
		if err != nil {
			failed++
		}
	}
	switch failed {
	case 0:
		return nil
	case len(errs):
		return errs[0]
	default:
		return fmt.Errorf("%w: %d of %d changes failed", peer.ErrOutcomeUnknown, failed, len(errs))
	}
}
