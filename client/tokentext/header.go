package tokentext

import (
	"encoding/base64"
	"slices"
	"strings"
)

const (
	// minToken is the length of the shortest imported key. A shorter value could be part of a header by chance.
	minToken = 20
	// accessPrefix and accessLength are the form of Jeton's access tokens.
	accessPrefix, accessLength = "AQE", 56
)

// Without returns a header's values, except those that repeat one of the tokens or have the form of an
// access token. It also looks into Basic credentials, and does not modify values.
func Without(values, tokens []string) []string {
	hasToken := func(value string) bool {
		if scheme, encoded, _ := strings.Cut(value, " "); strings.EqualFold(scheme, "Basic") {
			decoded, _ := base64.StdEncoding.DecodeString(strings.TrimSpace(encoded))
			value += " " + strings.Replace(string(decoded), ":", " ", 1)
		}
		for word := range strings.FieldsSeq(value) {
			if len(word) == accessLength && strings.HasPrefix(word, accessPrefix) {
				return true
			}
		}
		return slices.ContainsFunc(tokens, func(token string) bool { return len(token) >= minToken && strings.Contains(value, token) })
	}
	return slices.DeleteFunc(slices.Clone(values), hasToken)
}
