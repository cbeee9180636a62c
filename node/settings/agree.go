package settings

import (
	"strconv"

	"jeton/internal/text/timevalue"
)

// MustAgree returns the effective values of the settings that must be the same on all nodes, by name.
// With a different value, a node would treat a client or a new node differently from the others. The provider's
// settings must agree too, and the provider reports them.
func (s Settings) MustAgree() map[string]string {
	return map[string]string{
		"cluster.name":                       s.ClusterName,
		"xpack.security.http.ssl.enabled":    strconv.FormatBool(s.HTTPTLS()),
		"xpack.security.authc.token.enabled": strconv.FormatBool(s.TokenService()),
		"xpack.security.authc.token.timeout": timevalue.Text(s.TokenTimeout),
		"login.lifetime":                     timevalue.Text(s.LoginLifetime),
	}
}
