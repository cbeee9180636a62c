package spelling

import (
	"cmp"
	"fmt"
	"strings"
	"unicode"

	"jeton/internal/text/lazyregexp"
	"jeton/internal/text/safetext"
)

// Spaces is the advice for a value with surrounding spaces.
const Spaces = "it begins or ends with a space, so remove that space"

// Leftover is the advice for a value that a template seems to have spoiled.
const Leftover = "it looks like the leftover of a template, so set the template's variable, and quote long numbers"

// leftover matches what a template leaves behind if it was not filled in, or was filled in wrongly.
var leftover = lazyregexp.New(strings.Join([]string{
	`\$[{(]|\$[A-Z_]{2}|(^|[:/])\$[a-z]|\{\{|\{%|[#%]\{`, // ${NAME}, $(NAME), $NAME, {{ name }}
	`%[A-Z_]{3,}%|__[A-Z_]+__|@[A-Z_]+@`,
	`<[^<>]+>|%!\w?\(|^map\[|\[object Object]`, // <no value>, <PLACEHOLDER>, and printed objects
	`(^|[:/])(null|nil|undefined|None|NaN)($|[:/])`,
	`(^|[:/@])\d(\.\d+)?[eE]\+\d+($|[:/])|^\d\.\d+E\d+$|^\d{4,}\.0$`,                // an id that became a float
	`refs/(heads|tags)/$|^(repo|project_path):/|^system:serviceaccount:([^:]*:$|:)`, // an empty variable
}, "|"))

// excluding is narrower than negated, because an id may begin with a hyphen, and a group may be "Not Assigned".
var excluding = lazyregexp.New(`^(!|(not|NOT|except|EXCEPT)[ (:])`)

// Common returns advice about the mistakes that a value of any kind of record can have: invisible
// characters, surrounding spaces or quotes, negations, and the leftovers of templates. The advice is
// a clause that does not repeat the value.
func Common(value string) string {
	switch advice := pasted(value); {
	case advice != "":
		return advice
	case excluding.MatchString(value):
		return NoNegations
	case leftover.MatchString(value):
		return Leftover
	}
	return ""
}

var quoted = lazyregexp.New("^(\".*\"|'.*'|`.*`|«.*»|’.*’)$")

// pasted returns advice about the characters that come along when a value is copied from elsewhere.
func pasted(value string) string {
	for _, r := range value {
		if r != ' ' && (safetext.Hidden(r) || r > unicode.MaxASCII && unicode.In(r, unicode.Zs, unicode.Other_Default_Ignorable_Code_Point)) {
			return fmt.Sprintf("it contains %U, %s, so type the value again instead of pasting it", r, nameOf(r))
		}
	}
	switch {
	case strings.Trim(value, " ") != value:
		return Spaces
	case strings.ContainsAny(value, "“”„‘‚"):
		return "it contains typographic quotes, which count as part of the value, so remove them"
	case quoted.MatchString(value):
		return "the quotes around it count as part of the value, so remove them"
	}
	return ""
}

var characterNames = map[rune]string{
	'\t': "a tab", '\n': "a line feed", '\r': "a carriage return", 0xA0: "a no-break space", 0xAD: "a soft hyphen",
	0x200B: "a zero-width space", 0x200E: "a left-to-right mark", 0x200F: "a right-to-left mark",
	0x202F: "a narrow no-break space", 0x3000: "an ideographic space", 0xFEFF: "a byte order mark",
}

func nameOf(r rune) string {
	if unicode.Is(unicode.Zs, r) {
		return cmp.Or(characterNames[r], "a typographic space")
	}
	return cmp.Or(characterNames[r], "an invisible character")
}

var (
	// distinguishedName matches an LDAP DN, in which a star may stand for some of the components.
	distinguishedName = lazyregexp.New(`^(\*[^,;]*|` + component + `)(, *(\*|` + component + `))*$`)
	several           = lazyregexp.New(`[,;]|^\[[^\[\]]*[ "'][^\[\]]*\]$`)
)

const component = `[\w.*-]+ *=(\\.|"[^"]*"|[^,;\\])*`

// List returns advice about a string that seems to hold several values, such as "contractors, interns".
// An LDAP DN is one value, and so is a subject such as auth0|42.
func List(value string) string {
	if several.MatchString(value) && !distinguishedName.MatchString(value) {
		return "it looks like a list but counts as one value, so give each item as its own value"
	}
	return ""
}
