package rolemapping

import "slices"

// maxComparisons bounds the work of Covers, which compares each part of one rule with each part of the other.
const maxComparisons = 1 << 20

// Covers reports whether the rule certainly matches everybody whom the narrow one matches.
func (r *Rule) Covers(narrow *Rule) bool {
	return (&comparison{left: maxComparisons}).covers(r, narrow)
}

type comparison struct{ left int }

func (c *comparison) covers(wide, narrow *Rule) bool {
	if c.left -= 1 + len(wide.patterns)*len(narrow.patterns)/16; c.left < 0 {
		return false
	}
	coversNarrow := func(part *Rule) bool { return c.covers(part, narrow) }
	coveredByWide := func(part *Rule) bool { return c.covers(wide, part) }
	switch {
	case narrow.op == opAny:
		return every(narrow.parts, coveredByWide)
	case wide.op == opAll:
		return every(wide.parts, coversNarrow)
	case wide.op == opExcept && narrow.op == opExcept:
		return c.covers(narrow.parts[0], wide.parts[0])
	case wide.op == opField && narrow.op == opField:
		return wide.field == narrow.field && (wide.null || !narrow.null) && every(narrow.patterns, func(p pattern) bool {
			return slices.ContainsFunc(wide.patterns, func(other pattern) bool { return other.value == p.value })
		})
	}
	return (wide.op == opAny && slices.ContainsFunc(wide.parts, coversNarrow)) || (narrow.op == opAll && slices.ContainsFunc(narrow.parts, coveredByWide))
}

func every[T any](list []T, holds func(T) bool) bool {
	return !slices.ContainsFunc(list, func(element T) bool { return !holds(element) })
}
