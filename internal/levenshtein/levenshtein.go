// Package levenshtein computes the edit distance between words, to suggest the one that was meant.
package levenshtein

import "strings"

// Meant returns the setting that name is a misspelling or the end of, or "" if there is none. A looser
// match would mislead, because unrelated settings share long prefixes.
func Meant(name string, settings []string) (meant string) {
	name = strings.ToLower(name[:min(len(name), 100)])
	least := 3 // edits
	for _, setting := range settings {
		if d := Distance(name, setting); d < least {
			meant, least = setting, d
		}
	}
	if meant != "" {
		return meant
	}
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
