package httpapi

import (
	"bufio"
	"bytes"
	"encoding/json"
	"io"
	"iter"
	"strings"
	"sync"

	"jeton/internal/text/safetext"
)

// object is a JSON object whose keys keep their order.
type object []member

type member struct {
	key   string
	value any
}

// writer is a bytes.Buffer or a bufio.Writer. Their methods need no check: an error of the latter
// stays until Flush.
type writer interface {
	io.Writer
	io.StringWriter
	io.ByteWriter
}

// part is a value that writes its own JSON, because it may be too long for the memory.
type part func(writer) error

// arrayOf is an array whose elements are converted while it is written.
func arrayOf[T, Shown any](elements iter.Seq[T], show func(T) Shown) part {
	return func(w writer) error {
		_ = w.WriteByte('[')
		separator := ""
		for e := range elements {
			// Writing fails once the client has gone, and the rest need not be encoded.
			if _, err := w.WriteString(separator); err != nil {
				return err
			}
			if err := writeValue(w, show(e)); err != nil {
				return err
			}
			separator = ","
		}
		return w.WriteByte(']')
	}
}

// write writes the members in their order.
func (o object) write(w writer) error {
	_ = w.WriteByte('{')
	for i, m := range o {
		if i > 0 {
			_ = w.WriteByte(',')
		}
		writeString(w, m.key)
		_ = w.WriteByte(':')
		if err := writeValue(w, m.value); err != nil {
			return err
		}
	}
	return w.WriteByte('}')
}

// writeValue writes objects and strings itself: encoding/json would parse an object again at each
// level around it, which was a quarter of what a 401 costs.
func writeValue(w writer, v any) error {
	switch v := v.(type) {
	case part:
		return v(w)
	case object:
		return v.write(w)
	case string:
		writeString(w, v)
		return nil
	}
	value, err := encode(v)
	_, _ = w.Write(value)
	return err
}

func writeString(w writer, s string) {
	if strings.ContainsFunc(s, func(r rune) bool { return r < ' ' || r > '~' || r == '"' || r == '\\' }) {
		_, _ = w.Write(quote(s))
		return
	}
	_ = w.WriteByte('"')
	_, _ = w.WriteString(s)
	_ = w.WriteByte('"')
}

// sendBuffers spares the garbage collector, because an access review asks for one list for each service.
var sendBuffers = sync.Pool{New: func() any { return bufio.NewWriterSize(nil, 64<<10) }}

// send writes a long object without holding it in memory.
func (o object) send(w io.Writer) error {
	b := sendBuffers.Get().(*bufio.Writer)
	b.Reset(w)
	defer func() {
		b.Reset(nil) // the pool must not keep the connection alive
		sendBuffers.Put(b)
	}()
	if err := o.write(b); err != nil {
		return err
	}
	return b.Flush()
}

// MarshalJSON implements json.Marshaler.
func (o object) MarshalJSON() ([]byte, error) {
	return encode(o)
}

// encode returns compact JSON. Like Elasticsearch, it does not escape <, > and &. It does
// escape the characters that would act on a terminal.
func encode(v any) ([]byte, error) {
	return encodeIn(new(bytes.Buffer), v)
}

// encodeIn is encode with an empty buffer, whose memory the result may share.
func encodeIn(b *bytes.Buffer, v any) ([]byte, error) {
	if o, ok := v.(object); ok {
		err := o.write(b)
		return b.Bytes(), err
	}
	e := json.NewEncoder(b)
	e.SetEscapeHTML(false)
	if err := e.Encode(v); err != nil {
		return nil, err
	}
	return safetext.JSON(bytes.TrimSuffix(b.Bytes(), []byte("\n"))), nil
}

// quote returns s as a JSON string.
func quote(s string) []byte {
	q, err := encode(s)
	if err != nil {
		panic(err) // no string fails to encode
	}
	return q
}
