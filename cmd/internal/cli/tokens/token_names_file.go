package tokens

import (
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"iter"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"jeton/cmd/internal/cli"
	"jeton/internal/text/timevalue"
	"jeton/model/keyfile"
	"jeton/model/token"
)

// nameList has distinct names of the form ACCOUNT/NAME, and the first line of each.
type nameList struct {
	names []string
	lines map[string]int
	rows  []nameRow // also those that repeat a name
}

type nameRow struct {
	name    string
	line    int
	created time.Time // zero unless the row has the column creation
}

// byAccount yields each account with its names, in the order of the accounts.
func byAccount(names []string) iter.Seq2[string, []string] {
	grouped := map[string][]string{}
	for _, name := range names {
		grouped[path.Dir(name)] = append(grouped[path.Dir(name)], name)
	}
	return func(yield func(string, []string) bool) {
		for _, account := range slices.Sorted(maps.Keys(grouped)) {
			if !yield(account, grouped[account]) {
				return
			}
		}
	}
}

func (l *nameList) add(row nameRow) {
	if l.lines == nil {
		l.lines = map[string]int{}
	}
	if l.lines[row.name] == 0 {
		l.names, l.lines[row.name] = append(l.names, row.name), row.line
	}
	l.rows = append(l.rows, row)
}

// findLayout returns the separator, which is a space for a table, and the line of the header, or 0 without a header.
func findLayout(text string) (separator rune, headerLine int) {
	for c := range keyfile.Candidates(text) {
		switch {
		case strings.HasPrefix(strings.TrimSpace(c.Text), "#"):
		case asHeader(c.Cells) != nil:
			return c.Separator, c.Line
		case headerLine == 0 && asHeader(strings.Fields(c.Text)) != nil: // keep searching, because a title may have these words
			separator, headerLine = ' ', c.Line
		case separator == 0 && len(c.Cells) > 1 && oneWord.MatchString(c.Cells[0]): // a table has commas only in later columns
			separator = c.Separator
		}
	}
	return cmp.Or(separator, ' '), headerLine
}

var oneWord = regexp.MustCompile(`^[\w/-]* *$`)

// readNames reads the table or CSV of token list, with or without the header, or one name per line. Unless account
// is "", all tokens must belong to it. Errors quote no row, because the file may have secrets.
func readNames(text, account string) (list nameList, err error) {
	text = strings.ReplaceAll(keyfile.WithoutMarks(text), "\u00a0", " ") // web pages have no-break spaces
	separator, headerLine := findLayout(text)
	var comment rune
	if separator == ' ' {
		text, comment = strings.ReplaceAll(text, `"`, ""), '#' // in a table, quotation marks need not come in pairs
	}
	r := keyfile.NewReader(strings.NewReader(text), separator)
	r.Comment = comment
	var header []string
	lines, tableWidth := strings.Split(text, "\n"), len(TokenHeader)
	for {
		cells, err := r.Read()
		if errors.Is(err, io.EOF) {
			return list, nil
		}
		if broken, ok := errors.AsType[*csv.ParseError](err); ok {
			return list, keyfile.RowError{Line: broken.StartLine, Reason: keyfile.MisplacedQuote}
		}
		line, _ := r.FieldPos(0)
		switch columns, whole := asHeader(cells), strings.TrimSpace(strings.Join(cells, "")); {
		case columns != nil:
			header, tableWidth = columns, widthOf(lines[line-1])
			if i := slices.IndexFunc(header, func(heading string) bool { return !isOwnColumn(heading, separator) }); i >= 0 {
				return list, keyfile.RowError{Line: line, Reason: unknownColumn("the column " + cli.QuoteValue(header[i])).Error()}
			}
		case whole == "", line == 1 && (whole == "sep=" || strings.EqualFold(whole, "name")): // Excel's hint, or one column's header
		case line < headerLine && isTitle(cells):
		case line < headerLine && !namesItsAccount(cells): // a title of one word would pass as a token's name
			return list, keyfile.RowError{Line: line, Reason: fmt.Sprintf("it is above the header in row %d: remove it if it is a title, or else move it below the header", headerLine)}
		default:
			row := nameRow{line: line}
			row.name, err = nameIn(cells, header, account)
			if err == nil && separator != ' ' {
				row.created, err = readOtherCells(cells, header)
			} else if err == nil && hasNote(lines[line-1], tableWidth) {
				err = unknownColumn("column " + strconv.Itoa(tableWidth+1))
			}
			if err != nil {
				return list, keyfile.RowError{Line: line, Reason: err.Error()}
			}
			list.add(row)
		}
	}
}

// isTitle reports whether a row of CSV has only one cell, with several words that name no account and are no table's
// header. Any other row above the header may be a token in files that were sorted or joined, and skipping it would
// leave that token valid.
func isTitle(cells []string) bool {
	words := strings.Fields(cells[0])
	return len(words) > 1 && !strings.Contains(cells[0], "/") && asHeader(words) == nil && strings.TrimSpace(strings.Join(cells[1:], "")) == ""
}

func namesItsAccount(cells []string) bool {
	_, err := nameIn(cells, nil, "")
	return err == nil
}

// tableGap separates the cells of a table, which may have single spaces themselves.
var tableGap = regexp.MustCompile(`\s{2,}|\t`)

// widthOf returns the number of cells in a line of a table.
func widthOf(line string) int { return len(tableGap.Split(strings.TrimSpace(line), -1)) }

// hasNote reports whether somebody has added to a row of a table with that many columns.
func hasNote(row string, columns int) bool {
	const required = 6 // ONLY ROLES is optional; fewer cells mean that pasting has closed the gaps
	width := widthOf(row)
	return width > columns || (width >= required && noteAfterRow.MatchString(row))
}

// noteAfterRow matches a table's row whose last cell is followed by a word. Jeton's own remarks there are in brackets.
var noteAfterRow = regexp.MustCompile(`\s{2}[^\s"]+( \([^()]*\))* [^\s(]+( \S+)*\s*$`)

// csvColumns has the header of token list -o csv.
var csvColumns = sync.OnceValue(func() (columns []string) {
	for _, cell := range (TokenInfo{}).Cells() {
		columns = append(columns, cell[0])
	}
	return columns
})

// isOwnColumn reports whether token list writes the heading, or it is empty. A table's headings arrive word by word.
func isOwnColumn(heading string, separator rune) bool {
	return heading == "" || slices.Contains(csvColumns(), heading) || slices.ContainsFunc(TokenHeader, func(own string) bool {
		own = strings.ToLower(strings.TrimSuffix(own, cli.OptionalColumn))
		return heading == own || (separator == ' ' && slices.Contains(strings.Fields(own), heading))
	})
}

// unknownColumn is the error for a column in which a reviewer may have marked the tokens to keep.
func unknownColumn(column string) error {
	return fmt.Errorf("it has a column that Jeton did not write (%s): remove the rows of the tokens to keep, and then that column", column)
}

// withSeconds matches a time that a spreadsheet has not cut to its minute or its day.
var withSeconds = regexp.MustCompile(`[T ]\d\d?:\d\d:\d\d`)

// readOtherCells returns the creation time in a row of CSV, and refuses a cell outside of Jeton's columns.
func readOtherCells(cells, header []string) (created time.Time, err error) {
	if header == nil && len(cells) >= len(csvColumns()) {
		header = csvColumns()
	} else if header == nil {
		header = csvColumns()[:3] // the account, the name and the type
	}
	for i, cell := range cells {
		switch cell = strings.TrimSpace(cell); {
		case cell == "":
		case i >= len(header) || header[i] == "":
			return created, unknownColumn("column " + strconv.Itoa(i+1))
		case header[i] == "creation":
			if created, err = timevalue.ReadTime(cell, time.Now().UTC()); err != nil || !withSeconds.MatchString(cell) {
				return created, errors.New("its creation is not a time such as 2027-06-01T14:00:05Z, perhaps because a spreadsheet has reformatted it: " +
					"open a fresh list with all columns as text, or remove the column creation to revoke by name alone")
			}
		}
	}
	return created, nil
}

// asHeader returns the columns in lower case, or nil unless the cells are the header of a list of tokens.
func asHeader(cells []string) (columns []string) {
	for _, cell := range cells {
		column := strings.ToLower(strings.TrimSpace(cell))
		if strings.HasSuffix(column, "account") && !strings.Contains(column, "/") {
			column = "service_account" // if a renamed column were ignored, its tokens would get the argument's account
		}
		columns = append(columns, column)
	}
	has := func(column string) bool { return slices.Contains(columns, column) }
	isRow, ofTrusts := has("all") || has("index"), has("issuer")
	if !has("name") || isRow || ofTrusts || !has("service_account") && !has("nodes") {
		return nil
	}
	return columns
}

// nameIn returns the ACCOUNT/NAME of a row. header is nil if the file has none.
func nameIn(cells, header []string, account string) (string, error) {
	if header == nil && strings.Count(cells[0], "/") == 1 {
		header = []string{"service_account", "name", "type"}
	} else if header == nil {
		header = []string{"name", "nodes"}
	}
	cell := func(column string) string {
		if i := slices.Index(header, column); 0 <= i && i < len(cells) {
			return strings.TrimPrefix(strings.TrimSpace(cells[i]), "'") // -o csv escapes a leading hyphen
		}
		return ""
	}
	name := cell("name")
	if !strings.Contains(name, "/") {
		name = cmp.Or(cell("service_account"), account) + "/" + name
	}
	switch parts := strings.Split(name, "/"); {
	case strings.HasPrefix(cells[0], "#"): // in a column of notes, it may or may not mean a comment
		return "", errors.New("CSV has no comments: remove the row to keep the token, or the # to revoke it")
	case token.Redact(cell("name")) != cell("name"):
		return "", errors.New("it is a secret, not a name: revoke it with --value-file")
	case cmp.Or(cell("type"), "index") != "index" || cmp.Or(cell("nodes"), "all") != "all":
		return "", errors.New("it is neither one name nor the row of a replicated token: remove titles, notes and file tokens, and list the tokens without --imported")
	case parts[0] == "" && token.ValidName(cell("name")):
		return "", errors.New("the name has no account: write ACCOUNT/NAME, or run 'jeton token revoke ACCOUNT --names-file FILE'")
	case len(parts) != 3 || !token.ValidName(parts[0]) || !token.ValidName(parts[1]) || !token.ValidName(parts[2]):
		return "", errors.New("it has no name of the form ACCOUNT/NAME: give the table or CSV of 'jeton token list', or one name per line")
	case account != "" && path.Dir(name) != account:
		return "", errors.New("the token belongs to a different account: remove the row, or leave out the command's argument")
	}
	return name, nil
}
