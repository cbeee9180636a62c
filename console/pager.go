package console

import (
	"maps"
	"net/url"
	"strconv"
	"strings"

	"jeton/security"
)

// pageSize is how many rows a page has.
const pageSize = 50

// pager selects a page of a list, and the rows with a text in them.
type pager struct {
	Path  string // of the page; the request may have gone to one of its forms
	Text  string
	Page  int // from 1
	Total int
	query url.Values
}

func pagerOf(r *request, name string) pager {
	page, _ := strconv.Atoi(r.FormValue("page"))
	return pager{Path: root + name, Text: strings.TrimSpace(r.FormValue("q")), Page: min(max(1, page), 1<<20), query: pick(r.Form, "q", "action", "show")}
}

func (p *pager) from() int { return (p.Page - 1) * pageSize }

// search selects the page in a list of names.
func (p *pager) search() security.NameSearch {
	return security.NameSearch{Text: p.Text, Offset: p.from(), Limit: pageSize}
}

// take counts a row, and reports whether it is on the page.
func (p *pager) take() bool {
	p.Total++
	return p.Total > p.from() && p.Total <= p.from()+pageSize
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
	query.Set(name, value)
	return p.Path + "?" + query.Encode()
}
