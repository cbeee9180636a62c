package rolemapping

import (
	"net/url"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"jeton/internal/wildcard"
)

// A near match is one that the author of a rule may have meant: Contractors, /org/contractors,
// CN=contractors,OU=groups and "staff,contractors" are all near contractors. It never gives a role.
// It only keeps an exception from being read as "not so".

// separators divide lists, paths, addresses and LDAP names into words.
const separators = ",;|/\\[]\"'=@:\t\r\n‘’“”"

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
	// lone is set for the only value of a field, which may be a list with spaces between its items.
	lone bool
}

func (f *facts) spelled() []spelled {
	if f.spellings == nil {
		for _, v := range slices.Concat(f.values, f.extra) {
			folded := fold(v.text)
			f.spellings = append(f.spellings, spelled{v, folded, barred(words(folded)...), len(f.values) == 1 || len(f.extra) == 1})
		}
	}
	return f.spellings
}

// nearText returns the test for values that are near an exact value or, if it has stars, a wildcard.
func nearText(text string, stars bool) func(spelled) bool {
	all := words(fold(text))
	whole, short := barred(all...), shortForms(text, all)
	within := strings.Contains
	if stars {
		within = func(s, pattern string) bool { return wildcard.MatchOpen("*"+pattern, s) }
	}
	split := func(s string) string { return strings.ReplaceAll(s, " ", "|") }
	return func(v spelled) bool {
		return within(v.barred, whole) || v.lone && within(split(v.barred), split(whole)) || slices.Contains(short, v.barred)
	}
}

// shortForms returns what a provider may send for a longer value in a rule. Only a whole value is compared
// with them, because /eu/admins is not near /us/admins.
func shortForms(text string, words []string) (forms []string) {
	switch {
	case len(words) < 2:
		return nil
	case strings.Contains(text, "="): // CN=contractors,OU=groups
		words = words[1:2]
	case strings.ContainsAny(text, ",;|"): // contractors, interns
	case strings.Contains(text, "@"): // contractors@example.com
		words = words[:1]
	default: // /org/contractors
		words = words[len(words)-1:]
	}
	for _, word := range words {
		forms = append(forms, barred(word))
	}
	return forms
}

// nearExpression returns a regular expression that finds the matches of another one among the words of a value.
func nearExpression(expression string) string {
	const boundary = `[\s,;|/\\\[\]"'=@:]`
	expression = strings.TrimPrefix(expression, "^")
	if !strings.HasSuffix(expression, `\$`) {
		expression = strings.TrimSuffix(expression, "$")
	}
	return `(?is)(?:^|` + boundary + `)(?:` + expression + `)(?:$|` + boundary + `)`
}
