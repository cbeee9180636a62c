package service

import (
	"net/url"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"jeton/internal/text/lazyregexp"
)

// Path is a request's path as decoded segments, without a final empty one. It ends at an encoded ? or #.
type Path []string

// ParsePath reads the path of a request target as the client sent it, and ignores the query. It
// reports false for a path that a service could read differently, which no pattern may match.
func ParsePath(target string) (Path, bool) {
	raw, _, _ := strings.Cut(target, "?")
	raw, absolute := strings.CutPrefix(raw, "/")
	if !absolute || strings.ContainsAny(raw, "# ") {
		return nil, false
	}
	if raw == "" {
		return Path{}, true
	}
	path := Path(strings.Split(strings.TrimSuffix(raw, "/"), "/"))
	certain := len(path)
	for i, segment := range path {
		if isWord(segment) {
			continue
		}
		decoded, err := url.PathUnescape(segment)
		final, plain := fullyDecoded(decoded)
		if err != nil || !plain {
			return nil, false
		}
		path[i] = decoded
		// A service that parses the decoded path again takes the rest for a query or a fragment.
		switch end := strings.IndexAny(final, "?#"); {
		case end == 0:
			certain = min(certain, i)
		case end > 0 && onlyDots(final[:end]):
			return nil, false
		case end > 0:
			certain = min(certain, i+1)
		}
	}
	return path[:certain], true
}

// isWord reports whether a segment has only letters, digits, hyphens and underscores. Most do, and no
// decoding changes them.
func isWord(segment string) bool {
	for _, c := range []byte(segment) {
		if (c < 'a' || c > 'z') && (c < 'A' || c > 'Z') && (c < '0' || c > '9') && c != '-' && c != '_' {
			return false
		}
	}
	return segment != ""
}

// maxEncodings is how many further layers of encoding a segment may have.
const maxEncodings = 3

// fullyDecoded decodes and normalizes a segment as often as that changes it. It reports whether the
// result of each step is one ordinary segment.
func fullyDecoded(segment string) (final string, plain bool) {
	for range maxEncodings + 1 {
		if onlyDots(segment) || strings.ContainsFunc(segment, isSeparator) || hasOverlongUTF8(segment) {
			break
		}
		next := norm.NFKD.String(segment) // turns a fullwidth slash into a slash
		if strings.Contains(next, "%") {
			next = escape.ReplaceAllStringFunc(next, unescape)
		}
		if next == segment {
			return segment, true
		}
		segment = next
	}
	return "", false
}

// escape includes %uXXXX, which IIS decodes.
var escape = lazyregexp.New(`%([uU][[:xdigit:]]{4}|[[:xdigit:]]{2})`)

func unescape(e string) string {
	code, _ := strconv.ParseUint(strings.TrimLeft(e, "%uU"), 16, 16) // escape has checked it
	if len(e) == len("%00") {
		return string([]byte{byte(code)})
	}
	return string(rune(code))
}

// onlyDots allows spaces among the dots, because Windows drops them.
func onlyDots(segment string) bool { return strings.Trim(segment, ". ") == "" }

func isSeparator(r rune) bool {
	return r == '/' || r == '\\' || r == ';' || r < utf8.RuneSelf && unicode.IsControl(r)
}

// hasOverlongUTF8 finds the longer forms of characters, such as C0 AF for a slash. Lenient decoders
// accept them.
func hasOverlongUTF8(text string) bool {
	for i := 1; i < len(text); i++ {
		switch text[i-1] {
		case 0xC0, 0xC1:
			return true
		case 0xE0, 0xF0, 0xF8, 0xFC:
			if text[i] == 0x80 || text[i] == 0x81 {
				return true
			}
		}
	}
	return false
}

// Covers reports whether the path is the pattern's, or below it.
func (pattern Path) Covers(path Path) bool {
	if len(path) < len(pattern) {
		return false
	}
	for i, segment := range pattern {
		if segment != "*" && segment != path[i] {
			return false
		}
	}
	return true
}
