package person

import "strings"

// LocalPrefix marks a name as that of a local user or a service account, where a person may have the same name.
const LocalPrefix = "local:"

// Unambiguous returns the form of a principal that cannot be taken for the name of a person.
func Unambiguous(principal string) string {
	if _, _, isPerson := Parse(principal); isPerson {
		return principal
	}
	return LocalPrefix + principal
}

// Plain returns the name in an unambiguous form, for use in a sentence.
func Plain(name string) string {
	if plain, _, isPerson := Parse(name); isPerson {
		return plain
	}
	return strings.TrimPrefix(name, LocalPrefix)
}
