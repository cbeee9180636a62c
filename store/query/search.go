package query

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"

	"jeton/internal/text/strictjson"
)

// The limits of a search.
const (
	maxBody     = 1 << 20 // bytes
	maxWindow   = 10_000  // from + size
	maxText     = 1_024   // bytes of one text that is searched for
	maxSorts    = 100
	maxDepth    = 20              // of clauses inside of clauses
	maxJSON     = 3*maxDepth + 10 // each of them takes three levels of JSON
	maxClauses  = 1_024
	defaultSize = 10
)

// Error refuses a search body.
type Error struct {
	Reason string // in the wire's words
	// Syntax: the body is not JSON or not a search. Otherwise it is well-formed, but not
	// allowed.
	Syntax bool
	// Validation: from or size is negative.
	Validation bool
}

func (e *Error) Error() string { return e.Reason }

// Search is a parsed body. It is read-only and safe for concurrent use.
type Search struct {
	query      clause
	source     any // the JSON of query, which an Index reads; nil if there is none
	from, size int
	sort       []sortField
	after      []any // nil, or one key for each of sort
}

// parser parses a body. It keeps the first error; after that the results of its methods
// are meaningless.
type parser struct {
	*strictjson.Reader
	fields  Fields
	clauses int
	err     error
}

// refuse reports something that is well-formed, but not allowed.
func (p *parser) refuse(format string, args ...any) {
	if p.err == nil {
		p.err = &Error{Reason: fmt.Sprintf(format, args...)}
	}
}

// malformed reports a syntax error at the position of the last token.
func (p *parser) malformed(format string, args ...any) {
	if p.err == nil {
		p.err = syntaxError(p.Place(), format, args...)
	}
}

func syntaxError(place, format string, args ...any) error {
	return &Error{Reason: place + " " + fmt.Sprintf(format, args...), Syntax: true}
}

// Malformed implements strictjson.Errors.
func (p *parser) Malformed(err error) error {
	end := 0
	if at, ok := errors.AsType[*json.SyntaxError](err); ok {
		end = min(int(at.Offset), len(p.Body))
	}
	return syntaxError(strictjson.Place(p.Body[:end]), "the body is not well-formed JSON")
}

// Duplicate implements strictjson.Errors.
func (p *parser) Duplicate(name, _ string) error {
	return syntaxError(p.Place(), "Duplicate field '%s'", name)
}

// TooDeep implements strictjson.Errors.
func (p *parser) TooDeep(string) error {
	return syntaxError(p.Place(), "the body is nested deeper than %d levels", maxJSON)
}

// Parse parses a body, which may query and sort by the fields. An empty body finds the
// first ten records. Errors are *Error.
func Parse(body []byte, fields Fields) (*Search, error) {
	s := &Search{query: everything, size: defaultSize}
	if len(body) == 0 {
		return s, nil
	}
	p := &parser{fields: fields}
	p.Reader = strictjson.NewReader(body, maxJSON, p)
	p.UseNumber()
	if len(body) > maxBody {
		p.refuse("the search is longer than the allowed [%d] bytes", maxBody)
		return nil, p.err
	}
	if err := json.Unmarshal(body, &json.RawMessage{}); err != nil {
		return nil, p.Malformed(err)
	}
	if opening, _ := p.Next(); opening != json.Delim('{') {
		p.malformed("the body must be an object")
		return nil, p.err
	}
	if err := p.search(s); err != nil {
		return nil, err
	}
	return s, nil
}

func (p *parser) search(s *Search) error {
	var after any // parsed last: it depends on sort
	err := p.Members("", func(name string) error {
		if !slices.Contains([]string{"query", "from", "size", "sort", "search_after"}, name) {
			_, _ = p.Next() // Elasticsearch names the place where the value begins
			p.malformed("unknown field [%s]", name)
			return p.err
		}
		v, err := p.Value("")
		if err != nil {
			return err
		}
		switch name {
		case "query":
			s.query, s.source = p.query(v, 1), v
		case "from":
			s.from = p.count(name, v)
		case "size":
			s.size = p.count(name, v)
		case "sort":
			s.sort = p.sort(v)
		case "search_after":
			after = v
		}
		return p.err
	})
	if err != nil {
		return err
	}
	if window := s.from + s.size; window > maxWindow {
		p.refuse("Result window is too large, from + size must be less than or equal to: [%d] but was [%d]. "+
			"See the scroll api for a more efficient way to request large data sets. "+
			"This limit can be set by changing the [index.max_result_window] index level setting.", maxWindow, window)
	}
	if after != nil {
		p.searchAfter(s, after)
	}
	return p.err
}

// count reads from or size.
func (p *parser) count(name string, v any) int {
	n := p.integer(name, v)
	if n < 0 && p.err == nil {
		p.err = &Error{Reason: fmt.Sprintf("[%s] parameter cannot be negative but was [%d]", name, n), Validation: true}
	}
	return n
}

// integer reads a 32-bit number, which may be in a string.
func (p *parser) integer(name string, v any) int {
	text, _ := textOf(v)
	n, err := strconv.ParseInt(text, 10, 32)
	if err != nil {
		p.malformed("failed to parse field [%s]: an integer of at most %d is expected", name, math.MaxInt32)
	}
	return int(n)
}

// Page is one page of the results of a search.
type Page[T any] struct {
	// Total is the number of results on all pages.
	Total int
	// Hits is never nil.
	Hits []Hit[T]
}

// Hit is a record that a search found.
type Hit[T any] struct {
	Value T
	// Sort has a key for each level of the search's sort: a string, an int (1 and 0 for a
	// boolean, the position for _doc), or nil for a missing value. It is nil if the
	// search has no sort. Clients can send it back as search_after.
	Sort []any
}

// Run searches all; record converts a value to its searchable fields. Equal hits stay in
// the order of the input. The only error is that of the context.
func Run[T any](ctx context.Context, s *Search, all []T, record func(T) Record) (Page[T], error) {
	return scan(ctx, s, len(all), func(i int) (Hit[T], *document) {
		d := &document{record(all[i]), map[field][]string{}}
		return Hit[T]{all[i], s.keys(d, i)}, d
	})
}

// keys returns the Hit.Sort of the document at a position of the input.
func (s *Search) keys(d *document, position int) (keys []any) {
	for _, level := range s.sort {
		keys = append(keys, level.key(d, position))
	}
	return keys
}

// scan tests n candidates, and returns the page of those that match.
func scan[T any](ctx context.Context, s *Search, n int, candidate func(int) (Hit[T], *document)) (Page[T], error) {
	hits := []Hit[T]{}
	for i := range n {
		if err := ctx.Err(); err != nil {
			return Page[T]{}, err
		}
		if hit, d := candidate(i); s.query(d) {
			hits = append(hits, hit)
		}
	}
	total := len(hits)
	slices.SortStableFunc(hits, func(a, b Hit[T]) int { return s.compare(a.Sort, b.Sort) })
	if s.after != nil {
		hits = slices.DeleteFunc(hits, func(h Hit[T]) bool { return s.compare(h.Sort, s.after) <= 0 })
	}
	hits = hits[min(s.from, len(hits)):]
	return Page[T]{Total: total, Hits: hits[:min(s.size, len(hits))]}, nil
}
