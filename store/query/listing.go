package query

import (
	"context"
)

// This file, with listing_*.go, finds the records that a list or a query returns. Its callers decide which of them
// may be seen.

// RunListing searches an index of stored records, and converts only those on the page.
func RunListing[R, T any](ctx context.Context, x Index[R], s *Search, show func(R) T) (Page[T], error) {
	found, err := x.Run(ctx, s)
	if err != nil {
		return Page[T]{}, err
	}
	page := Page[T]{Total: found.Total, Hits: make([]Hit[T], len(found.Hits))}
	for i, hit := range found.Hits {
		page.Hits[i] = Hit[T]{Value: show(hit.Value), Sort: hit.Sort}
	}
	return page, nil
}

// Shown converts an index of stored records for a search by name.
func Shown[R, T any](x Index[R], show func(R) T) Index[T] {
	return Index[T]{Len: x.Len, Name: x.Name, Value: func(i int) T { return show(x.Value(i)) }}
}
