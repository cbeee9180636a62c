package account

import "strings"

// BuiltInNamed returns the built-in account NAMESPACE/SERVICE, or nil for any other name.
func BuiltInNamed(principal string) *Account {
	namespace, service, _ := strings.Cut(principal, "/")
	builtIn, _ := Lookup(namespace, service)
	return builtIn
}
