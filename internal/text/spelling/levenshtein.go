package spelling

import "strings"

// This file, with levenshtein_*.go, computes the edit distance between words, to suggest the one that was meant.

// Nearest returns the first of the candidates that differ least from word, apart from letter case. It
// returns "" if all of them need more than maxEdits, and never one that the word Opposes.
func Nearest(word string, candidates []string, maxEdits int) (nearest string) {
	folded := fold(word)
	for _, candidate := range candidates {
		if d := Distance(folded, fold(candidate)); d <= maxEdits && !Opposes(word, candidate) {
			nearest, maxEdits = candidate, d-1
		}
	}
	return nearest
}

// maxCompared shortens words, because the cost of a comparison is the product of their lengths.
const maxCompared = 100

func fold(word string) string { return strings.ToLower(word[:min(len(word), maxCompared)]) }

// Meant returns the setting that name is a misspelling or the end of, or "" if there is none. A looser
// match would mislead, because unrelated settings share long prefixes.
func Meant(name string, settings []string) (meant string) {
	if meant = Nearest(name, settings, 2); meant != "" {
		return meant
	}
	name = fold(name)
	for _, setting := range settings {
		if strings.HasSuffix(setting, "."+name) {
			if meant != "" {
				return "" // it is the end of several
			}
			meant = setting
		}
	}
	return meant
}

// Distance counts the bytes to insert, delete or replace to make a into b.
func Distance(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			replace := diagonal
			if a[i] != b[j] {
				replace++
			}
			diagonal = row[j+1]
			row[j+1] = min(replace, row[j]+1, row[j+1]+1)
		}
	}
	return row[len(b)]
}
