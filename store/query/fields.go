package query

import (
	"fmt"
	"strconv"
	"strings"
	"unicode"
)

// Kind is the type of a field.
type Kind int

// The kinds of fields. The values of a Keyword, Text and Email are string or
// []string, those of a Boolean bool, of a Time int64, of an Object map[string]any.
const (
	// Keyword: each value is compared whole and as it is written.
	Keyword Kind = iota + 1
	// Text: a value is compared word by word, in lower case; no sorting.
	Text
	// Email: a Text whose whole value, in lower case, counts as a word too.
	Email
	// Boolean: true or false.
	Boolean
	// Time: Unix milliseconds.
	Time
	// Object: a JSON object, as metadata is. NAME.KEY is the value of a key,
	// NAME.KEY.KEY one inside of it, NAME any value at all. Each value is
	// a keyword; numbers and booleans are compared as text.
	Object
)

// Fields declares which fields may be queried. A search names an Object's
// values without declaring them.
type Fields map[string]Kind

// Record is what is searched, by the names of fields. A value is a string,
// bool, int64, []string, map[string]any as JSON gives it, or nil for a missing one. The
// key "_id" holds what an ids query compares, as a string.
type Record map[string]any

// field is a declared field, or a path into an Object.
type field struct {
	name string // as the search has it
	key  string // in the Record
	path string // into the object; "" for all of it
	kind Kind
}

// field finds what a name in a search stands for.
func (p *parser) field(name string) field {
	f, ok := p.fields.lookup(name)
	if !ok {
		p.refuse("Field [%s] is not allowed for querying or aggregation", name)
	}
	return f
}

func (fs Fields) lookup(name string) (field, bool) {
	if kind, ok := fs[name]; ok {
		return field{name: name, key: name, kind: kind}, true
	}
	key, path, _ := strings.Cut(name, ".")
	return field{name: name, key: key, path: path, kind: Object}, fs[key] == Object && path != ""
}

// document is a record while it is searched. It keeps the terms of the fields that
// were asked for.
type document struct {
	Record
	terms map[field][]string
}

// terms returns what a query compares.
func (f field) terms(d *document) []string {
	terms, ok := d.terms[f]
	if !ok {
		for _, v := range f.values(d) {
			terms = append(terms, f.analyse(v)...)
		}
		d.terms[f] = terms
	}
	return terms
}

// analyse makes terms of a value, or of a text that is searched for.
func (f field) analyse(text string) []string {
	switch f.kind {
	case Text:
		return words(text)
	case Email:
		return append(words(text), strings.ToLower(text))
	case Time:
		if n, err := strconv.ParseInt(text, 10, 64); err == nil {
			return []string{fmt.Sprintf("%019d", n)} // sorts like the number
		}
	}
	return []string{text}
}

// words splits a text into its words, in lower case. A dot or an apostrophe may stand
// inside of a word.
func words(text string) []string {
	var found []string
	for word := range strings.FieldsFuncSeq(strings.ToLower(text), func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsMark(r) && !unicode.IsDigit(r) && !strings.ContainsRune("_.'’", r)
	}) {
		if word = strings.Trim(word, ".'’"); word != "" {
			found = append(found, word)
		}
	}
	return found
}

// values returns the record's values of the field as text.
func (f field) values(d *document) []string {
	return valuesAt(nil, d.Record[f.key], f.path, f.path == "")
}

// valuesAt adds the values at a path. A key may contain dots itself. An object at the
// end of the path has no value, unless all asks for everything inside.
func valuesAt(found []string, v any, path string, all bool) []string {
	switch v := v.(type) {
	case nil:
	case []string:
		found = append(found, v...)
	case []any:
		for _, e := range v {
			found = valuesAt(found, e, path, all)
		}
	case map[string]any:
		for key, inner := range v {
			rest, below := strings.CutPrefix(path, key+".")
			if all || below {
				found = valuesAt(found, inner, rest, all)
			} else if path != "" && path == key {
				found = valuesAt(found, inner, "", false)
			}
		}
	default:
		if path == "" {
			found = append(found, fmt.Sprint(v))
		}
	}
	return found
}
