package localfile

import (
	"bytes"
	"errors"
	"strings"
	"unicode"
	"unicode/utf8"

	"jeton/client/tokentext"
)

// Text removes what editors and tools add to a text or a secret: a leading byte order mark
// and trailing line breaks. All input from variables and arguments goes through it, so that
// a text means the same from every source.
func Text(raw string) string {
	return strings.TrimRight(strings.TrimPrefix(raw, byteOrderMark), "\r\n")
}

// Secret returns the password, passphrase or shared secret in a file. It accepts the files that
// DecodeLeniently accepts, and removes trailing line breaks. Everything else is part of the secret,
// also spaces, '#' and bytes that are not UTF-8: stored hashes and sealed keys depend on them.
// Doubt finds what was probably not meant. The error is an *EncodingError.
func Secret(data []byte) (string, error) {
	if _, err := DecodeLeniently(data); err != nil {
		return "", err
	}
	return strings.TrimRight(toUTF8(data), "\r\n"), nil // with its inner line ends unchanged
}

// Doubt describes a part of a secret that its owner probably does not see and would not
// type, or returns "". It completes the sentence "the password …" and never quotes the secret.
func Doubt(secret string) string {
	first, _ := utf8.DecodeRuneInString(secret)
	last, _ := utf8.DecodeLastRuneInString(secret)
	switch {
	case !utf8.ValidString(secret):
		return "is not UTF-8 text, but perhaps Windows-1252 (ANSI) or binary data"
	case strings.ContainsAny(secret, "\r\n"):
		return "has more than one line, and all lines are part of it, also comments and blank ones"
	case last == '\t':
		return "ends with a tab, which is part of it"
	case unicode.IsSpace(last):
		return "ends with a space, which is part of it"
	case unicode.IsSpace(first):
		return "begins with a space or a tab, which is part of it"
	case strings.ContainsFunc(secret, func(r rune) bool { return unicode.In(r, unicode.Cc, unicode.Cf) }):
		return "has an invisible character, which is part of it"
	}
	return ""
}

// Token returns the token in a file. A token has no white space and no '#', so Token can
// ignore blank lines, comments, and surrounding spaces and quotes. It returns "" if there is nothing else.
func Token(data []byte) (string, error) {
	text, err := DecodeLeniently(data)
	if err != nil {
		return "", err
	}
	token, number, err := tokentext.Find(text)
	if broken := checkEncoding(token); broken != nil {
		return "", &EncodingError{number, broken}
	}
	return token, err
}

// PEM returns a file of certificates or keys in the form that encoding/pem needs. That package
// silently skips a block that is indented, follows a byte order mark, or shares a line with the
// previous one, as happens when files are pasted or concatenated.
func PEM(data []byte) ([]byte, error) {
	if bytes.HasPrefix(data, []byte{0x30, 0x82}) || bytes.HasPrefix(data, []byte{0x30, 0x81}) { // an ASN.1 sequence
		return nil, errors.New("is binary, such as DER or PKCS #12: convert it to PEM with openssl")
	}
	text, err := DecodeLeniently(data)
	if err != nil {
		return nil, err
	}
	text = strings.ReplaceAll(text, byteOrderMark, "")
	text = strings.ReplaceAll(text, "----------BEGIN ", "-----\n-----BEGIN ")
	clean := make([]byte, 0, len(text)+1)
	for line := range strings.Lines(text) {
		clean = append(append(clean, tokentext.TrimBlanks(line)...), '\n')
	}
	return clean, nil
}
