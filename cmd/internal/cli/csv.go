package cli

import (
	"encoding/csv"
	"io"
	"regexp"
	"strings"
	"time"
)

// Cells has the name of each column of -o csv, and its value in one row.
type Cells [][2]string

// CSVRow is an element of a list that offers -o csv.
type CSVRow interface {
	// Cells returns the same columns for every value, including the zero value.
	Cells() Cells
}

// csvWriter writes a header and rows.
type csvWriter struct{ w *csv.Writer }

func newCSVWriter(w io.Writer, zero CSVRow) *csvWriter {
	var header []string
	for _, cell := range zero.Cells() {
		header = append(header, cell[0])
	}
	c := &csvWriter{csv.NewWriter(w)}
	_ = c.w.Write(header) // flush returns the error
	return c
}

func (c *csvWriter) add(row CSVRow) error {
	var values []string
	for _, cell := range row.Cells() {
		values = append(values, asText(cell[1]))
	}
	return c.w.Write(values)
}

func (c *csvWriter) flush() error {
	c.w.Flush()
	return c.w.Error()
}

// formula matches where a spreadsheet would begin to calculate. In many languages, a semicolon also
// begins a cell, and a line break a row, even inside quotes.
var formula = regexp.MustCompile(`(^|[;\n])([\p{Zs}"]*[-=+@＝＋－＠])`)

// asText returns a value that neither a spreadsheet nor a terminal acts on.
func asText(value string) string {
	lines := strings.Split(value, "\n")
	for i, line := range lines {
		lines[i] = Visible(line)
	}
	return formula.ReplaceAllString(strings.Join(lines, "\n"), "${1}'${2}")
}

// CSVTime formats Unix milliseconds in UTC. 0 stands for none.
func CSVTime(millis int64) string {
	if millis == 0 {
		return ""
	}
	return time.UnixMilli(millis).UTC().Format(time.RFC3339)
}
