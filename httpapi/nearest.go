package httpapi

import (
	"cmp"
	"slices"
	"strings"

	"jeton/internal/text/spelling"
	"jeton/model/clustersettings"
)

// didYouMean suggests the known words that are similar to an unknown one, best first. It returns
// "" if there are none.
func didYouMean(unknown string, known []string) string {
	type near struct {
		word  string
		score float64
	}
	var found []near
	for _, word := range known {
		if score := similarity(unknown, word); score > 0.5 && !spelling.Opposes(unknown, word) {
			found = append(found, near{word, score})
		}
	}
	slices.SortFunc(found, func(a, b near) int {
		return cmp.Or(cmp.Compare(b.score, a.score), strings.Compare(a.word, b.word))
	})
	words := make([]string, len(found))
	for i, n := range found {
		words[i] = n.word
	}
	words = slices.Compact(words)
	switch len(words) {
	case 0:
		return ""
	case 1:
		return " -> did you mean [" + words[0] + "]?"
	default:
		return " -> did you mean any of [" + strings.Join(words, ", ") + "]?"
	}
}

// meantSetting is didYouMean for the name of a cluster setting.
func meantSetting(unknown string) string {
	if meant := spelling.Meant(unknown, clustersettings.Names()); meant != "" {
		return " -> did you mean [" + meant + "]?"
	}
	return ""
}

// similarity is 1 for equal words and 0 for words that share nothing. One of the words must not
// be empty.
func similarity(a, b string) float64 {
	return 1 - float64(spelling.Distance(a, b))/float64(max(len(a), len(b)))
}
