// Package shell renders commands that people copy into a POSIX shell or fish.
package shell

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Command returns command followed by the operands, each quoted as one word.
// The command is the caller's own text and is not quoted. If an operand begins
// with "-", the operands follow "--", so that none is taken for a flag.
func Command(command string, operands ...string) string {
	return CommandWithFlags(command, "", operands...)
}

// CommandWithFlags is like Command, and adds flags where they take effect:
// at the end, or before "--". The caller quotes the values in flags.
func CommandWithFlags(command, flags string, operands ...string) string {
	words := make([]string, len(operands))
	for i, operand := range operands {
		words[i] = Quote(operand)
	}
	if slices.ContainsFunc(operands, func(s string) bool { return strings.HasPrefix(s, "-") }) {
		words = append([]string{command, flags, "--"}, words...)
	} else {
		words = append(append([]string{command}, words...), flags)
	}
	return strings.Join(slices.DeleteFunc(words, func(s string) bool { return s == "" }), " ")
}

// Quote returns s as one word of a shell command. A word that needs no quotes
// gets none. Characters that a terminal would not show are written as escapes,
// except newlines at the end of s, which a shell can only read literally.
func Quote(s string) string {
	switch {
	case s != "" && s[0] != '=' && !strings.ContainsFunc(s, special): // zsh expands a leading "="
		return s
	case utf8.ValidString(s) && !strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsPrint(r) }):
		return "'" + outsideQuotes.ReplaceAllStringFunc(s, escapeOutsideQuotes) + "'"
	}
	// Not every sh has $'...', but every sh has printf.
	body := strings.TrimRight(s, "\n")
	var word strings.Builder
	word.WriteString(`"$(printf '`)
	for i, b := range []byte(body) {
		if special(rune(b)) || b == '%' || b == '-' && i == 0 {
			fmt.Fprintf(&word, `\%03o`, b)
		} else {
			word.WriteByte(b)
		}
	}
	word.WriteString(`')"`)
	if newlines := s[len(body):]; newlines != "" {
		word.WriteString("'" + newlines + "'")
	}
	return word.String()
}

// outsideQuotes matches what cannot stand in single quotes. There, fish takes a backslash for an escape
// if a quote or another backslash follows.
var outsideQuotes = regexp.MustCompile(`'|\\[\\']+|\\$`)

func escapeOutsideQuotes(s string) string {
	return "'" + strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace(s) + "'"
}

// special reports whether r needs quotes.
func special(r rune) bool {
	alphanumeric := 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9'
	return !alphanumeric && !strings.ContainsRune("_@%+=:,./-", r)
}

// QuotePowerShell returns s as a string literal of PowerShell. It always adds quotes, because an
// assignment would run a bare word. PowerShell also ends a literal at a typographic quote.
func QuotePowerShell(s string) string {
	return "'" + strings.NewReplacer("'", "''", "‘", "‘‘", "’", "’’", "‚", "‚‚", "‛", "‛‛").Replace(s) + "'"
}
