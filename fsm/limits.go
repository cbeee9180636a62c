package fsm

// LimitsLevel is the feature level from which commands carry limits on the number of records. Only
// Apply can enforce them among concurrent requests. They refuse new records and nothing else, so a
// state above a limit keeps working.
const LimitsLevel = 4

// TokenLimits limit the OAuth tokens of a new token's owner. Zero is no limit.
type TokenLimits struct {
	// All counts every token that is stored.
	All int `json:"all,omitempty"`
	// OfSecret counts as ValidAccessTokens does.
	OfSecret int `json:"of_secret,omitempty"`
	// OfRealm counts the unexpired tokens whose clients are in the same realm as the new one's.
	OfRealm int `json:"of_realm,omitempty"`
}

// reached reports whether the state has no room for the token.
func (l TokenLimits) reached(s *State, t *OAuthToken) bool {
	if l == (TokenLimits{}) {
		return false
	}
	tokens, ofRealm := s.OAuthTokenList(t.Owner.Username, t.Owner.Realm), 0
	for i := 0; ofRealm < l.OfRealm && i < tokens.Len(); i++ {
		if other := tokens.At(i); other.Client.Realm == t.Client.Realm && other.Expires > t.Created {
			ofRealm++
		}
	}
	return l.All > 0 && tokens.Len() >= l.All || l.OfRealm > 0 && ofRealm >= l.OfRealm ||
		l.OfSecret > 0 && s.ValidAccessTokens(t.Owner, t.Created) >= l.OfSecret
}

func hasLimits(c Command) bool {
	switch c := c.(type) {
	case *PutIssuer:
		return c.Limit != 0
	case *CreateOAuthToken:
		return c.Limits != TokenLimits{}
	case *RefreshOAuthToken:
		return c.Limits != TokenLimits{}
	}
	return false
}
