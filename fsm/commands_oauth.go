package fsm

// CreateOAuthToken adds an OAuth token.
type CreateOAuthToken struct {
	Token OAuthToken `json:"token"`
	// SingleUse is the JWT that is exchanged for the token, if it may be exchanged only once.
	SingleUse *UsedJWT `json:"single_use,omitempty"`
}

func (c *CreateOAuthToken) apply(next *State) Code {
	if _, taken := next.OAuthToken(c.Token.ID); taken {
		return Exists
	}
	if c.SingleUse != nil {
		if _, used := next.UsedJWT(c.SingleUse.Digest); used {
			return Replayed
		}
		next.keepUsed(*c.SingleUse, c.Token.Owner.Username)
	}
	if next.oauthSince == 0 {
		next.oauthSince = c.Token.Created
	}
	next.addOAuthToken(&c.Token)
	return OK
}

// RefreshOAuthToken exchanges a refresh token for a new pair. Of several concurrent
// refreshes one is applied; the others return its ReplacementPair.
type RefreshOAuthToken struct {
	ID      string     `json:"id"`      // of the token to be refreshed
	Refresh Sensitive  `json:"refresh"` // hash of the refresh token that was presented
	Client  Client     `json:"client"`  // who presented it
	Now     int64      `json:"now"`     // Unix milliseconds, by the proposer's clock
	New     OAuthToken `json:"new"`
	Sealed  Sensitive  `json:"sealed"` // the new pair; see ReplacementPair
}

func (c *RefreshOAuthToken) apply(next *State) Code {
	old, there := next.OAuthToken(c.ID)
	_, taken := next.OAuthToken(c.New.ID)
	switch {
	case !there || old.Refresh == "" || old.Refresh != c.Refresh:
		return NotFound
	case old.Until <= c.Now:
		return Expired
	case old.RefreshInvalidatedBy != "":
		return Invalidated
	case old.Client != c.Client:
		return NotTheClient
	case old.Refreshed != 0:
		return Refreshed
	case taken:
		return Exists
	}
	spent := *old
	spent.Refreshed = max(c.Now, 1) // one use, whatever the proposer's clock says
	next.putOAuthToken(&spent)
	next.putOAuthToken(&c.New)
	next.replacementPairs = put(next.replacementPairs, &ReplacementPair{ID: c.ID, At: c.Now, Sealed: c.Sealed})
	return OK
}

// InvalidateOAuthToken invalidates an access token or a refresh token. The other token of
// the pair stays valid.
type InvalidateOAuthToken struct {
	ID      string    `json:"id"`
	Access  Sensitive `json:"access,omitempty"`  // hash of the access token, or
	Refresh Sensitive `json:"refresh,omitempty"` // hash of the refresh token
	By      string    `json:"by"`                // id of the request, never empty
}

func (c *InvalidateOAuthToken) apply(next *State) Code {
	t, there := next.OAuthToken(c.ID)
	if !there {
		return NotFound
	}
	invalid := *t
	var by *string
	switch {
	case c.Access != "" && c.Access == t.Access:
		by = &invalid.AccessInvalidatedBy
	case c.Refresh != "" && c.Refresh == t.Refresh:
		by = &invalid.RefreshInvalidatedBy
	default:
		return NotFound
	}
	switch *by {
	case "":
		*by = c.By
		next.putOAuthToken(&invalid)
	case c.By: // the same request was applied before
	default:
		return Invalidated
	}
	return OK
}

// InvalidateOAuthTokens invalidates all valid tokens of a user, and those that the user
// created while running as another user.
type InvalidateOAuthTokens struct {
	Username string `json:"username,omitempty"` // "" is everybody of the realm
	Realm    string `json:"realm,omitempty"`    // "" is every realm
	By       string `json:"by"`                 // id of the request, never empty
	Now      int64  `json:"now"`                // Unix milliseconds, by the proposer's clock
}

func (c *InvalidateOAuthTokens) apply(next *State) Code {
	for t := range next.OAuthTokens() {
		if !c.names(t.Owner.Username, t.Owner.Realm) && !(t.createdByRunAs() && c.names(t.Client.Username, t.Client.Realm)) {
			continue
		}
		access := t.AccessInvalidatedBy == "" && t.Expires > c.Now
		refresh := t.Refresh != "" && t.RefreshInvalidatedBy == "" && t.Refreshed == 0 && t.Until > c.Now
		if !access && !refresh {
			continue
		}
		invalid := *t
		if access {
			invalid.AccessInvalidatedBy = c.By
		}
		if refresh {
			invalid.RefreshInvalidatedBy = c.By
		}
		next.putOAuthToken(&invalid)
	}
	return OK
}

func (c *InvalidateOAuthTokens) names(username, realm string) bool {
	return (c.Username == "" || c.Username == username) && (c.Realm == "" || c.Realm == realm)
}

// PurgeExpired drops expired records. The command lists them, a bounded number at a time;
// a record that has not expired at the command's time stays.
type PurgeExpired struct {
	Now int64 `json:"now"` // Unix milliseconds, by the proposer's clock
	// OAuthTokens are ids of tokens whose Until has passed.
	OAuthTokens []string `json:"oauth_tokens,omitempty"`
	// ReplacementPairs are ids of pairs that were created before ReplacementPairsBefore.
	ReplacementPairs       []string `json:"successions,omitempty"`
	ReplacementPairsBefore int64    `json:"successions_before,omitempty"`
	// ServiceTokens are tokens that expired before ServiceTokensBefore.
	ServiceTokens       []TokenKey `json:"service_tokens,omitempty"`
	ServiceTokensBefore int64      `json:"service_tokens_before,omitempty"`
	// UsedJWTs are digests of JWTs whose Until has passed.
	UsedJWTs []string `json:"used_jwts,omitempty"`
}

// TokenKey names one service token.
type TokenKey struct {
	Account string `json:"account"`
	Name    string `json:"name"`
}

func (c *PurgeExpired) apply(next *State) Code {
	for _, id := range c.OAuthTokens {
		if t, there := next.OAuthToken(id); there && t.Until <= c.Now {
			next.removeOAuthToken(next.draft, t)
		}
	}
	for _, id := range c.ReplacementPairs {
		if s, there := next.ReplacementPair(id); there && s.At < c.ReplacementPairsBefore {
			next.replacementPairs = remove(next.replacementPairs, id)
		}
	}
	for _, k := range c.ServiceTokens {
		if t, there := next.ServiceToken(k.Account, k.Name); there && t.Expires != 0 && t.Expires < c.ServiceTokensBefore {
			next.removeServiceToken(t)
		}
	}
	for _, digest := range c.UsedJWTs {
		if u, there := next.UsedJWT(digest); there && u.Until <= c.Now {
			next.usedJWTs = removeCharged(next, next.usedJWTs, u)
		}
	}
	return OK
}
