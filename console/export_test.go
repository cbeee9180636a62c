package console

// Patterns returns the method and the path of every page and form.
func Patterns() []string {
	all := []string{"GET " + root + "sign-in", "POST " + root + "sign-in"}
	for _, rt := range withPlainRoutes(routes) {
		all = append(all, rt.patterns()...)
	}
	return all
}
