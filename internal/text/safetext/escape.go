// Package safetext prepares text that somebody else wrote for a terminal, a log or a
// page. It escapes the characters that would act on the display instead of appearing in
// it, and it removes credentials.
package safetext

import (
	"encoding/binary"
	"fmt"
	"io"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

// Hidden reports whether r is a control character or is invisible: C0, DEL, C1, the line
// and paragraph separators, and formatting characters such as the bidirectional overrides.
func Hidden(r rune) bool {
	if r < utf8.RuneSelf {
		return r < ' ' || r == 0x7f
	}
	return unicode.In(r, unicode.Cc, unicode.Cf, unicode.Zl, unicode.Zp, unicode.Other_Default_Ignorable_Code_Point)
}

// JSON returns JSON text with the same meaning in which hidden characters are escapes. It
// returns text itself if there are none. A document may be passed in pieces, provided that
// no piece ends inside a character.
func JSON(text []byte) []byte { return escapeEncoded(text, Hidden, appendJSONEscape) }

// ASCIIJSON is like JSON, but escapes all characters outside of ASCII. The result survives Windows
// PowerShell 5, which decodes redirected output with the console's code page.
func ASCIIJSON(text []byte) []byte { return escapeEncoded(text, anyRune, appendJSONEscape) }

// ASCIIYAML is ASCIIJSON for YAML that has such characters only in double quotes and comments.
func ASCIIYAML(text []byte) []byte { return escapeEncoded(text, anyRune, appendYAMLEscape) }

func anyRune(rune) bool { return true }

func appendJSONEscape(out []byte, r rune) []byte {
	for _, unit := range utf16.AppendRune(nil, r) {
		out = fmt.Appendf(out, `\u%04x`, unit)
	}
	return out
}

func appendYAMLEscape(out []byte, r rune) []byte {
	if utf16.RuneLen(r) == 2 { // YAML has no surrogate pairs
		return fmt.Appendf(out, `\U%08x`, r)
	}
	return appendJSONEscape(out, r)
}

// escapeEncoded escapes invalid UTF-8, and the characters from DEL upwards that match.
func escapeEncoded(text []byte, matches func(rune) bool, appendEscape func([]byte, rune) []byte) []byte {
	var out []byte
	copied := 0
	// An encoder has escaped C0 inside strings, and outside them it is white space.
	for i := belowDEL(text); i < len(text); i += belowDEL(text[i:]) {
		r, size := utf8.DecodeRune(text[i:])
		if matches(r) || (r == utf8.RuneError && size == 1) {
			out = appendEscape(append(out, text[copied:i]...), r)
			copied = i + size
		}
		i += size
	}
	if out == nil {
		return text
	}
	return append(out, text[copied:]...)
}

// JSONWriter returns a writer that passes each write through JSON, such as the lines of a
// log.
func JSONWriter(w io.Writer) io.Writer { return jsonWriter{w} }

type jsonWriter struct{ to io.Writer }

func (w jsonWriter) Write(text []byte) (int, error) {
	if _, err := w.to.Write(JSON(text)); err != nil {
		return 0, err
	}
	return len(text), nil
}

// belowDEL counts the leading bytes that are less than 0x7f. Every response passes through
// here, so it tests eight bytes at once.
func belowDEL(text []byte) int {
	const ones, highBits = 0x0101010101010101, 0x8080808080808080
	n := 0
	for ; n+8 <= len(text); n += 8 {
		if word := binary.LittleEndian.Uint64(text[n:]); (word|(word+ones))&highBits != 0 {
			break
		}
	}
	for n < len(text) && text[n] < 0x7f {
		n++
	}
	return n
}

// Line returns s on one line, with hidden characters and invalid UTF-8 written as in Go:
// \n, \x1b, \u202e. The result is for people to read and cannot be decoded, because
// backslashes stay as they are.
func Line(s string) string { return escape(s, "") }

// Lines is like Line, but keeps line feeds and tabs.
func Lines(s string) string { return escape(s, "\n\t") }

func escape(s, keep string) string {
	var out []byte
	copied := 0
	for i, r := range s {
		invalid := r == utf8.RuneError && !strings.HasPrefix(s[i:], string(utf8.RuneError))
		if !invalid && (!Hidden(r) || strings.ContainsRune(keep, r)) {
			continue
		}
		_, size := utf8.DecodeRuneInString(s[i:])
		quoted := fmt.Sprintf("%+q", s[i:i+size])
		out = append(append(out, s[copied:i]...), quoted[1:len(quoted)-1]...)
		copied = i + size
	}
	if out == nil {
		return s
	}
	return string(append(out, s[copied:]...))
}
