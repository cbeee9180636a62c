package trust

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// shape is what a platform's JWTs can have in a claim. A condition of another shape is harmless,
// because it admits nobody, but its author would find that out only when a job fails.
type shape struct {
	claim string
	// fits reports whether a condition's value, stars included, can match.
	fits   func(value string) bool
	advice string
}

func numericID(claim string) shape {
	return shape{claim, regexp.MustCompile(`^[0-9*]+$`).MatchString, "it is a number, and each claim needs its own --claim"}
}

func fullRef(claim string) shape {
	fits := func(value string) bool {
		begin, _, star := strings.Cut(value, "*")
		return strings.HasPrefix(begin, "refs/") || star && strings.HasPrefix("refs/", begin)
	}
	return shape{claim, fits, "it is a full name, such as refs/heads/main or refs/tags/v1"}
}

// shapes are by the name of the preset.
var shapes = map[string][]shape{
	GitHub:  {numericID("repository_id"), numericID("repository_owner_id"), numericID("enterprise_id"), fullRef("ref")},
	Forgejo: {numericID("repository_id"), numericID("repository_owner_id"), fullRef("ref")},
	GitLab: {numericID("project_id"), numericID("namespace_id"), fullRef("ref_path"), {
		"ref", func(value string) bool {
			return !strings.HasPrefix(value, "refs/heads/") && !strings.HasPrefix(value, "refs/tags/")
		},
		"it is a short name, such as main; [ref_path] has the full one",
	}},
}

// mistakes returns a warning for each condition that the platform's JWTs are unlikely to meet.
func mistakes(preset string, claims map[string]string) (warnings []string) {
	for _, s := range shapes[preset] {
		if value, ok := claims[s.claim]; ok && !s.fits(value) && !negated.MatchString(value) {
			warnings = append(warnings, fmt.Sprintf("probably no JWT has this value of [%s]: %s", s.claim, s.advice))
		}
	}
	return warnings
}

// leftover matches what a template leaves behind if it was not filled in, or was filled in wrongly.
var leftover = regexp.MustCompile(strings.Join([]string{
	`\$[{(]|\$[A-Z_]{2}|(^|[:/])\$[a-z]|\{\{|\{%|[#%]\{`, // ${NAME}, $(NAME), $NAME, {{ name }}
	`%[A-Z_]{3,}%|__[A-Z_]+__|@[A-Z_]+@`,
	`<[^<>]+>|%!\w?\(|^map\[|\[object Object]`, // <no value>, <PLACEHOLDER>, and printed objects
	`(^|[:/])(null|nil|undefined|None|NaN)($|[:/])`,
	`(^|[:/@])\d(\.\d+)?[eE]\+\d+($|[:/])|^\d\.\d+E\d+$|^\d{4,}\.0$`,                // an id that became a float
	`refs/(heads|tags)/$|^(repo|project_path):/|^system:serviceaccount:([^:]*:$|:)`, // an empty variable
}, "|"))

// negated matches a value that tries to exclude something.
var negated = regexp.MustCompile(`^(!|not )`)

// leftovers returns a warning for each condition that is negated, or that a template seems to have spoiled.
func leftovers(claims map[string]string) (warnings []string) {
	for _, name := range slices.Sorted(maps.Keys(claims)) {
		if negated.MatchString(claims[name]) || strings.HasSuffix(name, "!") {
			warnings = append(warnings, fmt.Sprintf("probably no JWT matches [%s]: trusts have no negations, so name only what is allowed", name))
		}
		if leftover.MatchString(claims[name]) || leftover.MatchString(name) {
			warnings = append(warnings, fmt.Sprintf("[%s] looks like the leftover of a template, so probably no JWT matches: set the template's variable, and quote long numbers", name))
		}
	}
	return warnings
}
