package cli

import (
	"bytes"
	"encoding/csv"
	"io"
	"strings"
	"time"

	"jeton/internal/text/lazyregexp"
)

// Cells has the name of each column of -o csv, and its value in one row.
type Cells [][2]string

// CSVRow is an element of a list that offers -o csv.
type CSVRow interface {
	// Cells returns the same columns for every value, including the zero value.
	Cells() Cells
}

// csvWriter writes a header and rows. It writes only whole rows, because a list that ends early may be piped into
// a revocation, where half of a name can be the name of a different token.
type csvWriter struct {
	out  io.Writer
	rows bytes.Buffer
	w    *csv.Writer // into rows
}

// csvBlock is the number of bytes from which the rows are written.
const csvBlock = 4 << 10

func newCSVWriter(w io.Writer, zero CSVRow) *csvWriter {
	var header []string
	for _, cell := range zero.Cells() {
		header = append(header, cell[0])
	}
	c := &csvWriter{out: w}
	c.w = csv.NewWriter(&c.rows)
	_ = c.w.WriteAll([][]string{header}) // a Buffer does not fail
	return c
}

func (c *csvWriter) add(row CSVRow) error {
	var values []string
	for _, cell := range row.Cells() {
		values = append(values, asText(cell[1]))
	}
	if err := c.w.WriteAll([][]string{values}); err != nil || c.rows.Len() < csvBlock {
		return err
	}
	return c.flush()
}

func (c *csvWriter) flush() error {
	_, err := c.rows.WriteTo(c.out)
	return err
}

// formula matches where a spreadsheet would begin to calculate. In many languages, a semicolon also
// begins a cell, and a line break a row, even inside quotes.
var formula = lazyregexp.New(`(^|[;\n])([\p{Zs}"]*[-=+@＝＋－＠])`)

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
