package query

import (
	"slices"
	"strings"
)

// NameSearch selects a page of the users, roles or service accounts. Those that somebody has
// created come before the built-in ones, and both groups are sorted by name.
type NameSearch struct {
	Text          string // that the name must contain
	Offset, Limit int
	// BuiltInApart moves all built-in ones from the pages to NamePage.BuiltIn.
	BuiltInApart bool
}

// NamePage is a part of what a NameSearch found.
type NamePage[T any] struct {
	Total   int
	Items   []T
	BuiltIn []T
}

// IndexOf sorts a short list by name, and returns its index.
func IndexOf[T any](list []T, name func(T) string) Index[T] {
	slices.SortFunc(list, func(a, b T) int { return strings.Compare(name(a), name(b)) })
	return Index[T]{Len: len(list), Name: func(i int) string { return name(list[i]) }, Value: func(i int) T { return list[i] }}
}

// PageOf searches the groups in turn. It reads only the values on the page, and the names only
// if it has a text to look for. The last group has the built-in ones.
func PageOf[T any](q NameSearch, groups ...Index[T]) (page NamePage[T]) {
	if last := len(groups) - 1; q.BuiltInApart {
		page.BuiltIn = PageOf(NameSearch{Text: q.Text, Limit: groups[last].Len}, groups[last]).Items
		groups = groups[:last]
	}
	for _, g := range groups {
		if q.Text == "" {
			for i := max(0, q.Offset-page.Total); i < g.Len && len(page.Items) < q.Limit; i++ {
				page.Items = append(page.Items, g.Value(i))
			}
			page.Total += g.Len
			continue
		}
		for i := range g.Len {
			if !strings.Contains(g.Name(i), q.Text) {
				continue
			}
			if page.Total++; page.Total > q.Offset && len(page.Items) < q.Limit {
				page.Items = append(page.Items, g.Value(i))
			}
		}
	}
	return page
}
