// Package listing finds the records that a list or a query returns. Its callers decide which of them
// may be seen.
package listing

import (
	"context"

	"jeton/security/query"
)

// Run searches an index of stored records, and converts only those on the page.
func Run[R, T any](ctx context.Context, x query.Index[R], s *query.Search, show func(R) T) (query.Page[T], error) {
	found, err := x.Run(ctx, s)
	if err != nil {
		return query.Page[T]{}, err
	}
	page := query.Page[T]{Total: found.Total, Hits: make([]query.Hit[T], len(found.Hits))}
	for i, hit := range found.Hits {
		page.Hits[i] = query.Hit[T]{Value: show(hit.Value), Sort: hit.Sort}
	}
	return page, nil
}

// Shown converts an index of stored records for a search by name.
func Shown[R, T any](x query.Index[R], show func(R) T) query.Index[T] {
	return query.Index[T]{Len: x.Len, Name: x.Name, Value: func(i int) T { return show(x.Value(i)) }}
}
