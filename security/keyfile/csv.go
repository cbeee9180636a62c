package keyfile

import (
	"crypto/sha256"
	"encoding/csv"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"time"

	"jeton/security/token"
)

// Row is a key with its line in the file, counted from 1.
type Row struct {
	Key
	Line int
}

// RowError is a mistake in a row. It quotes no cell, because a key may be in the wrong column.
type RowError struct {
	Line   int
	Reason string
}

func (e RowError) Error() string { return fmt.Sprintf("row %d: %s", e.Line, e.Reason) }

// Parse reads a CSV file, in UTF-8 with line feeds, and hashes its values. The rows may be imported
// only if there are no errors.
func Parse(text string) (rows []Row, errs []RowError) {
	h, body, err := findHeader(text)
	if err != nil {
		return nil, []RowError{{h.line, err.Error()}}
	}
	names, sums := map[[2]string]Row{}, map[string]int{}
	for r := newReader(body, h.separator); ; {
		cells, err := r.Read()
		if errors.Is(err, io.EOF) {
			return rows, errs
		}
		if broken, ok := errors.AsType[*csv.ParseError](err); ok {
			return nil, append(errs, RowError{h.line + broken.StartLine, `a quotation mark is misplaced: put the whole cell in "…", and double those in it`})
		}
		if isBlank(cells) {
			continue
		}
		line, _ := r.FieldPos(0)
		row := Row{Line: h.line + line}
		row.Key, err = h.key(cells)
		name := [2]string{row.Account, row.Name}
		switch first, repeated := names[name]; {
		case err != nil:
			errs = append(errs, RowError{row.Line, err.Error()})
		case repeated && first.Key == row.Key:
		case repeated:
			errs = append(errs, RowError{row.Line, fmt.Sprintf("row %d has the same account and name: give each key a different name", first.Line)})
		case sums[row.SHA256] != 0:
			errs = append(errs, RowError{row.Line, fmt.Sprintf("row %d has the same key: a key can belong to only one token", sums[row.SHA256])})
		default:
			names[name], sums[row.SHA256], rows = row, row.Line, append(rows, row)
		}
	}
}

func newReader(text string, separator rune) *csv.Reader {
	r := csv.NewReader(strings.NewReader(text))
	// Trimming would also swallow the tab after an empty cell.
	r.Comma, r.FieldsPerRecord, r.TrimLeadingSpace = separator, -1, separator != '\t'
	return r
}

func isBlank(cells []string) bool { return strings.TrimSpace(strings.Join(cells, "")) == "" }

// header says how to read the rows.
type header struct {
	line      int
	separator rune
	columns   []string // in lower case
}

var knownColumns = []string{"account", "name", "value", "sha256", "expires"}

// findHeader returns the header and the text below it. It skips what spreadsheets have above it,
// such as a title or Excel's line sep=;.
func findHeader(text string) (h header, body string, err error) {
	const searched = 20
	nearest, fewest := 1, []string(nil) // the line that lacks the fewest columns, if it has any
	for h.line = 1; h.line <= searched; h.line++ {
		var line string
		line, text, _ = strings.Cut(text, "\n")
		for _, h.separator = range ",;\t|" {
			h.columns, _ = newReader(strings.ToLower(line), h.separator).Read()
			for i, name := range h.columns {
				h.columns[i] = strings.ReplaceAll(strings.TrimSpace(name), "sha-256", "sha256")
			}
			switch lacks := h.lacks(); {
			case lacks == nil:
				return h, text, h.check()
			case len(lacks) < len(neededColumns) && (fewest == nil || len(lacks) < len(fewest)):
				nearest, fewest = h.line, lacks
			}
		}
	}
	if fewest != nil {
		return header{line: nearest}, "", fmt.Errorf("the header has no column %s: rename or add it", strings.Join(fewest, ", and no column "))
	}
	return header{line: 1}, "", errors.New("the header is missing: it needs the columns account, name, and value or sha256, and may have expires")
}

// neededColumns has the names of which a header needs one each.
var neededColumns = [][]string{{"account"}, {"name"}, {"value", "sha256"}}

func (h header) lacks() (columns []string) {
	for _, names := range neededColumns {
		if !slices.ContainsFunc(names, h.has) {
			columns = append(columns, strings.Join(names, " or "))
		}
	}
	return columns
}

func (h header) has(column string) bool { return slices.Contains(h.columns, column) }

// check ignores other columns, unless that could make a key stronger than it was.
func (h header) check() error {
	for i, name := range h.columns {
		switch known := slices.Contains(knownColumns, name); {
		case known && slices.Index(h.columns, name) != i:
			return fmt.Errorf("there are two columns %s: remove one", name)
		case !known && limiting.MatchString(name):
			return fmt.Errorf("column %d seems to limit the keys, but would be ignored: name it expires if it has their expiry, or else remove it and the keys that must not work", i+1)
		}
	}
	return nil
}

var (
	limiting = regexp.MustCompile(`^exp|expir|until|valid|^roles?$|^scopes?$|revoked|enabled|disabled|^active$`)
	// mangled is what a spreadsheet makes of a key that it takes for a number or a formula.
	mangled = regexp.MustCompile(`^[+-]?\d([.,]\d+)?[eE][+-]\d+$|^#[A-Z/0]+[?!]$|^\d{15}0{5,}$`)
)

func (h header) key(cells []string) (k Key, err error) {
	cell := func(column string) string {
		if i := slices.Index(h.columns, column); i >= 0 && i < len(cells) {
			return strings.TrimSpace(cells[i])
		}
		return ""
	}
	for i, text := range cells {
		if i >= len(h.columns) && strings.TrimSpace(text) != "" {
			return k, fmt.Errorf("it has more cells than the header: put a cell that contains %q in quotation marks", h.separator)
		}
	}
	k = Key{Account: cell("account"), Name: cell("name")}
	if err := k.CheckNames(); err != nil {
		return k, err
	}
	if k.SHA256, err = hashOf(cell("value"), strings.ToLower(cell("sha256"))); err != nil {
		return k, err
	}
	k.Expires, err = parseExpiry(cell("expires"))
	return k, err
}

// CheckNames checks the form of the account and the name. Its errors do not quote them.
func (k Key) CheckNames() error {
	namespace, service, _ := strings.Cut(k.Account, "/")
	sum := sha256.Sum256([]byte(k.Name))
	switch {
	case namespace == "" || service == "" || strings.Contains(service, "/"):
		return errors.New("the account must have the form NAMESPACE/SERVICE")
	case !token.ValidName(k.Name):
		return errors.New("the name must have 1 to 256 letters, digits, - and _, and must not begin with _")
	case token.Redact(k.Name) != k.Name || strings.EqualFold(k.SHA256, hex.EncodeToString(sum[:])):
		return errors.New("the name must not be a key or a token, because names are listed and logged")
	}
	return nil
}

// hashOf returns the hash of a row's key from its value, its hash, or both.
func hashOf(value, given string) (string, error) {
	if mangled.MatchString(value) || mangled.MatchString(given) {
		return "", errors.New("a spreadsheet has turned the key into a number or a formula: export it again, into a column that is formatted as text")
	}
	sum := sha256.Sum256([]byte(value))
	computed := hex.EncodeToString(sum[:])
	raw, err := hex.DecodeString(given)
	switch {
	case given != "" && (err != nil || len(raw) != sha256.Size):
		return "", errors.New("sha256 must have 64 hexadecimal digits")
	case value == "" && (given == "" || given == computed):
		return "", errors.New("the key is empty: fill in value or sha256")
	case value == "":
		return given, nil
	case len(value) < MinLength:
		return "", fmt.Errorf("the value is too short to be safe, below %d characters: remove the row, and give its caller a token with `jeton token create`", MinLength)
	case len(value) > maxLength:
		return "", fmt.Errorf("the value is longer than %d characters", maxLength)
	case strings.ContainsFunc(value, func(c rune) bool { return c <= ' ' || c > '~' }):
		return "", errors.New("the value has a space or a character outside ASCII: give only the key, without a scheme such as Bearer")
	case given != "" && given != computed:
		return "", errors.New("sha256 is not the hash of the value: remove one of them")
	}
	return computed, nil
}

// parseExpiry returns Unix milliseconds, or 0 for never. A time without a zone is in UTC. It
// refuses dates that begin with the day or the month, because 01/02/2030 could be either.
func parseExpiry(text string) (int64, error) {
	if text == "" || strings.EqualFold(text, "never") {
		return 0, nil
	}
	text = strings.NewReplacer(" UTC", "", " +", "+", " -", "-", "/", "-", " ", "T").Replace(text)
	for _, clock := range []string{"", "T15:04", "T15:04:05"} {
		for _, zone := range []string{"", "Z07:00", "Z0700", "Z07"} {
			if t, err := time.Parse("2006-1-2"+clock+zone, text); err == nil {
				return max(1, t.UnixMilli()), nil
			}
		}
	}
	return 0, errors.New("expires must be empty, a date such as 2030-12-31, or a time such as 2030-12-31T18:00:00Z: in a spreadsheet, format the column as YYYY-MM-DD")
}
