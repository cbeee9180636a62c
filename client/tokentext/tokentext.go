// Package tokentext finds tokens in text: a file that a person has written, or a header.
//
// The package is exported only so that Jeton's server can share it. It may change in any release.
package tokentext

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"unicode"
)

// knownToken matches the beginning of a service token or a JWT. Any other text may be an imported key,
// which can have any form, so the patterns below leave it alone unless there is no doubt.
const knownToken = `(?:AAEAAW|eyJ)` //nolint:gosec // a pattern, not a credential

var (
	tokenComment = regexp.MustCompile(`(^|[\s\pZ\x{200B}\x{FEFF}])#.*`)
	tokenQuotes  = regexp.MustCompile("^(?:\"(.*)\"|'(.*)'|`(.*)`|[“”„‘’](.*)[“”‘’])$")
	strayQuote   = regexp.MustCompile(`[“”„‘’]|^["']` + knownToken + `|^` + knownToken + `.*["']$`)
	// tokenLabel captures what names a token in a .env file, a script, YAML or a header.
	tokenLabel = regexp.MustCompile(`^(?:export +|set +|\$env:)?(?:` +
		`((?:[A-Z]+_)*(?:TOKEN|JWT|KEY|SECRET)(?:_[A-Z]+)* *=)(?:[^=]|$)|` +
		`([A-Za-z_]{1,19}(?: *=|: ))[ "']*` + knownToken + `|` +
		`((?i:(?:authorization: *)?bearer)) )`)
)

// Find returns the token in the text of a file, and the number of its line. It ignores blank lines,
// comments, surrounding white space and one pair of quotes. Its errors never quote the token.
func Find(text string) (token string, number int, err error) {
	for i, line := range strings.Split(text, "\n") {
		line = TrimBlanks(tokenComment.ReplaceAllString(line, ""))
		line = TrimBlanks(tokenQuotes.ReplaceAllString(line, "$1$2$3$4"))
		switch label := tokenLabel.FindStringSubmatch(line); {
		case line == "":
		case label != nil:
			return "", 0, fmt.Errorf("line %d begins with %q: remove that, so that the file holds only the token", i+1, strings.Join(label[1:], ""))
		case token != "":
			return "", 0, errors.New("has more than one line: the token must be one line of base64")
		case strayQuote.MatchString(line):
			return "", 0, fmt.Errorf("line %d has a stray quote: remove it, so that the file holds only the token", i+1)
		default:
			token, number = line, i+1
		}
	}
	return token, number, nil
}

// TrimBlanks removes surrounding characters that an editor does not show. A byte order mark
// is one of them, because concatenated files have one in the middle.
func TrimBlanks(text string) string {
	return strings.TrimFunc(text, func(r rune) bool { return r <= ' ' || unicode.IsSpace(r) || r == '\uFEFF' || r == '\u200B' })
}
