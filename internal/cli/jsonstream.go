package cli

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
)

// JSONReader reads a response piece by piece, so that a list may have any length. Each piece
// is limited to MaxAnswer bytes.
type JSONReader struct {
	decoder *json.Decoder
	piece   *io.LimitedReader
}

// ErrNotExpected means that a response is not JSON, or has the wrong form.
var ErrNotExpected = errors.New("is not the expected JSON: is it a Jeton node?")

// read sends the request and lets take read the response as it arrives.
func (c *Client) read(ctx context.Context, r Request, take func(*JSONReader) error) error {
	err := c.Download(ctx, r, func(body io.Reader) error {
		piece := &io.LimitedReader{R: bufio.NewReaderSize(body, 64<<10), N: MaxAnswer}
		return take(&JSONReader{json.NewDecoder(piece), piece})
	})
	if errors.Is(err, ErrNotExpected) {
		return fmt.Errorf("the response of %s %w", c.Where(), err)
	}
	return err
}

// ReadList is read for a response with one long member, key, which must be there. It decodes
// the members that others has a target for.
func (c *Client) ReadList(ctx context.Context, get Request, key string, others map[string]any, take func(*JSONReader) error) error {
	return c.read(ctx, get, func(r *JSONReader) error {
		missing := ErrNotExpected
		err := r.object(func(member string) error {
			if member == key {
				missing = nil
				return take(r)
			}
			if target, ok := others[member]; ok {
				return r.value(target)
			}
			return r.value(new(json.RawMessage))
		})
		return cmp.Or(err, missing)
	})
}

// ReadByName reads a response that has accounts, roles or users by their names.
func ReadByName[T any](ctx context.Context, c *Client, path string, yield func(name string, v T) error) error {
	return c.read(ctx, Request{Method: http.MethodGet, Path: path}, func(r *JSONReader) error { return ReadMembers(r, yield) })
}

// value reads the next value into v.
func (r *JSONReader) value(v any) error {
	r.piece.N = MaxAnswer
	if r.decoder.Decode(v) != nil {
		return ErrNotExpected
	}
	return nil
}

// between calls next until the object or array that begins here ends.
func (r *JSONReader) between(open json.Delim, next func() error) error {
	if t, err := r.decoder.Token(); err != nil || t != open {
		return ErrNotExpected
	}
	for r.decoder.More() {
		if err := next(); err != nil {
			return err
		}
	}
	if _, err := r.decoder.Token(); err != nil {
		return ErrNotExpected
	}
	return nil
}

// object calls member with each key. It must read the value.
func (r *JSONReader) object(member func(key string) error) error {
	return r.between('{', func() error {
		t, err := r.decoder.Token()
		if key, ok := t.(string); ok && err == nil {
			return member(key)
		}
		return ErrNotExpected
	})
}

// ReadElements reads an array.
func ReadElements[T any](r *JSONReader, yield func(T) error) error {
	return r.between('[', func() error {
		var v T
		if err := r.value(&v); err != nil {
			return err
		}
		return yield(v)
	})
}

// ReadMembers reads an object whose keys are names. Nodes send them sorted. JSON does not
// promise an order, so each batch is sorted again.
func ReadMembers[T any](r *JSONReader, yield func(name string, v T) error) error {
	const batchBytes = 64 << 10
	batch, start := map[string]T{}, r.decoder.InputOffset()
	flush := func() error {
		start = r.decoder.InputOffset()
		defer clear(batch)
		for _, name := range slices.Sorted(maps.Keys(batch)) {
			if err := yield(name, batch[name]); err != nil {
				return err
			}
		}
		return nil
	}
	err := r.object(func(name string) error {
		var v T
		if err := r.value(&v); err != nil {
			return err
		}
		if batch[name] = v; r.decoder.InputOffset()-start < batchBytes {
			return nil
		}
		return flush()
	})
	if err != nil {
		return err
	}
	return flush()
}

// JSONWriter writes a document piece by piece, in the layout of writeJSON. A key is "" for
// the document itself and for the elements of an array.
type JSONWriter struct {
	w       *bufio.Writer
	closers []byte // of the objects and arrays that are open
	empty   bool   // the innermost of them has nothing yet
}

func NewJSONWriter(w io.Writer) *JSONWriter { return &JSONWriter{w: bufio.NewWriterSize(w, 64<<10)} }

func (j *JSONWriter) indent() string { return strings.Repeat("  ", len(j.closers)) }

// put ignores errors: a bufio.Writer returns its first one from every later call.
func (j *JSONWriter) put(s string) { _, _ = j.w.WriteString(s) }

func (j *JSONWriter) begin(key string) {
	if len(j.closers) > 0 {
		if !j.empty {
			j.put(",")
		}
		j.put("\n" + j.indent())
	}
	if j.empty = false; key != "" {
		j.put(`"` + key + `": `)
	}
}

// Open begins an object or an array; brackets is "{}" or "[]".
func (j *JSONWriter) Open(key, brackets string) {
	j.begin(key)
	j.put(brackets[:1])
	j.closers, j.empty = append(j.closers, brackets[1]), true
}

func (j *JSONWriter) Value(key string, v any) error {
	data, err := marshal(v, j.indent())
	if err != nil {
		return err
	}
	j.begin(key)
	_, err = j.w.Write(data)
	return err
}

// Close ends the innermost object or array.
func (j *JSONWriter) Close() {
	last := len(j.closers) - 1
	closer := j.closers[last]
	j.closers = j.closers[:last]
	if !j.empty {
		j.put("\n" + j.indent())
	}
	j.put(string(closer))
	j.empty = false
}

// Finish ends the document. A command that fails does not call it, so that no program takes
// a partial list for a whole one.
func (j *JSONWriter) Finish() error {
	for len(j.closers) > 0 {
		j.Close()
	}
	j.put("\n")
	return j.w.Flush()
}
