package httpapi

import (
	"context"
	"encoding/json"

	"jeton/auth"
)

type authentication struct {
	Username            string          `json:"username"`
	Roles               []string        `json:"roles"`
	FullName            *string         `json:"full_name"`
	Email               *string         `json:"email"`
	Token               *presentedToken `json:"token,omitempty"`
	Metadata            json.RawMessage `json:"metadata"`
	Enabled             bool            `json:"enabled"`
	AuthenticationRealm auth.Realm      `json:"authentication_realm"`
	LookupRealm         auth.Realm      `json:"lookup_realm"`
	AuthenticationType  string          `json:"authentication_type"`
}

// presentedToken has no name for a user's access token.
type presentedToken struct {
	*auth.TokenRef
	ManagedBy string `json:"managed_by,omitempty"`
}

// presentedTokenOf returns nil if the response has no token. The legacy formats lack managed_by.
func presentedTokenOf(who auth.Identity, m media) *presentedToken {
	switch {
	case who.Type == auth.TypeToken && !m.legacy():
		return &presentedToken{who.Token, "elasticsearch"}
	case who.Token != nil:
		return &presentedToken{TokenRef: who.Token}
	}
	return nil
}

func (s *server) authenticate(ctx context.Context, r *request) (answer, error) {
	who, err := s.auth.WhoAmI(ctx, r.who)
	if err != nil {
		return answer{}, err
	}
	return ok(authenticationOf(who, r.media)), nil
}

// authenticationOf returns the response for an identity. Enabled is always true, because a
// disabled user cannot authenticate. The two realms differ if the caller runs as another user.
func authenticationOf(who auth.Identity, m media) authentication {
	a := authentication{
		Username:            who.Username,
		Roles:               orEmpty(who.Roles),
		FullName:            who.FullName,
		Email:               who.Email,
		Token:               presentedTokenOf(who, m),
		Metadata:            who.Metadata,
		Enabled:             true,
		AuthenticationRealm: who.AuthenticationRealm(),
		LookupRealm:         who.Realm,
		AuthenticationType:  who.Type,
	}
	if a.Metadata == nil {
		a.Metadata = json.RawMessage("{}")
	}
	return a
}
