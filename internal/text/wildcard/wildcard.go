// Package wildcard matches names against Elasticsearch's wildcard patterns.
package wildcard

import (
	"strings"
	"unicode/utf8"
)

// Match reports whether the pattern matches all of s. A * matches any number of characters,
// a ? matches one, and a \ escapes the next character.
func Match(pattern, s string) bool { return match(pattern, s, false) }

// MatchOpen reports whether the pattern matches a prefix of s, as if it ended with a star.
func MatchOpen(pattern, s string) bool { return match(pattern, s, true) }

// match only backtracks to the last star: the leftmost match of each piece between stars
// leaves the most text for the rest. So no pattern makes it slow.
func match(pattern, s string, open bool) bool {
	p, i := 0, 0
	afterStar, retry := -1, 0
	for {
		for p < len(pattern) && i < len(s) && pattern[p] == s[i] && !isSpecial(pattern[p]) {
			p, i = p+1, i+1 // the common case
		}
		if p == len(pattern) && (open || i == len(s)) {
			return true
		}
		if p < len(pattern) && pattern[p] == '*' {
			p++
			afterStar, retry = p, i
			continue
		}
		if dp, di := matchSpecial(pattern[p:], s[i:]); dp > 0 {
			p, i = p+dp, i+di
			continue
		}
		if afterStar < 0 || retry == len(s) {
			return false
		}
		_, n := utf8.DecodeRuneInString(s[retry:])
		retry += n
		p, i = afterStar, retry
	}
}

func isSpecial(c byte) bool { return c == '*' || c == '?' || c == '\\' }

// matchSpecial matches a question mark or an escaped character. It returns the matched
// lengths of the pattern and of s; 0 if they do not match.
func matchSpecial(pattern, s string) (int, int) {
	switch {
	case pattern == "" || s == "":
	case pattern[0] == '?':
		_, n := utf8.DecodeRuneInString(s)
		return 1, n
	case pattern == `\` && s[0] == '\\': // a trailing backslash matches itself
		return 1, 1
	case pattern[0] == '\\' && len(pattern) > 1 && pattern[1] == s[0]:
		return 2, 1
	}
	return 0, 0
}

// MatchStars is Match for patterns in which only * is special. It searches for each piece
// between stars once, so it takes linear time for any pattern.
func MatchStars(pattern, s string) bool {
	begin, pattern, star := strings.Cut(pattern, "*")
	s, ok := strings.CutPrefix(s, begin)
	if !star {
		return ok && s == ""
	}
	last := strings.LastIndexByte(pattern, '*') + 1
	s, fits := strings.CutSuffix(s, pattern[last:])
	for piece := range strings.SplitSeq(pattern[:last], "*") {
		i := strings.Index(s, piece)
		if i < 0 {
			return false
		}
		s = s[i+len(piece):]
	}
	return ok && fits
}
