package query

import (
	"cmp"
	"context"
	"slices"
	"sort"
	"strings"
)

// Index gives a search access to values that are sorted by a unique name, so that it need not
// read all of them.
type Index[T any] struct {
	// Field is the Keyword field that has the name.
	Field string
	// IDPrefix precedes the name in the field "_id".
	IDPrefix string
	Len      int
	// Name and Value return those at a position below Len.
	Name  func(i int) string
	Value func(i int) T
	// Record converts a value to its searchable fields.
	Record func(T) Record
}

// Run has the result of the function Run for all values of the index. A query for names, ids or a
// prefix of names reads only those values. If nothing else is asked for, and the order is that of
// the names, it reads little more than the page.
func (x Index[T]) Run(ctx context.Context, s *Search) (Page[T], error) {
	c := names{x.Field, x.IDPrefix, x.Len, x.Name}.candidates(s.source)
	hit := func(k int) (Hit[T], *document) {
		v := x.Value(c.at(k))
		d := &document{x.Record(v), map[field][]string{}}
		return Hit[T]{v, s.keys(d, c.at(k))}, d
	}
	inOrder := len(s.sort) == 0 || s.sort[0].name == x.Field || s.sort[0].name == docField
	if !c.allMatch || !inOrder {
		return scan(ctx, s, c.count, hit)
	}
	sorted := func(k int) Hit[T] {
		if len(s.sort) > 0 && s.sort[0].desc {
			k = c.count - 1 - k
		}
		h, _ := hit(k)
		return h
	}
	first := s.from
	if s.after != nil {
		first = sort.Search(c.count, func(k int) bool { return s.compare(sorted(k).Sort, s.after) > 0 })
	}
	page := Page[T]{Total: c.count, Hits: []Hit[T]{}}
	for k := first; k < min(first+s.size, c.count); k++ {
		page.Hits = append(page.Hits, sorted(k))
	}
	return page, ctx.Err()
}

// candidates are the ascending positions outside of which a query matches nothing.
type candidates struct {
	count    int
	at       func(k int) int
	allMatch bool
}

// names is the part of an Index that does not depend on the type of its values.
type names struct {
	field, idPrefix string
	count           int
	at              func(i int) string
}

// candidates narrows down a query that the parser has accepted; nil matches everything.
func (n names) candidates(query any) candidates {
	best := candidates{count: n.count, at: func(k int) int { return k }}
	kind, body, _ := single(query)
	given, _ := body.(map[string]any)
	arg, aboutName := given[n.field]
	if long, ok := arg.(map[string]any); ok {
		arg = cmp.Or(long["value"], long["wildcard"], long["query"])
		aboutName = long["case_insensitive"] == nil || long["case_insensitive"] == false
	}
	text, _ := textOf(arg)
	switch {
	case query == nil, kind == "match_all":
		best.allMatch = true
	case kind == "ids":
		return n.among(listOf(given["values"]), n.idPrefix)
	case kind == "bool":
		for _, required := range slices.Concat(listOf(given["must"]), listOf(given["filter"])) {
			if c := n.candidates(required); c.count < best.count {
				best.count, best.at = c.count, c.at
			}
		}
	case !aboutName:
	case kind == "term", kind == "terms", kind == "match":
		return n.among(listOf(arg), "")
	case kind == "prefix":
		return n.beginningWith(text)
	case kind == "wildcard":
		literal := text[:strings.IndexAny(text+"*", `*?\`)]
		best = n.beginningWith(literal)
		best.allMatch = text == literal+"*"
	}
	return best
}

// position returns where a name is, or where it would be.
func (n names) position(name string) int {
	return sort.Search(n.count, func(i int) bool { return n.at(i) >= name })
}

func (n names) beginningWith(prefix string) candidates {
	first := n.position(prefix)
	count := sort.Search(n.count-first, func(k int) bool { return !strings.HasPrefix(n.at(first+k), prefix) })
	return candidates{count: count, at: func(k int) int { return first + k }, allMatch: true}
}

// among returns the positions that the values would have without their prefix.
func (n names) among(values []any, prefix string) candidates {
	var found []int
	for _, v := range values {
		text, _ := textOf(v)
		if i := n.position(strings.TrimPrefix(text, prefix)); i < n.count {
			found = append(found, i)
		}
	}
	slices.Sort(found)
	found = slices.Compact(found)
	return candidates{count: len(found), at: func(k int) int { return found[k] }}
}
