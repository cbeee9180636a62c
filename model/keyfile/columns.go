package keyfile

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"jeton/internal/text/lazyregexp"
	"jeton/model/token"
)

// Column is a column of the file that has no effect on the import.
type Column struct {
	Number int    // from 1
	Name   string // in lower case; may be empty
}

// String returns a form for messages.
func (c Column) String() string {
	if c.Name == "" {
		return fmt.Sprintf("column %d (without a name)", c.Number)
	}
	return fmt.Sprintf("column %d (%.40s)", c.Number, token.Redact(c.Name))
}

// Ref returns the name of the column, or its number if a shell would need quotes for the name.
func (c Column) Ref() string {
	if plainName.MatchString(c.Name) {
		return c.Name
	}
	return strconv.Itoa(c.Number)
}

func (c Column) isIn(refs []string) bool {
	return slices.ContainsFunc(refs, func(ref string) bool {
		return ref == strconv.Itoa(c.Number) || c.Name != "" && columnName(ref) == c.Name
	})
}

// columnName returns the form in which names are compared. It reads bytes that are not UTF-8 as
// Latin-1, which is right for the accented letters of Windows-1252.
func columnName(cell string) string {
	if !utf8.ValidString(cell) {
		var latin1 []rune
		for _, b := range []byte(cell) {
			latin1 = append(latin1, rune(b))
		}
		cell = string(latin1)
	}
	return strings.ReplaceAll(strings.ToLower(strings.TrimSpace(cell)), "sha-256", "sha256")
}

var plainName = lazyregexp.New(`^[a-z][\w-]{0,39}$`)

// refusal is the error for a column that was not named as ignorable. It may say, in any words, that a key is revoked
// or limited, and ignoring that would make the key stronger than it was.
func (c Column) refusal(headerLine int) RowError {
	return RowError{headerLine, fmt.Sprintf("%s is unknown: rename it to expires or roles if it has those, "+
		"or else remove the keys that must not work and add --ignore-column %s", c, c.Ref())}
}
