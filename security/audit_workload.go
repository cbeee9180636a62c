package security

import (
	"maps"
	"slices"

	"jeton/fsm"
	"jeton/security/audit"
)

// issuerFields has all that decides whose signatures count.
func issuerFields(i *fsm.Issuer) []audit.Field {
	return []audit.Field{
		is("name", i.Name), is("url", i.URL), is("preset", i.Preset), is("audience", i.Audience),
		is("jwks_url", i.JWKSURL), is("keys", thumbprints(i.Keys)), is("has_ca", i.CA != ""),
		is("bearer_token_file", i.BearerTokenFile), is("allow_private_addresses", i.AllowPrivate),
	}
}

func thumbprints(keys []fsm.IssuerKey) []string {
	list := []string{}
	for _, k := range keys {
		list = append(list, k.Thumbprint)
	}
	return list
}

func trustFields(t *fsm.Trust) []audit.Field {
	var claims []string
	for _, name := range slices.Sorted(maps.Keys(t.Claims)) {
		claims = append(claims, name+"="+t.Claims[name])
	}
	fields := append(serviceToken(t.Account, t.Name), is("issuer", t.Issuer), is("claims", claims), is("single_use", t.SingleUse))
	if t.Roles != nil {
		fields = append(fields, is("roles", t.Roles))
	}
	return fields
}
