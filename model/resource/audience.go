package resource

import (
	"cmp"
	"slices"

	"jeton/model/service"
)

// NormalAudience returns the form in which the audiences of access tokens are compared. For a service's url,
// that is the unique key of the service's record. A name that cannot be a service's url has only one spelling.
func NormalAudience(audience string) string {
	return cmp.Or(service.NormalURL(audience), audience)
}

// HasAudience reports whether the list contains the audience in any spelling.
func HasAudience(list []string, audience string) bool {
	if slices.Contains(list, audience) {
		return true // most checks need no parsing
	}
	normal := NormalAudience(audience)
	return slices.ContainsFunc(list, func(entry string) bool { return NormalAudience(entry) == normal })
}
