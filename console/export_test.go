package console

import "regexp"

// Patterns returns the method and the path of every page and form.
func Patterns() []string {
	all := []string{"GET " + root + "sign-in", "POST " + root + "sign-in"}
	for _, rt := range withPlainRoutes(routes) {
		all = append(all, rt.patterns()...)
	}
	return all
}

// Wordings returns the pattern of each row of wordings, in order.
func Wordings() (patterns []*regexp.Regexp) {
	for _, w := range wordings {
		patterns = append(patterns, w.pattern.Compiled())
	}
	return patterns
}
