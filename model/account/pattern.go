package account

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"jeton/internal/text/wildcard"
)

func anyMatches(patterns []string, s string) bool {
	for _, p := range patterns {
		if wildcard.Match(p, s) {
			return true
		}
	}
	return false
}

// isLiteral reports whether the pattern is a plain name, which matches only itself.
func isLiteral(pattern string) bool {
	return !strings.ContainsAny(pattern, `*?\`) && !strings.HasPrefix(pattern, "/")
}

// isRegex reports whether a pattern is a /regex/.
func isRegex(pattern string) bool {
	return len(pattern) > 1 && pattern[0] == '/' && pattern[len(pattern)-1] == '/'
}

// CompilePattern returns a text with which every name begins that a wildcard or a /regex/ matches, and a
// function that matches names. A regex that is not supported matches nothing.
func CompilePattern(pattern string) (prefix string, matches func(name string) bool) {
	if !isRegex(pattern) {
		return pattern[:strings.IndexAny(pattern+"*", `*?\`)], func(name string) bool { return wildcard.Match(pattern, name) }
	}
	r, err := compileRegex(pattern)
	if err != nil {
		return "", func(string) bool { return false }
	}
	// Go finds no literal prefix behind an anchor.
	if first, err := regexp.Compile(strings.TrimPrefix(r.operands[0].String(), "^")); err == nil && !r.operands[0].not {
		prefix, _ = first.LiteralPrefix()
	}
	return prefix, r.match
}

// Work limits how many patterns one request may compare. Once the limit is reached or the
// context has ended, every further answer is no, and Err returns the reason.
type Work struct {
	ctx  context.Context
	left int
	err  error

	regexes map[string]*regex // by their own text; nil for one that is not supported
}

// maxWork takes a quarter of a second with ordinary patterns and two seconds with the
// slowest that a role can have. 10,000 answers about a role such as kibana_system use a
// third of it.
const maxWork = 8 << 20

// NewWork returns the limit for one request, which ends with ctx.
func NewWork(ctx context.Context) *Work { return &Work{ctx: ctx, left: maxWork} }

// Err returns nil if no answer was cut off.
func (w *Work) Err() error { return w.err }

// spend counts a comparison of that size and reports whether it is still allowed.
func (w *Work) spend(size int) bool {
	if w.err != nil {
		return false
	}
	before := w.left
	w.left -= 1 + size
	switch {
	case w.left < 0:
		w.err = invalid("the request compares too many patterns with those of roles; split it, or use fewer and simpler patterns")
	case before>>16 != w.left>>16: // from time to time
		w.err = w.ctx.Err()
	}
	return w.err == nil
}

// compiling a regex costs about as much as that many comparisons.
const compiling = 2000

// regex compiles a /regex/ once per request. It returns nil if the regex is not
// supported.
func (w *Work) regex(pattern string) *regex {
	r, ok := w.regexes[pattern]
	if !ok && isRegex(pattern) && w.spend(compiling) {
		r, _ = compileRegex(pattern)
		if w.regexes == nil {
			w.regexes = map[string]*regex{}
		}
		w.regexes[pattern] = r
	}
	return r
}

// checkRegex returns an error if a /regex/ is not supported.
func (w *Work) checkRegex(pattern string) error {
	if !w.spend(compiling) {
		return w.err
	}
	if _, err := compileRegex(pattern); err != nil {
		return invalid("invalid regular expression pattern [%s]: %v", clip(pattern), err)
	}
	return nil
}

// matches reports whether a pattern, a wildcard or a /regex/, matches the name. A
// regex that is not supported matches nothing.
func (w *Work) matches(pattern, name string) bool {
	if !strings.HasPrefix(pattern, "/") {
		return w.spend(len(pattern)*len(name)/256) && wildcard.Match(pattern, name)
	}
	r := w.regex(pattern)
	return r != nil && w.spend(r.size*(1+len(name)/32)) && r.match(name)
}

// contains reports whether wide certainly matches every name that narrow matches. It is
// incomplete: it compares two patterns only in simple cases.
func (w *Work) contains(wide, narrow string) bool {
	switch {
	case isLiteral(narrow):
		return w.matches(wide, narrow)
	case wide == "*":
		return true
	case wide == narrow:
		return wide[0] != '/' || w.regex(wide) != nil
	}
	// Without ? and escapes, only a * of wide can match a wildcard in narrow's text.
	plain := wide != "" && wide[0] != '/' && narrow[0] != '/' && !strings.ContainsAny(wide, `?\`) && !strings.Contains(narrow, `\`)
	return plain && w.matches(wide, narrow)
}

// anyContains reports whether one of the patterns contains narrow.
func (w *Work) anyContains(patterns []string, narrow string) bool {
	return slices.ContainsFunc(patterns, func(wide string) bool { return w.contains(wide, narrow) })
}

// containsAll reports whether each of the narrow patterns is contained in one of the wide ones.
func (w *Work) containsAll(wide, narrow []string) bool {
	return every(narrow, func(pattern string) bool { return w.anyContains(wide, pattern) })
}

func every[T any](list []T, holds func(T) bool) bool {
	return !slices.ContainsFunc(list, func(element T) bool { return !holds(element) })
}

// mayOverlap reports whether some text may match both wildcards. It is false only if one
// is a literal that the other does not match, or if their literal prefixes differ.
func mayOverlap(a, b string) bool {
	switch {
	case isLiteral(a):
		return wildcard.Match(b, a)
	case isLiteral(b):
		return wildcard.Match(a, b)
	}
	a, b = a[:strings.IndexAny(a, `*?\`)], b[:strings.IndexAny(b, `*?\`)]
	return strings.HasPrefix(a, b) || strings.HasPrefix(b, a)
}
