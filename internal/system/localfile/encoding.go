package localfile

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

const byteOrderMark = "\uFEFF"

// ErrNotUTF8 completes the sentence "line 3 …".
var ErrNotUTF8 = errors.New("is not UTF-8 text, but perhaps Windows-1252 (ANSI) or Latin-1: save the file as UTF-8")

var (
	errNUL   = errors.New("has NUL bytes, as binary data has, or UTF-16 that was appended to UTF-8: save the whole file as UTF-8")
	errUTF32 = errors.New("is UTF-32 text: save the file as UTF-8")
	errUTF16 = errors.New("is not valid UTF-16, although the file begins as UTF-16: save the whole file as UTF-8")
)

// EncodingError says where and why a file is not text. It never quotes the file.
type EncodingError struct {
	Line int   // from 1
	Err  error // completes the sentence "line 3 …"
}

func (e *EncodingError) Error() string { return fmt.Sprintf("line %d %v", e.Line, e.Err) }

// Unwrap returns the reason.
func (e *EncodingError) Unwrap() error { return e.Err }

// Decode returns a file that a person has saved as UTF-8 with line feeds and without a byte
// order mark. It accepts UTF-8 and UTF-16 in both byte orders, with or without a mark, and
// the line ends LF, CRLF and CR. Other content is an *EncodingError.
func Decode(data []byte) (string, error) { return decode(data, false) }

// DecodeLeniently is Decode for a format with parts that have no effect, such as comments. It keeps
// bytes that are not UTF-8. The caller must refuse them, with ErrNotUTF8, in the parts that it uses.
func DecodeLeniently(data []byte) (string, error) { return decode(data, true) }

func decode(data []byte, lenient bool) (string, error) {
	text, _, broken := toUTF8(data)
	if broken != nil {
		return "", broken
	}
	text = withLineFeeds(text)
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

// encoding is how a file stores its characters. The zero value is plain UTF-8.
type encoding struct {
	utf16  byteOrder // nil for UTF-8
	marked bool      // the file begins with a byte order mark
}

type byteOrder interface {
	binary.ByteOrder
	binary.AppendByteOrder
}

// toUTF8 converts UTF-16 and removes a byte order mark. It returns other data unchanged, even
// if that is not valid UTF-8, because a bad byte in a comment need not spoil a whole file.
func toUTF8(data []byte) (text string, e encoding, broken *EncodingError) {
	if isUTF32(data) {
		return "", e, &EncodingError{1, errUTF32}
	}
	if e.utf16 = orderOfUTF16(data); e.utf16 == nil {
		text = string(data)
	} else if text, broken = fromUTF16(data, e.utf16); broken != nil {
		return "", e, broken
	}
	text, e.marked = strings.CutPrefix(text, byteOrderMark)
	return text, e, nil
}

func isUTF32(data []byte) bool {
	if len(data) < 4 {
		return false
	}
	for _, order := range []byteOrder{binary.LittleEndian, binary.BigEndian} {
		if first := order.Uint32(data); first == 0xFEFF || 0 < first && first < utf8.RuneSelf {
			return true
		}
	}
	return false
}

// orderOfUTF16 returns nil unless data is UTF-16. Without a byte order mark, NUL bytes reveal
// it: in its first two characters, or else in its first and last line feed. UTF-16 further down
// does not count, so that the UTF-8 lines before it stay usable.
func orderOfUTF16(data []byte) byteOrder {
	if len(data) < 2 {
		return nil
	}
	for _, order := range []byteOrder{binary.LittleEndian, binary.BigEndian} {
		unit := func(at int) uint16 { return order.Uint16(data[at:]) }
		latin := func(at int) bool { return len(data) >= at+2 && 0 < unit(at) && unit(at) <= 0xFF }
		if unit(0) == 0xFEFF || latin(0) && latin(2) {
			return order
		}
		feed := bytes.IndexByte(data, '\n')
		if len(data)%2 == 0 && feed >= 0 && unit(feed&^1) == '\n' && unit(len(data)-2) == '\n' {
			return order
		}
	}
	return nil
}

func fromUTF16(data []byte, order byteOrder) (string, *EncodingError) {
	var text strings.Builder
	text.Grow(len(data) / 2)
	for len(data) >= 2 {
		r, size := rune(order.Uint16(data)), 2
		if utf16.IsSurrogate(r) {
			if len(data) < 4 {
				break
			}
			if r, size = utf16.DecodeRune(r, rune(order.Uint16(data[2:]))), 4; r == utf8.RuneError {
				break
			}
		}
		text.WriteRune(r)
		data = data[size:]
	}
	if len(data) > 0 {
		return "", &EncodingError{strings.Count(withLineFeeds(text.String()), "\n") + 1, errUTF16}
	}
	return text.String(), nil
}

// encode reverses toUTF8.
func (e encoding) encode(text string) []byte {
	if e.marked {
		text = byteOrderMark + text
	}
	if e.utf16 == nil {
		return []byte(text)
	}
	data := make([]byte, 0, 2*len(text))
	for _, unit := range utf16.Encode([]rune(text)) {
		data = e.utf16.AppendUint16(data, unit)
	}
	return data
}
