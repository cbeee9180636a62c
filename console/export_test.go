package console

// Patterns returns the method and the path of every page and form.
func Patterns() []string {
	all := []string{"GET " + root + "sign-in", "POST " + root + "sign-in"}
	for i := range routes {
		all = append(all, routes[i].patterns()...)
	}
	return all
}
