package yamltext

import (
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"jeton/internal/system/localfile"
)

// parseNonUTF8 accepts bytes of another encoding in comments only. Guessing the encoding of a
// value could change its meaning.
func parseNonUTF8(text string, several bool) ([]*yaml.Node, error) {
	number := 0
	for line := range strings.Lines(text) {
		number++
		if before, _, _ := strings.Cut(line, "#"); !utf8.ValidString(before) {
			return nil, &SyntaxError{number, localfile.ErrNotUTF8.Error()}
		}
	}
	// Only the parser knows whether a '#' begins a comment or is part of a value.
	tops, err := parseText(strings.ToValidUTF8(text, string(utf8.RuneError)), several)
	if n := withReplacement(tops); n != nil {
		return nil, &SyntaxError{n.Line, localfile.ErrNotUTF8.Error()}
	}
	return tops, err
}

// withReplacement returns the first node whose value has a replacement character, or nil.
func withReplacement(nodes []*yaml.Node) *yaml.Node {
	for _, n := range nodes {
		if strings.ContainsRune(n.Value, utf8.RuneError) {
			return n
		}
		if inner := withReplacement(n.Content); inner != nil {
			return inner
		}
	}
	return nil
}
