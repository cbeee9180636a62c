package query

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
)

// docField sorts by the order of input.
const docField = "_doc"

// sortField is one level of the order. Records without a value come last.
type sortField struct {
	field
	desc bool
}

// sort reads one level or an array of them: "FIELD", {"FIELD": "desc"} or
// {"FIELD": {"order": "desc"}}.
func (p *parser) sort(v any) []sortField {
	list := listOf(v)
	if len(list) > maxSorts {
		p.refuse("a search may be sorted by at most [%d] fields", maxSorts)
	}
	var levels []sortField
	for _, e := range list {
		name, ok := e.(string)
		var order any = "asc"
		if !ok {
			name, order, ok = single(e)
		}
		if !ok {
			p.malformed("mal-formatted sort object")
			return nil
		}
		if given, ok := order.(map[string]any); ok {
			p.options("field_sort", given, "order", "unmapped_type")
			order = cmp.Or(given["order"], "asc")
		}
		levels = append(levels, p.sortField(name, order))
	}
	return levels
}

func (p *parser) sortField(name string, order any) sortField {
	s := sortField{field: field{name: docField}}
	if name != docField {
		s.field = p.field(name)
	}
	if s.kind == Text || s.kind == Email {
		p.refuse("sorting is not supported for field [%s]", name)
	}
	text, _ := order.(string)
	s.desc = strings.EqualFold(text, "desc")
	if !s.desc && !strings.EqualFold(text, "asc") {
		p.malformed("[field_sort] failed to parse field [%s]: one of [asc desc] is expected", name)
	}
	return s
}

// key returns the sort key of a record: of several values, the one that sorts first.
func (s sortField) key(d *document, place int) any {
	if s.name == docField {
		return place
	}
	values := s.terms(d)
	switch {
	case len(values) == 0:
		return nil
	case s.kind == Boolean:
		return boolKey(values[0])
	case s.kind == Time:
		n, _ := strconv.Atoi(values[0])
		return n
	case s.desc:
		return slices.Max(values)
	}
	return slices.Min(values)
}

// boolKey is the sort key of a boolean.
func boolKey(text string) int {
	if text == "true" {
		return 1
	}
	return 0
}

func (s *Search) compare(a, b []any) int {
	for i, level := range s.sort {
		if order := level.compare(a[i], b[i]); order != 0 {
			return order
		}
	}
	return 0
}

// compare orders two keys of this level, which are of the same type or nil.
func (s sortField) compare(a, b any) int {
	switch {
	case a == b:
		return 0
	case a == nil:
		return 1
	case b == nil:
		return -1
	case s.desc:
		a, b = b, a
	}
	if text, ok := a.(string); ok {
		return strings.Compare(text, b.(string))
	}
	return cmp.Compare(a.(int), b.(int))
}

// searchAfter reads the sort keys of the last hit on the previous page.
func (p *parser) searchAfter(s *Search, v any) {
	list, ok := v.([]any)
	switch {
	case !ok:
		p.malformed("failed to parse field [search_after]: an array is expected")
	case len(list) == 0:
		p.refuse("Values must contains at least one value.")
	case s.from > 0:
		p.refuse("`from` parameter must be set to 0 when `search_after` is used.")
	case len(s.sort) == 0:
		p.refuse("Sort must contain at least one field.")
	case len(list) != len(s.sort):
		p.refuse("search_after has %d value(s) but sort has %d.", len(list), len(s.sort))
	default:
		for i, level := range s.sort {
			s.after = append(s.after, p.afterKey(level, list[i]))
		}
	}
}

func (p *parser) afterKey(level sortField, v any) any {
	text, ok := textOf(v)
	switch {
	case v == nil:
		return nil
	case !ok:
		p.malformed("Can't parse [search_after]: its values must be strings, numbers, booleans or null")
	case level.kind == Boolean && (text == "true" || text == "false"):
		return boolKey(text)
	case level.kind == Boolean, level.kind == Time, level.name == docField:
		n, err := strconv.Atoi(text)
		if err != nil {
			p.refuse("Failed to parse search_after value for field [%s].", level.name)
		}
		return n
	}
	return text
}
