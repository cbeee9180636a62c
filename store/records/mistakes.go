package records

import (
	"slices"

	"jeton/auth"
	"jeton/auth/stored"
	"jeton/model/resource"
)

// refuseNewMistakes returns a *ValidationError if the change introduces a mistake. The previous settings may have
// mistakes from an earlier release. Those block no change, and nothing blocks a change that only narrows access.
func refuseNewMistakes[S resource.Settings](c *change, previous resource.Settings, mistakesOf func(S) []string) error {
	const maxNamed = 20
	mistakes := mistakesOf(c.settings.(S))
	if len(mistakes) == 0 {
		return nil
	}
	if known, there := previous.(S); there {
		if mistakes = newIn(mistakes, mistakesOf(known)); len(mistakes) == 0 || stored.Reduces(c.kind, c.settings, known) {
			return nil
		}
	}
	return &auth.ValidationError{Reasons: mistakes[:min(len(mistakes), maxNamed)]}
}

// newIn returns the mistakes that are not among the previous ones. It changes both slices.
func newIn(mistakes, previous []string) []string {
	slices.Sort(previous)
	return slices.DeleteFunc(mistakes, func(mistake string) bool {
		_, known := slices.BinarySearch(previous, mistake)
		return known
	})
}
