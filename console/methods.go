package console

import "slices"

// usualMethods are the HTTP methods that forms always offer.
var usualMethods = []string{"GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"}

// methodsWith returns the usual methods, followed by any others.
func methodsWith(others []string) []string {
	others = slices.DeleteFunc(sorted(others), func(method string) bool { return slices.Contains(usualMethods, method) })
	return slices.Concat(usualMethods, others)
}
