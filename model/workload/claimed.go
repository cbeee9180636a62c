package workload

import (
	"encoding/base64"
	"strings"

	"github.com/go-jose/go-jose/v4/json"
)

// ClaimedIssuerURLs is IssuerURLs for anything with the outline of a JWT, even if Parse refuses it.
func ClaimedIssuerURLs(jwt string) []string {
	_, rest, _ := strings.Cut(jwt, ".")
	encoded, _, _ := strings.Cut(rest, ".")
	var claims struct {
		Issuer  string `json:"iss"`
		Subject string `json:"sub"`
	}
	// What cannot be read names no issuer.
	payload, _ := base64.RawURLEncoding.DecodeString(strings.TrimRight(encoded, "="))
	_ = json.Unmarshal(payload, &claims)
	return (&Registered{Issuer: claims.Issuer, Subject: claims.Subject}).IssuerURLs()
}
