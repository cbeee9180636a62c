package localfile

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

// tokenIn returns the token in the text of a file, and the number of its line. It ignores blank lines,
// comments, surrounding white space and one pair of quotes. Its errors never quote the token.
func tokenIn(text string) (token string, number int, err error) {
	blank := func(r rune) bool { return r <= ' ' || unicode.IsSpace(r) || r == '\uFEFF' || r == '\u200B' }
	for i, line := range strings.Split(text, "\n") {
		line = strings.TrimFunc(tokenComment.ReplaceAllString(line, ""), blank)
		line = strings.TrimFunc(tokenQuotes.ReplaceAllString(line, "$1$2$3$4"), blank)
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
