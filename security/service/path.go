package service

import (
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"unicode"
)

// Path is a request's path as decoded segments, without a final empty one.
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
	for i, segment := range path {
		decoded, err := url.PathUnescape(segment)
		if err != nil || !plainSegment(decoded, maxEncodings) {
			return nil, false
		}
		path[i] = decoded
	}
	return path, true
}

// maxEncodings is how many further layers of percent-encoding a segment may have.
const maxEncodings = 3

var escape = regexp.MustCompile(`%([uU][[:xdigit:]]{4}|[[:xdigit:]]{2})`)

// plainSegment reports whether a segment stays one ordinary segment, however often a service decodes it.
func plainSegment(segment string, encodings int) bool {
	if strings.TrimFunc(segment, isDot) == "" || strings.ContainsFunc(segment, isSeparator) || hasOverlongUTF8(segment) {
		return false
	}
	if !strings.Contains(segment, "%") {
		return true
	}
	decoded := escape.ReplaceAllStringFunc(segment, func(e string) string {
		code, _ := strconv.ParseUint(strings.TrimLeft(e, "%uU"), 16, 16) // escape has checked it
		if len(e) == len("%00") {
			return string([]byte{byte(code)})
		}
		return string(rune(code))
	})
	return decoded == segment || encodings > 0 && plainSegment(decoded, encodings-1)
}

// isDot includes the space, which Windows drops, and what Unicode normalization turns into dots.
func isDot(r rune) bool { return strings.ContainsRune(". \u2024\u2025\uFE52\uFF0E", r) }

// isSeparator includes what Unicode normalization turns into a separator.
func isSeparator(r rune) bool {
	if r <= unicode.MaxASCII {
		return r == '/' || r == '\\' || r == ';' || unicode.IsControl(r)
	}
	return strings.ContainsRune("\uFF0F\uFF3C\uFE68\uFF1B\uFE54\u037E", r)
}

// hasOverlongUTF8 finds the longer forms of characters, such as C0 AF for a slash. Lenient decoders
// accept them.
func hasOverlongUTF8(text string) bool {
	for i := 1; i < len(text); i++ {
		switch text[i-1] {
		case 0xC0, 0xC1:
			return true
		case 0xE0, 0xF0, 0xF8, 0xFC:
			if text[i] == 0x80 {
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
