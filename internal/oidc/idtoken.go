package oidc

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"jeton/security/workload"
)

// verify returns the claims of an ID token. It fetches the keys each time: sign-ins are rare, and
// a new or withdrawn key then counts at once.
func (p *Provider) verify(ctx context.Context, m *metadata, idToken, nonce string) (claims, error) {
	parts := strings.Split(idToken, ".")
	switch {
	case idToken == "":
		return nil, errors.New("the provider sent none: allow the scope openid for this client")
	case len(parts) == 5:
		return nil, errors.New("it is encrypted: remove this client's encryption key at the provider")
	case strings.HasPrefix(decodePart(parts[0]).text("alg"), "HS"):
		return nil, errors.New("it is signed with the client's secret: choose a signing key for this client at the provider")
	}
	signed, err := workload.Parse(idToken)
	if err != nil {
		return nil, err
	}
	keys, err := p.keys(ctx, m)
	if err != nil {
		return nil, fmt.Errorf("cannot read the provider's keys: %w", err)
	}
	if !slices.ContainsFunc(keys, signed.Verify) {
		return nil, errors.New("none of the provider's keys has signed it")
	}
	said := decodePart(parts[1])
	switch party := said.text("azp"); {
	case workload.CanonicalIssuer(signed.Issuer) != m.Issuer:
		return nil, fmt.Errorf("its claim [iss] is [%s], not [%s]", workload.Excerpt(signed.Issuer), m.Issuer)
	case !slices.Contains(signed.Audiences, p.cfg.ClientID):
		return nil, fmt.Errorf("its claim [aud] does not name the client [%s]", p.cfg.ClientID)
	case party != p.cfg.ClientID && (party != "" || len(signed.Audiences) > 1):
		return nil, fmt.Errorf("its claim [azp] does not name the client [%s]", p.cfg.ClientID)
	case said.text("nonce") != nonce:
		return nil, errors.New("its claim [nonce] belongs to a different sign-in")
	case signed.Subject == "":
		return nil, errors.New("it has no claim [sub]")
	}
	return said, signed.CheckTime(time.Now())
}

func (p *Provider) keys(ctx context.Context, m *metadata) ([]workload.Key, error) {
	var set json.RawMessage
	if err := p.getJSON(ctx, m.Keys, "", &set); err != nil {
		return nil, err
	}
	keys, _, err := workload.ParseKeySet(set)
	return keys, err
}

// decodePart returns the members of a JWT's header or payload, or nil if it is malformed.
func decodePart(part string) (members claims) {
	data, _ := base64.RawURLEncoding.DecodeString(part)
	_ = json.Unmarshal(data, &members)
	return members
}
