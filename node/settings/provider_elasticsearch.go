package settings

import (
	"regexp"
	"strings"

	"jeton/auth/oidc"
)

// elasticsearchOnly has advice for the settings of Elasticsearch's OpenID Connect realm that Jeton lacks.
// They are refused, because ignoring some of them would change who can sign in.
var elasticsearchOnly = []struct{ keys, advice string }{
	{`order`, "remove it, because a cluster has only one provider"},
	{`enabled`, "remove it; to turn the provider off, remove all of its settings"},
	{`op\.(authorization|token|userinfo)_endpoint`, "remove it, because Jeton reads the endpoints from the discovery document below [op.issuer]"},
	{`op\.endsession_endpoint|rp\.post_logout_redirect_uri`, "remove it, because signing out of Jeton does not sign out at the provider"},
	{`rp\.redirect_uri`, "remove it, and register the cluster setting [oauth.issuer], followed by " + oidc.CallbackPath + ", at the provider"},
	{`rp\.response_type`, "remove it, because Jeton always uses the code flow"},
	{`rp\.signature_algorithm`, "remove it, because Jeton accepts the algorithms of the provider's public keys, and never HMAC"},
	{`rp\.client_auth_jwt_signature_algorithm`, "remove it, and set [rp.client_auth_method] to client_secret_basic or client_secret_post"},
	{`claims\.(name|mail|dn)|populate_user_metadata`, "remove it; role mappings can match any claim as metadata.oidc(CLAIM)"},
	{`claim_patterns\..+`, "remove it, and let role mappings match the whole claim, for example with a wildcard"},
	{`authorization_realms`, "remove it, and give people their roles with role mappings"},
	{`http\.proxy\..+`, "remove it, and set the environment variable HTTPS_PROXY"},
	{`http\..+|allowed_clock_skew`, "remove it, because Jeton's timeouts and limits for the provider are fixed"},
	{`ssl\.(truststore\..+|verification_mode)`, "remove it; Jeton always verifies the provider's certificate, so name a private CA's PEM file in [ssl.certificate_authorities]"},
	{`ssl\.(key|certificate|keystore\..+|supported_protocols|cipher_suites)`, "remove it, because Jeton uses TLS 1.2 or later without a client certificate"},
}

// elasticsearchAdvice says what to do about a provider's setting that only Elasticsearch has, or returns "".
func elasticsearchAdvice(setting string) string {
	key, ok := strings.CutPrefix(setting, providerPrefix+providerIn(setting)+".")
	for _, row := range elasticsearchOnly {
		if ok && regexp.MustCompile(`^(`+row.keys+`)$`).MatchString(key) {
			return row.advice
		}
	}
	return ""
}
