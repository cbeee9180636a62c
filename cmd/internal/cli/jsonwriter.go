package cli

import (
	"bufio"
	"io"
	"strings"
)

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
