package query

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"

	"jeton/internal/text/wildcard"
)

// clause reports whether a record matches.
type clause func(*document) bool

func everything(*document) bool { return true }

// has makes a clause of a test of single terms.
func (f field) has(test func(term string) bool) clause {
	return func(d *document) bool { return slices.ContainsFunc(f.terms(d), test) }
}

// combine needs one of the clauses, or all; no clauses find nothing.
func combine(clauses []clause, all bool) clause {
	return func(d *document) bool {
		n := matching(clauses, d)
		return n > 0 && (!all || n == len(clauses))
	}
}

func matching(clauses []clause, d *document) int {
	n := 0
	for _, c := range clauses {
		if c(d) {
			n++
		}
	}
	return n
}

// spend limits the number of tests per record.
func (p *parser) spend(clauses int) {
	if p.clauses += clauses; p.clauses > maxClauses {
		p.refuse("Query contains too many nested clauses; maxClauseCount is set to %d", maxClauses)
	}
}

// query reads {"TYPE": {…}}; depth counts from 1.
func (p *parser) query(v any, depth int) clause {
	p.spend(1)
	if depth > maxDepth {
		p.refuse("the query is nested deeper than the allowed [%d] levels", maxDepth)
	}
	name, body, ok := single(v)
	given, isObject := body.(map[string]any)
	if !ok || !isObject {
		p.malformed("query malformed, an object is expected that holds one query")
	}
	if p.err != nil {
		return nil
	}
	switch name {
	case "match_all":
		p.options(name, given)
		return everything
	case "bool":
		return p.bool(given, depth)
	case "exists":
		p.options(name, given, "field")
		text, _ := given["field"].(string)
		f := p.field(text)
		return func(d *document) bool { return len(f.values(d)) > 0 }
	case "ids":
		p.options(name, given, "values")
		return p.anyOf(name, field{name: "values", key: "_id", kind: Keyword}, listOf(given["values"]))
	case "simple_query_string":
		return p.simpleQueryString(given)
	case "term", "terms", "prefix", "wildcard", "match", "range":
		return p.onField(name, given)
	}
	p.refuse("Query type [%s] is not currently supported in this context", name)
	return nil
}

// options checks the names of a query's options. Each query may have a boost and a name,
// which change nothing here.
func (p *parser) options(query string, given map[string]any, known ...string) {
	for _, name := range slices.Sorted(maps.Keys(given)) {
		if name != "boost" && name != "_name" && !slices.Contains(known, name) {
			p.malformed("[%s] query does not support [%s]", query, name)
		}
	}
}

// bool combines clauses. Filters are musts: nothing is scored.
func (p *parser) bool(given map[string]any, depth int) clause {
	p.options("bool", given, "must", "filter", "must_not", "should", "minimum_should_match", "adjust_pure_negative")
	if given["adjust_pure_negative"] == false { // older clients always send true
		p.refuse("[bool] queries without [adjust_pure_negative] are not supported")
	}
	clauses := func(part string) (list []clause) {
		for _, v := range listOf(given[part]) {
			list = append(list, p.query(v, depth+1))
		}
		return list
	}
	must, not, should := append(clauses("must"), clauses("filter")...), clauses("must_not"), clauses("should")
	least := 0
	if len(should) > 0 && len(must) == 0 {
		least = 1
	}
	if minimum, ok := given["minimum_should_match"]; ok {
		n := p.integer("minimum_should_match", minimum)
		if n < 0 { // how many may not match
			n += len(should)
		}
		least = max(n, least)
	}
	return func(d *document) bool {
		return matching(must, d) == len(must) && matching(not, d) == 0 && matching(should, d) >= least
	}
}

// fieldOptions are those of the queries about one field.
var fieldOptions = map[string][]string{
	"term":     {"value", "case_insensitive"},
	"prefix":   {"value", "case_insensitive", "rewrite"},
	"wildcard": {"value", "wildcard", "case_insensitive", "rewrite"},
	"match":    {"query", "operator"},
	"range":    {"gt", "gte", "lt", "lte"},
}

// onField reads {FIELD: VALUE} or {FIELD: {"value": VALUE, …}}.
func (p *parser) onField(query string, v map[string]any) clause {
	name, arg, ok := single(v)
	if !ok {
		p.malformed("[%s] query malformed, one field is expected", query)
		return nil
	}
	f := p.field(name)
	given, long := arg.(map[string]any)
	if long {
		p.options(query, given, fieldOptions[query]...)
		arg = cmp.Or(given["value"], given["wildcard"], given["query"])
	}
	switch query {
	case "terms":
		list, ok := arg.([]any)
		if !ok {
			p.malformed("[terms] query requires an array of terms")
		}
		return p.anyOf(query, f, list)
	case "range":
		if !long {
			p.malformed("[range] query malformed, no start_object after field name")
		}
		return p.between(f, given)
	case "match":
		return p.words(f, p.text(query, f, arg), p.isAnd(query, given["operator"]))
	}
	fold := p.text(query, field{kind: Boolean}, cmp.Or(given["case_insensitive"], any(false)))
	return p.term(query, f, p.text(query, f, arg), fold == "true")
}

// bytesPerClause is how much of a wildcard pattern counts as one more clause: a long
// one takes its length for each character of a term.
const bytesPerClause = 8

// term: the field has a term that is equal to the text, begins with it, or matches it.
func (p *parser) term(query string, f field, text string, fold bool) clause {
	same := func(s string) string { return s }
	if fold {
		same = strings.ToLower
	}
	text = same(text)
	switch query {
	case "prefix":
		return f.has(func(term string) bool { return strings.HasPrefix(same(term), text) })
	case "wildcard":
		p.spend(len(text) / bytesPerClause)
		return f.has(func(term string) bool { return wildcard.Match(text, same(term)) })
	}
	return f.has(func(term string) bool { return same(term) == text })
}

func (p *parser) anyOf(query string, f field, list []any) clause {
	wanted := map[string]bool{}
	for _, v := range list {
		wanted[p.text(query, f, v)] = true
	}
	return f.has(func(term string) bool { return wanted[term] })
}

// between: a term of the field lies in the range. Terms are compared as text.
func (p *parser) between(f field, given map[string]any) clause {
	ends := map[string]string{}
	for name, end := range given {
		if end != nil {
			ends[name] = p.text("range", f, end)
		}
	}
	return f.has(func(term string) bool {
		for name, end := range ends {
			switch order := strings.Compare(term, end); {
			case name == "gt" && order <= 0, name == "gte" && order < 0, name == "lt" && order >= 0, name == "lte" && order > 0:
				return false
			}
		}
		return true
	})
}

// words: the field has one word of the text, or all. A keyword has to be the whole text.
func (p *parser) words(f field, text string, all bool) clause {
	var words []clause
	for _, word := range f.analyse(text) {
		words = append(words, f.has(func(term string) bool { return term == word }))
	}
	p.spend(len(words))
	return combine(words, all)
}

// isAnd reads an operator, which is "or" if it is absent.
func (p *parser) isAnd(query string, v any) bool {
	text, _ := cmp.Or(v, "or").(string)
	and := strings.EqualFold(text, "and")
	if !and && !strings.EqualFold(text, "or") {
		p.malformed("[%s] query: the operator must be [and] or [or]", query)
	}
	return and
}

// simpleQueryString: one of the fields has a word of the text, or all of them. A word
// with a * behind it is a prefix.
func (p *parser) simpleQueryString(given map[string]any) clause {
	const query = "simple_query_string"
	p.options(query, given, "query", "fields", "default_operator", "lenient", "analyze_wildcard")
	text := p.text(query, field{name: "query"}, given["query"])
	all := p.isAnd(query, given["default_operator"])
	fields := p.matchingFields(listOf(given["fields"]))
	if text == "*" && len(fields) > 0 {
		return everything
	}
	var words []clause
	for _, word := range strings.Fields(text) {
		if word[0] == '-' || strings.ContainsAny(word, `+|"()~\`) {
			p.refuse("[%s] only words and a trailing [*] are supported, found [%s]; use a [bool] query", query, word)
		}
		var inFields []clause
		for _, f := range fields {
			if p.spend(1); p.err != nil {
				return nil
			}
			prefix, isPrefix := strings.CutSuffix(word, "*")
			if isPrefix && f.kind != Boolean && f.kind != Time {
				inFields = append(inFields, p.term("prefix", f, prefix, f.kind == Text || f.kind == Email))
			} else {
				inFields = append(inFields, p.words(f, word, false))
			}
		}
		words = append(words, combine(inFields, false))
	}
	return combine(words, all)
}

// matchingFields finds fields by names and patterns, or all without any. Other names are
// ignored.
func (p *parser) matchingFields(names []any) []field {
	if len(names) == 0 {
		names = []any{"*"}
	}
	var found []field
	for _, v := range names {
		text, _ := v.(string)
		name, _, _ := strings.Cut(text, "^") // a boost
		if f, ok := p.fields.lookup(name); ok {
			found = append(found, f)
			continue
		}
		for declared, kind := range p.fields {
			if wildcard.Match(name, declared) {
				found = append(found, field{name: declared, key: declared, kind: kind})
			}
		}
	}
	return found
}

// text reads a text that is searched for in the field.
func (p *parser) text(query string, f field, v any) string {
	text, ok := textOf(v)
	switch {
	case !ok:
		p.malformed("[%s] query: the value must be a string, a number or a boolean", query)
	case len(text) > maxText:
		p.refuse("a text that is searched for in [%s] is longer than the allowed [%d] bytes", f.name, maxText)
	case f.kind == Boolean && text != "true" && text != "false":
		p.refuse("Can't parse boolean value [%s], expected [true] or [false]", text)
	case f.kind == Time:
		if _, err := strconv.ParseInt(text, 10, 64); err != nil {
			p.refuse("failed to parse date field [%s] with format [epoch_millis]", text)
		}
		return f.analyse(text)[0]
	}
	return text
}

// textOf is a string, number or boolean as it is compared.
func textOf(v any) (text string, ok bool) {
	switch v := v.(type) {
	case string:
		return v, true
	case json.Number:
		return v.String(), true
	case bool:
		return strconv.FormatBool(v), true
	}
	return "", false
}

// listOf is an array, or any other value as the only element of one.
func listOf(v any) []any {
	list, ok := v.([]any)
	if !ok && v != nil {
		list = []any{v}
	}
	return list
}

// single returns the only member of an object.
func single(v any) (name string, value any, ok bool) {
	object, _ := v.(map[string]any)
	for key, inner := range object {
		if key != "boost" && key != "_name" {
			if ok {
				return "", nil, false
			}
			name, value, ok = key, inner, true
		}
	}
	return name, value, ok
}
