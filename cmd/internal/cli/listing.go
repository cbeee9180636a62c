package cli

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
	// optional is the heading of a last column that only some rows have, until it is shown.
	optional string
}

// OptionalColumn marks the heading of a last column that is left out of a table of one block unless a row has it.
const OptionalColumn = "\x00"

func NewTableWriter(w io.Writer, header []string) *tableWriter {
	t := &tableWriter{w: bufio.NewWriterSize(w, 64<<10), widths: make([]int, len(header))}
	if name, ok := strings.CutSuffix(header[len(header)-1], OptionalColumn); ok {
		t.optional, header = name, header[:len(header)-1]
	}
	_ = t.Add(header) // one row does not fill a block
	return t
}

func (t *tableWriter) Add(row []string) error {
	// The rows of later blocks may have the column, and token revoke refuses a cell without a heading.
	if t.optional != "" && (len(row) == len(t.widths) || len(t.rows) == tableBlock-1) {
		t.rows[0], t.optional = append(t.rows[0], t.optional), ""
	}
	cells := make([]string, len(row))
	for i, cell := range row {
		cells[i] = cmp.Or(Visible(cell), "-")
		t.widths[i] = max(t.widths[i], utf8.RuneCountInString(cells[i]))
	}
	if t.rows = append(t.rows, cells); len(t.rows) < tableBlock {
		return nil
	}
	return t.Flush()
}

func (t *tableWriter) Flush() error {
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

// Listing prints a list while it arrives: as a table, as CSV, or as an array in a JSON object.
type Listing[T any] struct {
	JSON  *JSONWriter // nil unless the output is JSON
	csv   *csvWriter
	table *tableWriter
	row   func(T) []string
	Count int
}

// NewListing begins a list. key names the array, and head has the keys and values before it. For
// CSV, T must be a CSVRow.
func NewListing[T any](w io.Writer, output *Choice, key string, header []string, row func(T) []string, head ...[2]string) *Listing[T] {
	if output.Value == "csv" {
		return &Listing[T]{csv: newCSVWriter(w, any(*new(T)).(CSVRow))}
	}
	if output.Value != "json" {
		return &Listing[T]{table: NewTableWriter(w, header), row: row}
	}
	j := NewJSONWriter(w)
	j.Open("", "{}")
	for _, member := range head {
		_ = j.Value(member[0], member[1]) // finish returns the error
	}
	j.Open(key, "[]")
	return &Listing[T]{JSON: j}
}

func (l *Listing[T]) Add(v T) error {
	if l.Count++; l.JSON != nil {
		return l.JSON.Value("", v)
	}
	if l.csv != nil {
		return l.csv.add(any(v).(CSVRow))
	}
	return l.table.Add(l.row(v))
}

// Finish ends the list, unless err says that it is incomplete. Then it returns err.
func (l *Listing[T]) Finish(err error) error {
	switch {
	case err != nil:
		return err
	case l.JSON != nil:
		return l.JSON.Finish()
	case l.csv != nil:
		return l.csv.flush()
	}
	return l.table.Flush()
}
