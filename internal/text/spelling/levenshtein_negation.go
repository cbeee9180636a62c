package spelling

import (
	"strings"

	"jeton/internal/text/lazyregexp"
)

var (
	// wordIn splits names such as notPaths, NOT_PATHS and shop-no-admin.
	wordIn = lazyregexp.New(`[A-Z]?[a-z]+|[A-Z]+|[!~≠¬]|^[-^]`)
	// negation also matches a prefix without a separator, as in notpaths, but not short words such as nodes.
	negation = lazyregexp.New(`^([-^!~≠¬]|no[nt]?$|(no|un)[a-z]{4}|never|den[yi]|disa|distrust|exc[el]|without|forbid|block|blacklist|reject|refuse|ignore|skip)|not$`)
)

// Negations counts the parts of a name that negate or deny, such as the "not" of notPaths.
func Negations(name string) (n int) {
	for _, word := range wordIn.FindAllString(name[:min(len(name), maxCompared)], -1) {
		if negation.MatchString(strings.ToLower(word)) {
			n++
		}
	}
	return n
}

// Opposes reports whether a word may mean the opposite of a similar one. Suggesting that one would
// grant what the user meant to forbid.
func Opposes(word, similar string) bool {
	joined := strings.NewReplacer("_", "", ".", "") // NODENAME begins like a negation, but only lacks a separator
	return Negations(word) > Negations(similar) && !strings.EqualFold(joined.Replace(word), joined.Replace(similar))
}
