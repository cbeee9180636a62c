package trust

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"jeton/internal/text/lazyregexp"
	"jeton/internal/text/spelling"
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
	return shape{claim, lazyregexp.New(`^[0-9*]+$`).MatchString, "it is a number that the provider assigns, not a name, and each claim needs its own --claim"}
}

func fullRef(claim string) shape {
	fits := func(value string) bool {
		if strings.Contains(value, ",refs/") {
			return false
		}
		begin, _, star := strings.Cut(value, "*")
		return strings.HasPrefix(begin, "refs/") || star && strings.HasPrefix("refs/", begin)
	}
	return shape{claim, fits, "it is a full name, such as refs/heads/main or refs/tags/v1, and a second name needs a second trust"}
}

// noBranch is for the platforms that have the branch in [ref].
var noBranch = shape{"branch", func(string) bool { return false }, "the provider sends no such claim, so use [ref] in its place"}

func oneEvent(claim string) shape {
	return shape{claim, lazyregexp.New(`^[a-z_*]+$`).MatchString, "it is one event in lower case, such as push, and a second event needs a second trust"}
}

// shapes are by the name of the preset.
var shapes = map[string][]shape{
	GitHub:  {numericID("repository_id"), numericID("repository_owner_id"), numericID("enterprise_id"), fullRef("ref"), oneEvent("event_name"), noBranch},
	Forgejo: {numericID("repository_id"), numericID("repository_owner_id"), fullRef("ref"), oneEvent("event_name"), noBranch},
	GitLab: {numericID("project_id"), numericID("namespace_id"), fullRef("ref_path"), oneEvent("pipeline_source"), noBranch, {
		"ref", func(value string) bool {
			return !strings.HasPrefix(value, "refs/heads/") && !strings.HasPrefix(value, "refs/tags/")
		},
		"it is a short name, such as main; [ref_path] has the full one",
	}},
}

// mistakes returns a warning for each condition that the platform's JWTs are unlikely to meet.
func mistakes(preset string, claims map[string]string) (warnings []string) {
	for _, s := range shapes[preset] {
		if value, ok := claims[s.claim]; ok && !s.fits(value) && spelling.Common(value) != spelling.NoNegations {
			warnings = append(warnings, fmt.Sprintf("probably no JWT has this value of [%s]: %s", s.claim, s.advice))
		}
	}
	return warnings
}

// nearMisses returns a warning for each condition whose name or value has a mistake that any record can have.
func nearMisses(claims map[string]string) (warnings []string) {
	for _, name := range slices.Sorted(maps.Keys(claims)) {
		switch advice := cmp.Or(spelling.Common(name), spelling.Common(claims[name])); {
		case advice == spelling.NoNegations || strings.HasSuffix(name, "!"): // --claim NAME!=VALUE
			warnings = append(warnings, fmt.Sprintf("probably no JWT matches [%s]: trusts have no negations, so name only what is allowed", name))
		case advice == spelling.Leftover:
			warnings = append(warnings, fmt.Sprintf("[%s] looks like the leftover of a template, so probably no JWT matches: Jeton expands no variables, so give the value itself, and quote long numbers", name))
		case advice != "":
			warnings = append(warnings, fmt.Sprintf("probably no JWT matches [%s]: %s", name, advice))
		}
	}
	return warnings
}

// hiddenIn returns the end of the fault about a name or value that is not plain, or "".
func hiddenIn(text string) string {
	if len(text) > maxClaimValue || isPlain(text) || spelling.Common(text) == "" {
		return ""
	}
	return "; " + spelling.Common(text)
}
