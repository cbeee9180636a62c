package console

import (
	"cmp"
	"maps"
	"math"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"jeton/store/query"
)

// pageSize is how many rows a page has.
const pageSize = 50

// textParameters are typed by users, so they may hold a secret. They get into a URL only if
// they have matched something.
var textParameters = []string{"q", "about", "name", "action", "called", "request"}

// listParameters select the rows of a list and their order.
var listParameters = append([]string{"account", "issuer", "show", "sort", "since", "until"}, textParameters...)

// pager selects a page of a list, its order, and the rows with a text in them.
type pager struct {
	Path  string // of the page; the request may have gone to one of its forms
	Text  string
	Page  int // from 1
	Total int

	column     string // by which the rows are sorted; "" is the list's default
	descending bool
	query      url.Values
}

func pagerOf(r *request, name string, parameters ...string) pager {
	page, _ := strconv.Atoi(r.FormValue("page"))
	p := pager{Path: root + name, Text: strings.TrimSpace(r.FormValue("q")), Page: min(max(1, page), 1<<20)}
	p.query = pick(r.Form, append(parameters, "q", "show", "sort")...)
	p.column, p.descending = strings.CutPrefix(p.query.Get("sort"), "-")
	return p
}

func (p *pager) from() int { return (p.Page - 1) * pageSize }

// search selects the page in a list of names, or the whole list if it must be sorted first.
func (p *pager) search() query.NameSearch {
	if p.column != "" {
		return query.NameSearch{Text: p.Text, Limit: math.MaxInt, BuiltInApart: true}
	}
	return query.NameSearch{Text: p.Text, Offset: p.from(), Limit: pageSize, BuiltInApart: true}
}

// orders has the comparison for each column by which a table sorts, apart from the name.
type orders[T any] map[string]func(a, b T) int

func by[T any, K cmp.Ordered](key func(T) K) func(a, b T) int {
	return func(a, b T) int { return cmp.Compare(key(a), key(b)) }
}

// pageOf sorts a whole list, which is in the order of its names, and returns the page.
func pageOf[T any](p *pager, rows []T, columns orders[T]) []T {
	if compare, ok := columns[p.column]; ok {
		slices.SortStableFunc(rows, compare)
	}
	if p.descending {
		slices.Reverse(rows)
	}
	p.Total = len(rows)
	return rows[min(p.from(), p.Total):p.Last()]
}

// firstRows returns the beginning of a list that has no pages. The page must say how to see the other rows.
func firstRows[T any](rows []T) []T { return rows[:min(len(rows), pageSize)] }

// pageOfSearch is pageOf for the rows that search has selected.
func pageOfSearch[T any](p *pager, rows []T, total int, columns orders[T]) []T {
	if p.column != "" {
		return pageOf(p, rows, columns)
	}
	p.Total = total
	return rows
}

// appendNames extends a list that has several sections, and returns the names that fall on the page.
func (p *pager) appendNames(names []string) []string {
	from := p.from() - p.Total
	p.Total += len(names)
	return names[min(max(0, from), len(names)):min(max(0, from+pageSize), len(names))]
}

// First and Last are the numbers of the page's rows.
func (p pager) First() int { return min(p.from()+1, p.Total) }

// Last is First's other end.
func (p pager) Last() int { return min(p.from()+pageSize, p.Total) }

// Link returns the link to the page that is n pages further, or "" if there is none.
func (p pager) Link(n int) string {
	if to := p.Page + n; to < 1 || (to-1)*pageSize >= p.Total {
		return ""
	}
	return p.With("page", strconv.Itoa(p.Page+n))
}

// With returns the link with another value of a parameter, at the first page.
func (p pager) With(name, value string) string {
	query := maps.Clone(p.query)
	if p.Total == 0 {
		query = without(query, textParameters...)
	}
	if query.Set(name, value); value == "" {
		query.Del(name)
	}
	return strings.TrimSuffix(p.Path+"?"+query.Encode(), "?")
}

func without(values url.Values, names ...string) url.Values {
	values = maps.Clone(values)
	for _, name := range names {
		values.Del(name)
	}
	return values
}

// Kept returns the parameters that a form must send to come back to the list, apart from those
// for which it has fields.
func (p pager) Kept(fields ...string) url.Values { return without(p.query, fields...) }

// matches returns the link to the list; "" if it is empty.
func (p pager) matches() string {
	if p.Total == 0 {
		return ""
	}
	return p.With("page", "")
}

// heading is the heading of a column that sorts.
type heading struct {
	Title, Link string
	Sorted      string // the value of aria-sort; "" if the table is sorted by another column
}

// Heading returns the heading of a column.
func (p pager) Heading(column, title string) heading {
	switch {
	case cmp.Or(p.column, "name") != column:
		return heading{title, p.With("sort", column), ""}
	case p.descending:
		return heading{title, p.With("sort", column), "descending"}
	}
	return heading{title, p.With("sort", "-"+column), "ascending"}
}

// filter is a link above a list that selects some of its rows.
type filter struct {
	Title, Link string
	Current     bool
}

func (p pager) filter(name, title string) filter {
	return filter{title, p.With("show", name), p.query.Get("show") == name}
}
