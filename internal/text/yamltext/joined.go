package yamltext

import (
	"encoding/json"
	"strings"
)

// FindJoin reports a byte order mark within a decoded text, or returns nil. The library would read the mark of a
// second file as part of a key, a value or a comment.
func FindJoin(text string) *SyntaxError {
	before, _, found := strings.Cut(text, "\uFEFF")
	if !found || json.Valid([]byte(text)) { // in JSON, the mark can only be part of a string
		return nil
	}
	return &SyntaxError{strings.Count(before, "\n") + 1, "has an invisible byte order mark, as files that were joined have: remove it, or save each file as UTF-8 without BOM and join them again"}
}
