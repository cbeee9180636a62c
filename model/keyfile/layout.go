package keyfile

import (
	"encoding/csv"
	"io"
	"iter"
	"strings"
)

// MisplacedQuote is the reason for a row that encoding/csv refuses.
const MisplacedQuote = `a quotation mark is misplaced: put the whole cell in "…", and double those in it`

// A Candidate is a line that may be the header of a CSV file, split at one of the possible separators.
type Candidate struct {
	Line      int // from 1
	Text      string
	Separator rune
	Cells     []string // nil if the line is too long
	Below     string   // the rest of the file
}

// Candidates yields each of a file's first lines once for each separator. The header need not be the first line,
// because spreadsheets have a title or Excel's line sep=; above it.
func Candidates(text string) iter.Seq[Candidate] {
	const searched = 20
	return func(yield func(Candidate) bool) {
		for c := (Candidate{Line: 1, Below: text}); c.Line <= searched; c.Line++ {
			c.Text, c.Below, _ = strings.Cut(c.Below, "\n")
			for _, c.Separator = range ",;\t|" {
				if c.Cells = nil; len(c.Text) <= maxRow {
					c.Cells, _ = NewReader(strings.NewReader(c.Text), c.Separator).Read()
				}
				if !yield(c) {
					return
				}
			}
		}
	}
}

// NewReader returns a reader for rows of any length. Each Read overwrites the cells of the previous row.
func NewReader(from io.Reader, separator rune) *csv.Reader {
	r := csv.NewReader(from)
	r.ReuseRecord = true
	// Trimming would also swallow the tab after an empty cell.
	r.Comma, r.FieldsPerRecord, r.TrimLeadingSpace = separator, -1, separator != '\t'
	return r
}

// WithoutMarks removes the byte order marks of CSV files that were joined.
func WithoutMarks(text string) string { return strings.ReplaceAll(text, "\n\ufeff", "\n") }
