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

	"jeton/model/workload"
)

// verify returns the claims of an ID token.
func (p *Provider) verify(ctx context.Context, m *metadata, idToken, nonce string) (claims, error) {
	if idToken == "" {
		return nil, errors.New("the provider sent none: allow the scope openid for this client")
	}
	signed, said, err := p.readJWT(ctx, m, idToken)
	if err != nil {
		return nil, err
	}
	switch party := said.text("azp"); {
	case party != p.cfg.ClientID && (party != "" || len(signed.Audiences) > 1):
		return nil, fmt.Errorf("its claim [azp] does not name the client [%s]", p.cfg.ClientID)
	case said.text("nonce") != nonce:
		return nil, errors.New("its claim [nonce] belongs to a different sign-in")
	case signed.Subject == "":
		return nil, errors.New("it has no claim [sub]")
	}
	return said, signed.CheckTime(time.Now())
}

// readJWT checks that the provider has signed an ID token or userinfo for this client.
func (p *Provider) readJWT(ctx context.Context, m *metadata, jwt string) (*workload.Signed, claims, error) {
	parts := strings.Split(jwt, ".")
	switch {
	case len(jwt) > maxJWT:
		return nil, nil, fmt.Errorf("it has %d bytes, and the limit is %d: %s", len(jwt), maxJWT, sizeAdvice)
	case len(parts) == 5:
		return nil, nil, errors.New("it is encrypted: remove this client's encryption key at the provider")
	case strings.HasPrefix(decodePart(parts[0]).text("alg"), "HS"):
		return nil, nil, errors.New("it is signed with the client's secret: choose a signing key for this client at the provider")
	}
	signed, err := workload.ParseAnySize(jwt)
	if err == nil {
		err = p.checkSignature(ctx, m, signed)
	}
	switch {
	case err != nil:
		return nil, nil, err
	case workload.CanonicalIssuer(signed.Issuer) != m.Issuer:
		return nil, nil, fmt.Errorf("its claim [iss] is [%s], not [%s]", workload.Excerpt(signed.Issuer), m.Issuer)
	case !slices.Contains(signed.Audiences, p.cfg.ClientID):
		return nil, nil, fmt.Errorf("its claim [aud] does not name the client [%s]", p.cfg.ClientID)
	}
	return signed, decodePart(parts[1]), nil
}

// decodePart returns the members of a JWT's header or payload, or nil if it is malformed.
func decodePart(part string) (members claims) {
	data, _ := base64.RawURLEncoding.DecodeString(part)
	_ = json.Unmarshal(data, &members)
	return members
}
