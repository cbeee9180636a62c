package yamltext

import (
	"encoding/json"
	"strconv"
	"strings"

	"jeton/internal/text/lazyregexp"
)

// jsonString matches a string, and the colon after it if it is a key.
var jsonString = lazyregexp.New(`"(?:[^"\\]|\\.)*"(?:\s*:)?`)

// fromJSON rewrites valid JSON as YAML with the same lines. The library refuses some JSON:
// surrogate pairs, a leading tab, long keys, and a line break before a colon.
func fromJSON(text string) string {
	return jsonString.ReplaceAllStringFunc(strings.ReplaceAll(text, "\t", " "), func(match string) string {
		end := strings.LastIndexByte(match, '"') + 1
		var value string
		_ = json.Unmarshal([]byte(match[:end]), &value) // the text is valid
		if end == len(match) {
			return strconv.Quote(value)
		}
		return "? " + strconv.Quote(value) + match[end:]
	})
}
