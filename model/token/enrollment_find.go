package token

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"strings"
	"unicode/utf8"

	"jeton/internal/text/lazyregexp"
)

// decoration matches a terminal's escape sequences, and the characters that no enrollment string has.
var decoration = lazyregexp.New(`\x1b\[[0-9;]*[A-Za-z~]|[^\w.-]`)

// FindEnrollment returns the intact enrollment string in a text, such as a mail or the output of a command. The
// string may be repeated, or broken into quoted lines. Two different strings are an error.
func FindEnrollment(text string) (Enrollment, error) {
	found, failure := Enrollment{}, ErrNoEnrollment
	for _, rest := range strings.Split(decoration.ReplaceAllString(text, ""), EnrollmentPrefix)[1:] {
		switch e, err := ParseEnrollment(EnrollmentPrefix + leadingJSON(rest)); {
		case err == nil && failure == nil && e.Secret.Reveal() != found.Secret.Reveal():
			return Enrollment{}, errors.New("the input has several enrollment strings: give only the one for this directory")
		case err == nil:
			found, failure = e, nil
		case failure != nil:
			failure = ErrDamagedEnrollment
		}
	}
	return found, failure
}

// leadingJSON returns the beginning of text that is the base64 of a JSON value, or "". Only the JSON shows where an
// enrollment string ends, because the words after the string look like base64 too.
func leadingJSON(text string) string {
	text, _, _ = strings.Cut(text, ".")
	data, _ := base64.RawURLEncoding.DecodeString(text) // it returns the bytes before an error
	var value json.RawMessage
	if json.NewDecoder(bytes.NewReader(data)).Decode(&value) != nil || !utf8.Valid(value) {
		return ""
	}
	return base64.RawURLEncoding.EncodeToString(value)
}
