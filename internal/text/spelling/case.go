package spelling

import (
	"slices"
	"strings"
)

// LowerCase returns the end of a message about a refused value if only its capitals make it differ from one of the words.
func LowerCase(value string, words ...string) string {
	if slices.Contains(words, strings.ToLower(value)) {
		return "; write " + value + " in lower case"
	}
	return ""
}
