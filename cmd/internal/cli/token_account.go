package cli

import "jeton/security/token"

// AccountNamedBy returns the account that the value of a service token contains. It returns "" for any other
// value, such as an imported key or a JWT.
func AccountNamedBy(value string) string {
	bearer, ok := token.ParseBearer(value)
	if !ok {
		return ""
	}
	return bearer.Account()
}
