package spelling

import (
	"net/url"
	"slices"
	"strings"

	"jeton/internal/text/lazyregexp"
)

var (
	// variable matches a segment that a router, a template or a regular expression lets vary. Signs
	// that real paths have, as in /Products(1), /$metadata and /c++, are not enough.
	variable = lazyregexp.New(strings.Join([]string{
		`<.*>|\[.*\]|[{}]|\\[dwS]|.\*|\*.`,    // Flask, Next.js, OpenAPI, Spring, character classes and globs
		`(^|[.-]):\w|^%[sdv]$|^\+$|\.\+|\(\?`, // Express, Rails, printf, MQTT and regular expressions
		`\$\(|^\$(\w*(id|Id|ID)|[A-Z_]+|\d)$|^__[A-Z_]+__$`,
	}, "|"))
	// prefix and suffix match what surrounds the path itself: nginx's modifiers, a URL's origin,
	// Envoy's and Traefik's matchers, anchors, and the ways to say "and everything below".
	prefix = lazyregexp.New("^((\\^~|~\\*?|=) +|\\^|https?://[^/]+|(?i:prefix|exact|path|pathprefix) *[:=(] *`?)+")
	suffix = lazyregexp.New("(\\$|`\\)|/\\?|\\(/\\.[*+]\\)\\??|\\(/\\|\\$\\)(\\(\\.\\*\\))?|/(\\*\\*|\\.\\.\\.|\\(?\\.\\*\\)?|\\{\\*\\*\\}|\\{\\$\\}))+$")

	unescape   = strings.NewReplacer(`[^/]`, `[x]`, `\/`, `/`, `\.`, `.`, `\-`, `-`)
	withMethod = lazyregexp.New(`^[A-Z]+[ :]+/`)
	plainPath  = lazyregexp.New(`^(/[\w.~@*-]+)+/?$`)
)

// Path returns advice about a path of a rule, or a public path.
func Path(value string) string {
	if strings.HasPrefix(value, "/") && strings.Trim(value, literal) == "" {
		return "" // the patterns below would take most of a second for the paths of a large service
	}
	if advice := withCommon(value, foreignPath); advice != Leftover || !strings.Contains(value, "/$") { // /$metadata is a real path
		return advice
	}
	return ""
}

func foreignPath(value string) string {
	path := unescape.Replace(suffix.ReplaceAllString(prefix.ReplaceAllString(value, ""), ""))
	switch {
	case IsNegated(value) || strings.Contains(path, "[^"):
		return NoNegations
	case alternatives.MatchString(path):
		return ownValues
	case withMethod.MatchString(value):
		return "give only the path; a rule has its methods in [methods]"
	}
	segments := strings.Split(strings.TrimPrefix(path, "/"), "/")
	for i, segment := range segments {
		if decoded, _ := url.PathUnescape(segment); variable.MatchString(segment) || variable.MatchString(decoded) {
			segments[i] = "*"
		}
	}
	const syntax = "* stands for one whole segment, and a path covers everything below it"
	switch spelled := "/" + strings.Join(segments, "/"); {
	case spelled == value:
		return ""
	case !plainPath.MatchString(spelled) || strings.Trim(spelled, "/*") == "" || slices.Contains(segments, ".."):
		return "Jeton has no other patterns: " + syntax
	default:
		return "Jeton's closest spelling is " + spelled + ", where " + syntax
	}
}

// literal has the characters that mean nothing special in the paths of any product. Underscores do in __ID__.
const literal = "/-0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
