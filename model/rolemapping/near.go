package rolemapping

import (
	"net/url"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"jeton/internal/text/lazyregexp"
	"jeton/internal/text/wildcard"
)

// A near match is one that the author of a rule may have meant: Contractors, /org/contractors,
// CN=contractors,OU=groups and "staff,contractors" are all near contractors. It never gives a role.
// It only keeps an exception from being read as "not so".

// separators divide lists, paths, addresses and LDAP names into words.
const separators = ",;|/\\[]\"'=@:\t\r\n‘’“”"

// otherBooleans has what directories send for a boolean.
var otherBooleans = map[string][]string{"true": {"true", "1", "yes", "y", "on"}, "false": {"false", "0", "no", "n", "off"}}

// fold removes the differences that people overlook: case, invisible characters, and encodings.
func fold(text string) string {
	if decoded, err := url.PathUnescape(text); err == nil {
		text = decoded
	}
	return strings.Map(func(r rune) rune {
		switch {
		case unicode.Is(unicode.Cf, r):
			return -1
		case unicode.Is(unicode.Pd, r):
			return '-'
		}
		return unicode.ToLower(r)
	}, norm.NFKC.String(text))
}

func words(folded string) (all []string) {
	for word := range strings.FieldsFuncSeq(folded, func(r rune) bool { return strings.ContainsRune(separators, r) }) {
		word = strings.Join(strings.Fields(word), " ")
		if number := strings.TrimLeft(word, "0"); number != "" && strings.Trim(number, "0123456789") == "" {
			word = number
		}
		if word != "" {
			all = append(all, word)
		}
	}
	return all
}

// barred joins words as |one|two|, so that a search for text finds only whole words.
func barred(words ...string) string { return "|" + strings.Join(words, "|") + "|" }

// spelled is a person's value in the forms that near matches compare.
type spelled struct {
	value
	folded, barred string
	style          style
	short          []string
	// spaced is set if the value may be a list with spaces between its items.
	spaced bool
}

func spell(v value, spaced bool) spelled {
	s := spelled{value: v, folded: fold(v.text), spaced: spaced}
	all := words(s.folded)
	s.barred = barred(all...)
	s.style, s.short = shortForms(s.folded, all)
	return s
}

// style is a way to write a name.
type style int

const (
	asList    style = iota // contractors, interns
	asDN                   // CN=contractors,OU=groups
	asAddress              // contractors@example.com
	asPath                 // /org/contractors
)

// shortForms returns the names in a value, without what qualifies them.
func shortForms(text string, words []string) (style, []string) {
	switch {
	case len(words) < 2:
		return asList, words
	case strings.Contains(text, "="):
		return asDN, words[1:2]
	case strings.ContainsAny(text, ",;|"):
		return asList, words
	case strings.Contains(text, "@"):
		return asAddress, words[:1]
	}
	return asPath, words[len(words)-1:]
}

// nearText returns the test for values that are near an exact value or, if it has stars, a wildcard.
func nearText(text string, stars bool) func(spelled) bool {
	rule := spell(value{text, true}, false)
	within, same := strings.Contains, func(pattern, s string) bool { return pattern == s }
	if stars {
		within = func(s, pattern string) bool { return wildcard.MatchOpen("*"+pattern, s) }
		same = func(pattern, s string) bool { return strings.Trim(pattern, "*?") != "" && wildcard.Match(pattern, s) }
	}
	split := func(s string) string { return strings.ReplaceAll(s, " ", "|") }
	return func(v spelled) bool {
		if within(v.barred, rule.barred) || v.spaced && within(split(v.barred), split(rule.barred)) {
			return true
		}
		// Within one style, what qualifies a name counts: /eu/admins is not near /us/admins.
		return (v.style != rule.style || v.style == asList) && slices.ContainsFunc(rule.short, func(name string) bool {
			return slices.ContainsFunc(v.short, func(s string) bool { return same(name, s) })
		})
	}
}

// nearExpression returns the test for values that have a match of a regular expression among their words.
func nearExpression(expression string, whole *regexp.Regexp) func(spelled) bool {
	const boundary = `[,;|/\\\[\]"'=@:\n]`
	expression = strings.TrimPrefix(expression, "^")
	if !strings.HasSuffix(expression, `\$`) {
		expression = strings.TrimSuffix(expression, "$")
	}
	near, err := regexp.Compile(`(?is)(?:^|` + boundary + `)\s*(?:` + expression + `)\s*(?:$|` + boundary + `)`)
	if err != nil { // as for ^*, which needs its anchor
		near = whole
	}
	return func(v spelled) bool {
		return near.MatchString(v.folded) || v.spaced && near.MatchString(strings.ReplaceAll(v.folded, " ", ","))
	}
}

var repeatCount = lazyregexp.New(`\{\d+,\d*\}`)

// matchesAnItem reports whether a pattern that matches a value also matches one of the items that the
// value may list. In "team-a-guests,db-admins", team-*-admins only matches across two groups.
func (p pattern) matchesAnItem(text string, spaced bool) bool {
	literal := strings.ReplaceAll(repeatCount.ReplaceAllString(p.text, ""), `\s`, " ")
	isDN := strings.Contains(text, "=")
	items := strings.FieldsFunc(text, func(r rune) bool {
		divides := r == ';' || !isDN && (r == ',' || r == ' ' && spaced)
		return divides && !strings.ContainsRune(literal, r)
	})
	return len(items) < 2 || slices.ContainsFunc(items, func(item string) bool { return p.matches(item) || p.matches(strings.TrimSpace(item)) })
}
