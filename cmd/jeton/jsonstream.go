package main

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

// jsonReader reads a response piece by piece, so that a list may have any length. Each piece
// is limited to maxAnswer bytes.
type jsonReader struct {
	decoder *json.Decoder
	piece   *io.LimitedReader
}

// errNotExpected means that a response is not JSON, or has the wrong form.
var errNotExpected = errors.New("is not the expected JSON: is it a Jeton node?")

// read sends the request and lets take read the response as it arrives.
func (c *client) read(ctx context.Context, r request, take func(*jsonReader) error) error {
	err := c.download(ctx, r, func(body io.Reader) error {
		piece := &io.LimitedReader{R: bufio.NewReaderSize(body, 64<<10), N: maxAnswer}
		return take(&jsonReader{json.NewDecoder(piece), piece})
	})
	if errors.Is(err, errNotExpected) {
		return fmt.Errorf("the response of %s %w", c.where(), err)
	}
	return err
}

// readList is read for a response with one long member, key, which must be there. It decodes
// the members that others has a target for.
func (c *client) readList(ctx context.Context, get request, key string, others map[string]any, take func(*jsonReader) error) error {
	return c.read(ctx, get, func(r *jsonReader) error {
		missing := errNotExpected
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

// readByName reads a response that has accounts, roles or users by their names.
func readByName[T any](ctx context.Context, c *client, path string, yield func(name string, v T) error) error {
	return c.read(ctx, request{method: http.MethodGet, path: path}, func(r *jsonReader) error { return readMembers(r, yield) })
}

// value reads the next value into v.
func (r *jsonReader) value(v any) error {
	r.piece.N = maxAnswer
	if r.decoder.Decode(v) != nil {
		return errNotExpected
	}
	return nil
}

// between calls next until the object or array that begins here ends.
func (r *jsonReader) between(open json.Delim, next func() error) error {
	if t, err := r.decoder.Token(); err != nil || t != open {
		return errNotExpected
	}
	for r.decoder.More() {
		if err := next(); err != nil {
			return err
		}
	}
	if _, err := r.decoder.Token(); err != nil {
		return errNotExpected
	}
	return nil
}

// object calls member with each key. It must read the value.
func (r *jsonReader) object(member func(key string) error) error {
	return r.between('{', func() error {
		t, err := r.decoder.Token()
		if key, ok := t.(string); ok && err == nil {
			return member(key)
		}
		return errNotExpected
	})
}

// readElements reads an array.
func readElements[T any](r *jsonReader, yield func(T) error) error {
	return r.between('[', func() error {
		var v T
		if err := r.value(&v); err != nil {
			return err
		}
		return yield(v)
	})
}

// readMembers reads an object whose keys are names. Nodes send them sorted. JSON does not
// promise an order, so each batch is sorted again.
func readMembers[T any](r *jsonReader, yield func(name string, v T) error) error {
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

// jsonWriter writes a document piece by piece, in the layout of writeJSON. A key is "" for
// the document itself and for the elements of an array.
type jsonWriter struct {
	w       *bufio.Writer
	closers []byte // of the objects and arrays that are open
	empty   bool   // the innermost of them has nothing yet
}

func newJSONWriter(w io.Writer) *jsonWriter { return &jsonWriter{w: bufio.NewWriterSize(w, 64<<10)} }

func (j *jsonWriter) indent() string { return strings.Repeat("  ", len(j.closers)) }

// put ignores errors: a bufio.Writer returns its first one from every later call.
func (j *jsonWriter) put(s string) { _, _ = j.w.WriteString(s) }

func (j *jsonWriter) begin(key string) {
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

// open begins an object or an array; brackets is "{}" or "[]".
func (j *jsonWriter) open(key, brackets string) {
	j.begin(key)
	j.put(brackets[:1])
	j.closers, j.empty = append(j.closers, brackets[1]), true
}

func (j *jsonWriter) value(key string, v any) error {
	data, err := marshal(v, j.indent())
	if err != nil {
		return err
	}
	j.begin(key)
	_, err = j.w.Write(data)
	return err
}

// close ends the innermost object or array.
func (j *jsonWriter) close() {
	last := len(j.closers) - 1
	closer := j.closers[last]
	j.closers = j.closers[:last]
	if !j.empty {
		j.put("\n" + j.indent())
	}
	j.put(string(closer))
	j.empty = false
}

// finish ends the document. A command that fails does not call it, so that no program takes
// a partial list for a whole one.
func (j *jsonWriter) finish() error {
	for len(j.closers) > 0 {
		j.close()
	}
	j.put("\n")
	return j.w.Flush()
}
