package console

import (
	"strings"

	"jeton/internal/text/lazyregexp"
)

// A list of names is written as in CSV: commas separate the names, a name with a comma stands in
// double quotes, and a quote inside quotes is doubled. Spaces around a name do not count.

// formatNames returns the text that parseNames reads as these names.
func formatNames(names []string) string {
	written := make([]string, len(names))
	for i, name := range names {
		if written[i] = name; strings.ContainsAny(name, `,"`) || name != strings.TrimSpace(name) {
			written[i] = `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
		}
	}
	return strings.Join(written, ", ")
}

// firstName matches a quoted or a plain name and the comma after it. encoding/csv would either
// refuse a space after the closing quote or accept a quote that is never closed.
var firstName = lazyregexp.New(`^\s*(?:"((?:[^"]|"")*)"\s*|([^",\s][^,]*)?)(?:,|$)`)

// parseNames returns the names in text.
func parseNames(text string) (names []string, err error) {
	for at := 0; at < len(text); {
		match := firstName.FindStringSubmatch(text[at:])
		if match == nil {
			return nil, invalid(`a name in double quotes must end with a quote, before the next comma. Nothing was changed. Write a list like this: read, "a,b"`)
		}
		name := strings.TrimSpace(match[2])
		if match[1] != "" {
			name = strings.ReplaceAll(match[1], `""`, `"`)
		}
		if name != "" {
			names = append(names, name)
		}
		at += len(match[0])
	}
	return names, nil
}
