// Package strictjson reads JSON and refuses duplicate keys and documents that are nested too
// deep. The caller supplies the error texts. FindMistake explains a syntax error to a person.
package strictjson

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
)

// Errors makes the errors of a Reader. within is the caller's name for the value that
// contains the error.
type Errors interface {
	Malformed(err error) error
	Duplicate(key, within string) error
	TooDeep(within string) error
}

// Reader reads a document once, from its beginning to its end. Decode reads a value
// into a Go value and does not look for duplicate keys in it.
type Reader struct {
	*json.Decoder
	Body            []byte
	errors          Errors
	depth, maxDepth int
}

// NewReader returns a Reader of a document whose objects and arrays may be nested
// maxDepth deep.
func NewReader(body []byte, maxDepth int, errors Errors) *Reader {
	return &Reader{Decoder: json.NewDecoder(bytes.NewReader(body)), Body: body, errors: errors, maxDepth: maxDepth}
}

// Next reads a token.
func (r *Reader) Next() (json.Token, error) {
	token, err := r.Token()
	if err != nil {
		return nil, r.errors.Malformed(err)
	}
	return token, nil
}

// Members reads an object whose opening brace has been read. read is called for each
// key and must read its value.
func (r *Reader) Members(within string, read func(key string) error) error {
	seen := map[string]bool{}
	return r.Elements(within, func() error {
		token, err := r.Next()
		if err != nil {
			return err
		}
		key, _ := token.(string)
		if seen[key] {
			return r.errors.Duplicate(key, within)
		}
		seen[key] = true
		return read(key)
	})
}

// Elements reads an array whose opening bracket has been read. read must read one
// element.
func (r *Reader) Elements(within string, read func() error) error {
	if r.depth++; r.depth > r.maxDepth {
		return r.errors.TooDeep(within)
	}
	for r.More() {
		if err := read(); err != nil {
			return err
		}
	}
	r.depth--
	_, err := r.Next() // the closing bracket or brace
	return err
}

// Value reads a value of any content, as encoding/json does for an any.
func (r *Reader) Value(within string) (any, error) {
	token, err := r.Next()
	switch token {
	case json.Delim('{'):
		object := map[string]any{}
		err := r.Members(within, func(key string) (err error) {
			object[key], err = r.Value(within)
			return err
		})
		return object, err
	case json.Delim('['):
		list := []any{}
		err := r.Elements(within, func() error {
			element, err := r.Value(within)
			list = append(list, element)
			return err
		})
		return list, err
	}
	return token, err
}

// AtEnd reports whether nothing but white space is left.
func (r *Reader) AtEnd() bool {
	_, err := r.Token()
	return errors.Is(err, io.EOF)
}

// Since returns what was read since start, an earlier InputOffset: the text of a value,
// if it was read in between.
func (r *Reader) Since(start int64) []byte {
	return bytes.TrimLeft(r.Body[start:r.InputOffset()], ":, \t\r\n")
}

// Place is the Place of the end of the last token, without a colon or comma after it: Go
// versions differ in whether those have been read.
func (r *Reader) Place() string {
	return Place(bytes.TrimRight(r.Body[:r.InputOffset()], ":, \t\r\n"))
}

// Place is where a text ends: [LINE:COLUMN], both counted from 1.
func Place(text []byte) string {
	return fmt.Sprintf("[%d:%d]", 1+bytes.Count(text, []byte("\n")), len(text)-bytes.LastIndexByte(text, '\n'))
}
