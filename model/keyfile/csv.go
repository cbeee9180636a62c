package keyfile

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/csv"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"jeton/internal/system/localfile"
	"jeton/internal/text/lazyregexp"
	"jeton/model/token"
)

// Row is a key with its line in the file, counted from 1.
type Row struct {
	Key
	Line int
	// Warning says why the key may never be accepted, if its form gives a reason.
	Warning string
}

// RowError is a mistake in a row. It quotes no cell, because a key may be in the wrong column.
type RowError struct {
	Line   int
	Reason string
}

func (e RowError) Error() string { return fmt.Sprintf("row %d: %s", e.Line, e.Reason) }

// MaxErrors is the number of errors after which the rest of a file is not checked.
const MaxErrors = 100_000

// These bound the memory for a file, which follows its cells and rows rather than its bytes.
const (
	maxRow     = 1 << 20   // bytes
	maxColumns = 16_384    // as in Excel
	maxEntries = 1_000_000 // keys, and names in different lists of roles
)

var errTooLarge = fmt.Errorf("the file has more than %d keys and names of roles: split it", maxEntries)

// CheckSize refuses a file with too many keys before it is decoded. It counts the rows that have room for a key, and
// the slash of an account. That needs no memory, whereas reading a million rows takes ten times their size.
func CheckSize(data []byte) error {
	rows, quotes, counted := 0, 0, false
	for line := range bytes.FieldsFuncSeq(data, func(r rune) bool { return r == '\r' || r == '\n' }) {
		if quotes%2 == 0 { // otherwise the line continues a cell
			counted = false
		}
		if !counted && len(line) > MinLength && bytes.ContainsRune(line, '/') {
			rows, counted = rows+1, true
		}
		quotes += bytes.Count(line, []byte(`"`))
	}
	if rows > maxEntries {
		return errTooLarge
	}
	return nil
}

// File is the content of a CSV file. The rows may be imported only if there are no errors.
type File struct {
	Rows   []Row
	Errors []RowError
}

// Read reads a CSV file with line feeds, and hashes its values. Only ignored columns may have bytes
// that are not UTF-8. An unknown column is an error, unless ignorable has its name or number, or it
// has neither a name nor content.
func Read(text string, ignorable []string) (f File) {
	h, body, err := findHeader(text, ignorable)
	if err != nil {
		return File{Errors: []RowError{{h.line, err.Error()}}}
	}
	t := table{header: h, filled: make([]bool, len(h.columns)), roleLists: map[string]*[]string{}}
	rows, errs := t.read(strings.TrimRight(WithoutMarks(body), "\n"))
	for i, name := range h.columns {
		if c := (Column{i + 1, name}); (name != "" || t.filled[i]) && !slices.Contains(knownColumns, name) && !c.isIn(ignorable) {
			f.Errors = append(f.Errors, c.refusal(h.line))
		}
	}
	f.Rows, f.Errors = rows, append(f.Errors, errs...)
	return f
}

// table reads the rows below a header.
type table struct {
	header
	filled []bool // for each column, whether a row has something in it
	// roleLists lets rows with the same cell share a list, so that equal keys compare as equal.
	roleLists map[string]*[]string
	roleNames int // in roleLists
}

func (t *table) read(body string) (rows []Row, errs []RowError) {
	names, sums := map[[2]string]int{}, map[string]int{} // an index in rows, and a line
	source := &io.LimitedReader{R: strings.NewReader(body)}
	for r := NewReader(source, t.separator); len(errs) < MaxErrors; {
		source.N = maxRow
		start := r.InputOffset()
		cells, err := r.Read()
		if source.N == 0 {
			return nil, append(errs, RowError{t.line + 1 + strings.Count(body[:start], "\n"), "it is longer than 1 MiB: remove its surplus cells, or close its quotation mark"})
		}
		if errors.Is(err, io.EOF) {
			return rows, errs
		}
		text := body[start:r.InputOffset()]
		if broken, ok := errors.AsType[*csv.ParseError](err); ok {
			return nil, append(errs, RowError{t.line + broken.StartLine, withCause(MisplacedQuote, text)})
		}
		if isBlank(cells) {
			continue
		}
		line, _ := r.FieldPos(0)
		row := Row{Line: t.line + line}
		if again, is := asHeader(cells); is && slices.Equal(again.columns, t.columns) {
			continue
		} else if is {
			return nil, append(errs, RowError{row.Line, fmt.Sprintf("it is a second header, with other columns than row %d: import each file by itself", t.line)})
		}
		for i := range min(len(cells), len(t.filled)) {
			t.filled[i] = t.filled[i] || strings.TrimSpace(cells[i]) != ""
		}
		row.Key, row.Warning, err = t.key(cells)
		if beginsLikeComment(text) {
			row.Warning = strings.TrimPrefix(row.Warning+"; "+commentWarning, "; ")
		}
		name := [2]string{row.Account, row.Name}
		switch first, repeated := names[name]; {
		case len(rows)+t.roleNames >= maxEntries:
			return nil, append(errs, RowError{row.Line, errTooLarge.Error()})
		case err != nil:
			errs = append(errs, RowError{row.Line, withCause(err.Error(), text)})
		case repeated && rows[first].Key == row.Key:
		case repeated:
			errs = append(errs, RowError{row.Line, fmt.Sprintf("row %d has the same account and name: give each key a different name", rows[first].Line)})
		case sums[row.SHA256] != 0:
			errs = append(errs, RowError{row.Line, fmt.Sprintf("row %d has the same key: a key can belong to only one token", sums[row.SHA256])})
		default:
			names[name], sums[row.SHA256] = len(rows), row.Line
			rows = append(rows, row)
		}
	}
	return nil, errs
}

// asHeader reports whether a row is a header, as in files that were joined.
func asHeader(cells []string) (h header, is bool) {
	if !slices.ContainsFunc(cells, func(cell string) bool { return strings.EqualFold(strings.TrimSpace(cell), "account") }) {
		return h, false
	}
	h.columns = slices.Clone(cells)
	_ = h.findKnown(nil) // a header with a repeated column is still a header
	return h, h.lacks() == nil
}

func isBlank(cells []string) bool { return strings.TrimSpace(strings.Join(cells, "")) == "" }

// header says how to read the rows.
type header struct {
	line      int
	separator rune
	columns   []string       // in lower case
	known     map[string]int // the index of each of knownColumns that is read
}

var knownColumns = []string{"account", "name", "value", "sha256", "expires", "roles"}

// findHeader returns the header and the text below it.
func findHeader(text string, ignorable []string) (h header, body string, err error) {
	nearest, fewest := 1, []string(nil) // the line that lacks the fewest columns, if it has any
	advice := ""
	for c := range Candidates(text) {
		h = header{line: c.Line, separator: c.Separator, columns: c.Cells}
		if len(c.Text) > maxRow {
			return h, "", errors.New("it is longer than 1 MiB: remove its surplus cells")
		}
		if len(h.columns) > maxColumns {
			return h, "", fmt.Errorf("it has more than %d columns: remove those that are not needed", maxColumns)
		}
		repeated := h.findKnown(ignorable)
		switch lacks := h.lacks(); {
		case lacks == nil:
			return h, c.Below, repeated
		case len(lacks) < len(neededColumns) && (fewest == nil || len(lacks) < len(fewest)):
			nearest, fewest, advice = h.line, lacks, ""
			if beginsLikeComment(c.Text) {
				advice = "; it begins like a comment, which CSV does not allow"
			}
		}
	}
	if fewest != nil {
		return header{line: nearest}, "", fmt.Errorf("the header has no column %s: rename or add it%s", strings.Join(fewest, ", and no column "), advice)
	}
	return header{line: 1}, "", errors.New("the header is missing: it needs the columns account, name, and value or sha256, and may have expires and roles")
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

func (h header) has(column string) bool {
	_, ok := h.known[column]
	return ok
}

// findKnown fills h.known, and returns an error if two columns have the same meaning.
func (h *header) findKnown(ignorable []string) (err error) {
	h.known = map[string]int{}
	for i := range h.columns {
		name := columnName(h.columns[i])
		h.columns[i] = name
		if !slices.Contains(knownColumns, name) || (Column{i + 1, name}).isIn(ignorable) {
			continue
		}
		if h.has(name) {
			err = fmt.Errorf("there are two columns %s: remove one", name)
		}
		h.known[name] = i
	}
	return err
}

// mangled is what a spreadsheet makes of a key that it takes for a number or a formula.
var mangled = lazyregexp.New(`^[+-]?\d([.,]\d+)?[eE][+-]\d+$|^#[A-Z/0]+[?!]$|^\d{15}0{5,}$`)

func (t *table) key(cells []string) (k Key, warning string, err error) {
	cell := func(column string) string {
		if i, ok := t.known[column]; ok && i < len(cells) {
			return strings.TrimSpace(cells[i])
		}
		return ""
	}
	optional := func(column string) string {
		if text := cell(column); !strings.EqualFold(text, "null") && text != `\N` { // as databases export a missing value
			return text
		}
		return ""
	}
	for _, column := range knownColumns {
		if !utf8.ValidString(cell(column)) {
			return k, warning, fmt.Errorf("its cell in the column %s %w", column, localfile.ErrNotUTF8)
		}
	}
	for i, text := range cells {
		if i >= len(t.columns) && strings.TrimSpace(text) != "" {
			return k, warning, fmt.Errorf("it has more cells than the header: put a cell that contains %q in quotation marks", t.separator)
		}
	}
	k = Key{Account: cell("account"), Name: cell("name")}
	if err := k.CheckNames(); err != nil {
		return k, warning, err
	}
	if k.SHA256, err = hashOf(optional("value"), optional("sha256")); err != nil {
		return k, warning, err
	}
	if warning, err = checkForm(k.Account, optional("value")); err != nil {
		return k, warning, err
	}
	k.Roles = t.roles(optional("roles"))
	k.Expires, err = parseExpiry(optional("expires"))
	return k, warning, err
}

// roles returns nil for an empty cell. It also reads the arrays of JSON and PostgreSQL.
func (t *table) roles(cell string) *[]string {
	if cell == "" || t.roleLists[cell] != nil {
		return t.roleLists[cell]
	}
	list := []string{}
	for name := range strings.FieldsFuncSeq(strings.Trim(cell, "[]{}"), func(r rune) bool { return strings.ContainsRune(",;|\n", r) }) {
		if name = strings.Trim(name, ` "'`); name != "" {
			list = append(list, name)
		}
	}
	t.roleLists[cell] = &list
	t.roleNames += len(list)
	return &list
}

// CheckNames checks the form of the account and the name. Its errors do not quote them.
func (k Key) CheckNames() error {
	namespace, service, _ := strings.Cut(k.Account, "/")
	switch {
	case namespace == "" || service == "" || strings.Contains(service, "/") || beginsLikeComment(namespace):
		return errors.New("the account must have the form NAMESPACE/SERVICE")
	case !token.ValidName(k.Name):
		return errors.New("the name must have 1 to 256 ASCII letters, digits, - and _, and must not begin with _")
	case k.IsValue(k.Name):
		return errors.New("the name must not be a key or a token, because names are listed and logged")
	}
	return nil
}

// IsValue reports whether the text is the key itself or a token, as happens when columns slip.
func (k Key) IsValue(text string) bool {
	sum := sha256.Sum256([]byte(text))
	return token.Redact(text) != text || strings.EqualFold(k.SHA256, hex.EncodeToString(sum[:]))
}

// hashOf returns the hash of a row's key from its value, its hash, or both.
func hashOf(value, given string) (string, error) {
	if mangled.MatchString(value) || mangled.MatchString(given) {
		return "", errors.New("a spreadsheet has turned the key into a number or a formula: export it again, into a column that is formatted as text")
	}
	if escaped.MatchString(value) || escaped.MatchString(given) {
		return "", errors.New(`a spreadsheet or an export has put ' or ="…" or quotation marks around the key: remove them, or give its sha256 if they are part of it`)
	}
	if value != "" {
		if err := checkIsKey(value); err != nil {
			return "", err
		}
	}
	sum := sha256.Sum256([]byte(value))
	givenSum, ok := parseSum(given)
	switch {
	case given != "" && !ok:
		return "", errors.New("sha256 must have 64 hexadecimal digits, or 32 bytes in base64")
	case value == "" && (given == "" || givenSum == sum):
		return "", errors.New("the key is empty: fill in value or sha256")
	case value == "":
		return hex.EncodeToString(givenSum[:]), CheckSum(givenSum)
	case len(value) < MinLength:
		return "", fmt.Errorf("the value is too short to be safe, below %d characters: remove the row, and give its caller a token with `jeton token create`", MinLength)
	case len(value) > maxLength:
		return "", fmt.Errorf("the value is longer than %d characters", maxLength)
	case strings.ContainsFunc(value, func(c rune) bool { return c <= ' ' || c > '~' }):
		return "", errors.New("the value has a space or a character outside ASCII: give only the key, without a scheme such as Bearer")
	case given != "" && givenSum != sum:
		return "", errors.New("sha256 is not the hash of the value: remove one of them")
	}
	return hex.EncodeToString(sum[:]), nil
}

// parseSum reads a SHA-256 as databases export it.
func parseSum(text string) (sum [sha256.Size]byte, ok bool) {
	digits := strings.ToLower(text)
	for _, prefix := range []string{`\\x`, `\x`, "0x", "sha256:"} {
		digits = strings.TrimPrefix(digits, prefix)
	}
	raw, err := hex.DecodeString(digits)
	if strings.Trim(digits, "0123456789abcdef") != "" { // otherwise a truncated hash could pass as base64
		raw, err = base64.RawStdEncoding.Strict().DecodeString(fromURLAlphabet.Replace(strings.TrimSuffix(text, "=")))
	}
	if err != nil || len(raw) != len(sum) {
		return sum, false
	}
	return [sha256.Size]byte(raw), true
}

var (
	fromURLAlphabet = strings.NewReplacer("-", "+", "_", "/")
	toRFC3339       = strings.NewReplacer(" UTC", "", " +", "+", " -", "-", "/", "-", " ", "T")
	neverExpires    = []string{"", "never", "infinity", "0", "-1"}
)

// parseExpiry returns Unix milliseconds, or 0 for never. A time without a zone is in UTC. It
// refuses dates that begin with the day or the month, because 01/02/2030 could be either.
func parseExpiry(text string) (int64, error) {
	if slices.Contains(neverExpires, strings.ToLower(text)) {
		return 0, nil
	}
	// Other lengths are not Unix time of this age, but for example 20301231 or a spreadsheet's day.
	switch number, err := strconv.ParseInt(text, 10, 64); {
	case err == nil && 1e9 <= number && number < 1e10:
		return number * 1000, nil
	case err == nil && 1e12 <= number && number < 1e13:
		return number, nil
	}
	text = toRFC3339.Replace(text)
	for _, clock := range []string{"", "T15:04", "T15:04:05"} {
		for _, zone := range []string{"", "Z07:00", "Z0700", "Z07"} {
			if t, err := time.Parse("2006-1-2"+clock+zone, text); err == nil {
				return max(1, t.UnixMilli()), nil
			}
		}
	}
	return 0, errors.New("expires must be empty, a date such as 2030-12-31, a time such as 2030-12-31T18:00:00Z, or Unix time: in a spreadsheet, format the column as YYYY-MM-DD")
}
