package oidc

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"jeton/model/workload"
)

// largeToken is a size at which an access token may not fit into the 8 KiB of headers that many servers allow.
const largeToken = 7 << 10

// userinfo returns the claims of userinfo, which may be signed (OpenID Connect Core, section 5.3.2).
// The caller must check sub.
func (p *Provider) userinfo(ctx context.Context, m *metadata, accessToken string) (info claims, err error) {
	const accept = "application/json, application/jwt;q=0.9"
	doc, err := p.fetch(ctx, http.MethodGet, m.Userinfo, http.Header{"Accept": {accept}, "Authorization": {"Bearer " + accessToken}}, "")
	if _, refused := errors.AsType[statusError](err); refused && len(accessToken) > largeToken {
		header := http.Header{"Accept": {accept}, "Content-Type": {"application/x-www-form-urlencoded"}}
		refusal := err
		if doc, err = p.fetch(ctx, http.MethodPost, m.Userinfo, header, url.Values{"access_token": {accessToken}}.Encode()); err != nil {
			return nil, fmt.Errorf("%w, perhaps because its access token of %d bytes is too large for its own server", refusal, len(accessToken))
		}
	}
	if errors.Is(err, errTooLarge) {
		err = fmt.Errorf("%w: %s", err, sizeAdvice)
	}
	if err != nil {
		return nil, err
	}
	jwt := strings.TrimSpace(string(doc.body))
	if doc.mediaType != "application/jwt" && !workload.IsJWT(jwt) {
		if json.Unmarshal(doc.body, &info) != nil {
			return nil, errNotJSON
		}
		return info, nil
	}
	signed, info, err := p.readJWT(ctx, m, jwt)
	if err == nil && !signed.Expires.IsZero() { // unlike an ID token, it need not expire
		err = signed.CheckTime(time.Now())
	}
	return info, err
}
