package localfile

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

const (
	byteOrderMark = "\uFEFF"
	replacement   = "\uFFFD"
	ctrlZ         = "\x1a" // Windows' copy command appends it
)

// ErrNotUTF8 completes the sentence "line 3 …".
var ErrNotUTF8 = errors.New("is not UTF-8 text, but perhaps Windows-1252 (ANSI) or Latin-1: save the file as UTF-8")

var errUTF16 = errors.New("is not valid UTF-16, perhaps because other text was appended: save the whole file as UTF-8")

var errNUL = errors.New("has NUL bytes, so it may be UTF-16 without a byte order mark, UTF-32 or binary data: save the whole file as UTF-8 text")

// EncodingError says where and why a file is not text. It never quotes the file.
type EncodingError struct {
	Line int   // from 1
	Err  error // completes the sentence "line 3 …"
}

func (e *EncodingError) Error() string { return fmt.Sprintf("line %d %v", e.Line, e.Err) }

// Unwrap returns the reason.
func (e *EncodingError) Unwrap() error { return e.Err }

// Decode returns a file that a person has saved as UTF-8 with line feeds and without a byte
// order mark. It accepts UTF-8, UTF-16 that begins with a mark, and the line ends LF, CRLF
// and CR. Other content is an *EncodingError.
func Decode(data []byte) (string, error) { return decode(data, false) }

// DecodeLeniently is Decode for a format with parts that have no effect, such as comments. It keeps
// bytes that are not UTF-8. The caller must refuse them, with ErrNotUTF8, in the parts that it uses.
func DecodeLeniently(data []byte) (string, error) { return decode(data, true) }

func decode(data []byte, lenient bool) (string, error) {
	text := withLineFeeds(toUTF8(data))
	// The decoder puts this character in the place of invalid UTF-16, which would change a password unnoticed.
	if before, _, replaced := strings.Cut(text, replacement); replaced && !bytes.Contains(data, []byte(replacement)) {
		return "", &EncodingError{1 + strings.Count(before, "\n"), errUTF16}
	}
	number := 0
	for line := range strings.Lines(text) {
		number++
		if err := checkEncoding(line); err != nil && (!lenient || !errors.Is(err, ErrNotUTF8)) {
			return "", &EncodingError{number, err}
		}
	}
	return text, nil
}

func checkEncoding(line string) error {
	switch {
	case strings.Contains(line, "\x00"):
		return errNUL
	case !utf8.ValidString(line):
		return ErrNotUTF8
	}
	return nil
}

func withLineFeeds(text string) string {
	return strings.ReplaceAll(strings.ReplaceAll(text, "\r\n", "\n"), "\r", "\n")
}

// toUTF8 decodes data as its byte order mark says, and removes the mark. It keeps bytes that are
// not valid UTF-8, because a bad byte in a comment need not spoil a whole file.
func toUTF8(data []byte) string {
	text, _, _ := transform.Bytes(unicode.BOMOverride(transform.Nop), data) // replaces invalid UTF-16, and never fails
	if bytes.HasSuffix(data, []byte(ctrlZ)) {                               // after UTF-16, that one byte is half a character
		text = bytes.TrimSuffix(text, []byte(replacement))
	}
	return strings.TrimSuffix(string(text), ctrlZ)
}
