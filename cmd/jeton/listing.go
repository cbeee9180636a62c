package main

import (
	"bufio"
	"cmp"
	"io"
	"strings"
	"unicode/utf8"
)

// tableBlock is the number of rows that are aligned and written together.
const tableBlock = 10_000

// tableWriter writes a table of any length. A column can become wider from one block of rows
// to the next.
type tableWriter struct {
	w      *bufio.Writer
	widths []int
	rows   [][]string
	// optional is the heading of a last column that only some rows have, until it is shown or too late.
	optional string
}

// optionalColumn marks the heading of a last column that is left out unless a row has it.
const optionalColumn = "\x00"

func newTableWriter(w io.Writer, header []string) *tableWriter {
	t := &tableWriter{w: bufio.NewWriterSize(w, 64<<10), widths: make([]int, len(header))}
	if name, ok := strings.CutSuffix(header[len(header)-1], optionalColumn); ok {
		t.optional, header = name, header[:len(header)-1]
	}
	_ = t.add(header) // one row does not fill a block
	return t
}

func (t *tableWriter) add(row []string) error {
	if t.optional != "" && len(row) == len(t.widths) {
		t.rows[0], t.optional = append(t.rows[0], t.optional), ""
	}
	cells := make([]string, len(row))
	for i, cell := range row {
		cells[i] = cmp.Or(visible(cell), "-")
		t.widths[i] = max(t.widths[i], utf8.RuneCountInString(cells[i]))
	}
	if t.rows = append(t.rows, cells); len(t.rows) < tableBlock {
		return nil
	}
	return t.flush()
}

func (t *tableWriter) flush() error {
	for _, row := range t.rows {
		last := len(row) - 1
		for i, cell := range row[:last] {
			_, _ = t.w.WriteString(cell + strings.Repeat(" ", t.widths[i]-utf8.RuneCountInString(cell)+2))
		}
		_, _ = t.w.WriteString(row[last] + "\n") // Flush returns the error
	}
	t.rows, t.optional = t.rows[:0], ""
	return t.w.Flush()
}

// listing prints a list while it arrives: as a table, or as an array in a JSON object.
type listing[T any] struct {
	json  *jsonWriter // nil for a table
	table *tableWriter
	row   func(T) []string
	count int
}

// newListing begins a list. key names the array, and head has the keys and values before it.
func newListing[T any](w io.Writer, output *choice, key string, header []string, row func(T) []string, head ...[2]string) *listing[T] {
	if output.value != "json" {
		return &listing[T]{table: newTableWriter(w, header), row: row}
	}
	j := newJSONWriter(w)
	j.open("", "{}")
	for _, member := range head {
		_ = j.value(member[0], member[1]) // finish returns the error
	}
	j.open(key, "[]")
	return &listing[T]{json: j}
}

func (l *listing[T]) add(v T) error {
	if l.count++; l.json != nil {
		return l.json.value("", v)
	}
	return l.table.add(l.row(v))
}

// finish ends the list, unless err says that it is incomplete. Then it returns err.
func (l *listing[T]) finish(err error) error {
	switch {
	case err != nil:
		return err
	case l.json != nil:
		return l.json.finish()
	}
	return l.table.flush()
}
