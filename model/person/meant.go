package person

import (
	"strings"

	"jeton/internal/text/spelling"
)

// Meant returns the first of the names that is an address of name, or else one that name may be a
// misspelling of. It returns "" if there is none.
func Meant(name string, names []string) string {
	for _, candidate := range names {
		if mailbox, _, _ := strings.Cut(candidate, "@"); strings.EqualFold(mailbox, name) {
			return candidate
		}
	}
	return spelling.Nearest(name, names, min(2, len(name)/3))
}
