package token

import (
	"net/url"
	"slices"
	"strings"
)

const quotes = "\"'`"

// Pasted returns the word of a pasted line that has the token: the last one with the form of a token
// of Jeton's, or else the last one. No token has a space. Only an imported key may end in a quotation
// mark, so any other token loses those. An enrollment string may span several words.
func Pasted(text string) Secret {
	if enrollment, ok := LoneEnrollment(text); ok {
		return enrollment
	}
	words := strings.Fields(text)
	for _, word := range slices.Backward(words) {
		if Redact(word) != word {
			return SecretFrom(strings.Trim(word, quotes))
		}
	}
	if len(words) == 0 {
		return Secret{}
	}
	return SecretFrom(words[len(words)-1])
}

// maxReadings bounds the lookups for one word.
const maxReadings = 32

// Readings returns the word, and then those parts of it that may be a token: the value of an
// assignment, a string in JSON, or a part of a URL. An imported key has no form that would tell.
func Readings(word Secret) []Secret {
	const shortest = 20
	whole := word.Reveal()
	texts := []string{whole}
	parts := strings.FieldsFunc(whole, func(c rune) bool { return strings.ContainsRune(quotes+",;:@?&{}<>", c) })
	for _, part := range slices.Insert(parts, 0, whole) {
		_, assigned, _ := strings.Cut(part, "=")
		for _, text := range []string{part, assigned} {
			text = strings.Trim(text, quotes+",;")
			unescaped, _ := url.PathUnescape(text) // empty after an error
			for _, text := range []string{text, unescaped} {
				if len(text) >= shortest && len(texts) < maxReadings && !slices.Contains(texts, text) {
					texts = append(texts, text)
				}
			}
		}
	}
	readings := make([]Secret, len(texts))
	for i, text := range texts {
		readings[i] = SecretFrom(text)
	}
	return readings
}
