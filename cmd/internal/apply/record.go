package apply

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"jeton/internal/codes"
	"jeton/internal/text/safetext"
)

// object is a decoded JSON object. Its numbers are json.Number.
type object = map[string]any

// decode returns a record's body. Numbers keep their spelling.
func decode(body json.RawMessage) object {
	var o object
	d := json.NewDecoder(bytes.NewReader(body))
	d.UseNumber()
	_ = d.Decode(&o) // a body that is not an object differs from every wanted one
	return o
}

// normalize gives equal numbers, such as 1.0 and 1, one spelling. It changes the value in place.
func normalize(value any) any {
	switch v := value.(type) {
	case object:
		for key := range v {
			v[key] = normalize(v[key])
		}
	case []any:
		for i := range v {
			v[i] = normalize(v[i])
		}
	case json.Number:
		return scientific(v)
	}
	return value
}

// scientific returns a number as its significant digits and an exponent, without rounding.
func scientific(n json.Number) json.Number {
	mantissa, power, _ := strings.Cut(strings.ToLower(n.String()), "e")
	exponent, err := strconv.ParseInt(cmp.Or(power, "0"), 10, 32)
	if err != nil {
		return n
	}
	unsigned := strings.TrimPrefix(mantissa, "-")
	whole, fraction, _ := strings.Cut(unsigned, ".")
	digits := strings.TrimRight(whole+fraction, "0")
	if digits == "" {
		return "0"
	}
	sign := strings.TrimSuffix(mantissa, unsigned)
	return json.Number(fmt.Sprintf("%s%se%d", sign, strings.TrimLeft(digits, "0"), exponent+int64(len(whole)-len(digits))))
}

// compact returns a decoded value as JSON on one line.
func compact(value any) string {
	var b strings.Builder
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	_ = e.Encode(value) // it came from JSON or from a string
	return strings.TrimSuffix(b.String(), "\n")
}

// Position is a line of a file. Line is 0 for the whole file.
type Position struct {
	File string
	Line int
}

func (p Position) String() string {
	if p.Line == 0 {
		return p.File
	}
	return fmt.Sprintf("%s:%d", p.File, p.Line)
}

// Problem is an error or a warning.
type Problem struct {
	At   Position // zero if it is about something that the files do not have
	Text string
	Code codes.Code // may be empty
}

func (p Problem) String() string {
	if p.At.File == "" {
		return p.Text
	}
	return p.At.String() + ": " + p.Text
}

// Problems is the error for input that cannot be applied.
type Problems []Problem

// maxShown limits the lines of an error.
const maxShown = 100

func (ps Problems) Error() string {
	lines := make([]string, len(ps))
	for i, p := range ps {
		lines[i] = p.String()
	}
	return "nothing was changed, because of " + count(len(ps), "error") + ":" + list(lines)
}

// Is reports whether target is the code of any problem.
func (ps Problems) Is(target error) bool {
	return slices.ContainsFunc(ps, func(p Problem) bool { return target == p.Code })
}

// err returns the problems in the order of the files, or nil.
func (ps Problems) err() error {
	if len(ps) == 0 {
		return nil
	}
	slices.SortStableFunc(ps, func(a, b Problem) int {
		return cmp.Or(cmp.Compare(a.At.File, b.At.File), cmp.Compare(a.At.Line, b.At.Line))
	})
	return slices.Compact(ps)
}

// list returns up to maxShown lines, each after a line feed.
func list(lines []string) string {
	if more := len(lines) - maxShown; more > 0 {
		lines = append(lines[:maxShown:maxShown], fmt.Sprintf("and %d more", more))
	}
	var b strings.Builder
	for _, line := range lines {
		b.WriteString("\n" + safetext.Line(line))
	}
	return b.String()
}

// enumerate joins two or more words as in "a, b or c".
func enumerate(words []string, conjunction string) string {
	last := len(words) - 1
	return strings.Join(words[:last], ", ") + " " + conjunction + " " + words[last]
}

func count(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return strconv.Itoa(n) + " " + noun
}
