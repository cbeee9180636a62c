package fsm

func (m *model) applyOAuth(c Command) Code {
	switch c := c.(type) {
	case *CreateOAuthToken:
		if _, taken := m.oauthTokens[c.Token.ID]; taken {
			return Exists
		}
		m.oauthTokens[c.Token.ID] = c.Token
		if m.oauthSince == 0 {
			m.oauthSince = c.Token.Created
		}
	case *RefreshOAuthToken:
		return m.refresh(c)
	case *InvalidateOAuthToken:
		return m.invalidate(c)
	case *InvalidateOAuthTokens:
		for id, t := range m.oauthTokens {
			its := func(username, realm string) bool {
				return (c.Username == "" || c.Username == username) && (c.Realm == "" || c.Realm == realm)
			}
			if !its(t.Owner.Username, t.Owner.Realm) && (t.Refresh != "" || !its(t.Client.Username, t.Client.Realm)) {
				continue
			}
			if c.Now < t.Expires && t.AccessInvalidatedBy == "" {
				t.AccessInvalidatedBy = c.By
			}
			if c.Now < t.Until && t.Refresh != "" && t.Refreshed == 0 && t.RefreshInvalidatedBy == "" {
				t.RefreshInvalidatedBy = c.By
			}
			m.oauthTokens[id] = t
		}
	case *PurgeExpired:
		m.purge(c)
	}
	return OK
}

func (m *model) refresh(c *RefreshOAuthToken) Code {
	old, there := m.oauthTokens[c.ID]
	if !there || old.Refresh != c.Refresh || c.Refresh == "" {
		return NotFound
	}
	if c.Now >= old.Until {
		return Expired
	}
	if old.RefreshInvalidatedBy != "" {
		return Invalidated
	}
	if c.Client != old.Client {
		return NotTheClient
	}
	if old.Refreshed != 0 {
		return Refreshed
	}
	if _, taken := m.oauthTokens[c.New.ID]; taken {
		return Exists
	}
	old.Refreshed = max(1, c.Now)
	m.oauthTokens[old.ID], m.oauthTokens[c.New.ID] = old, c.New
	m.replacementPairs[old.ID] = ReplacementPair{ID: old.ID, At: c.Now, Sealed: c.Sealed}
	return OK
}

func (m *model) invalidate(c *InvalidateOAuthToken) Code {
	t, there := m.oauthTokens[c.ID]
	mark := func(by *string) Code {
		if *by != "" && *by != c.By {
			return Invalidated
		}
		*by = c.By
		m.oauthTokens[c.ID] = t
		return OK
	}
	if there && c.Access != "" && c.Access == t.Access {
		return mark(&t.AccessInvalidatedBy)
	}
	if there && c.Refresh != "" && c.Refresh == t.Refresh {
		return mark(&t.RefreshInvalidatedBy)
	}
	return NotFound
}

func (m *model) purge(c *PurgeExpired) {
	for _, id := range c.OAuthTokens {
		if t, there := m.oauthTokens[id]; there && c.Now >= t.Until {
			delete(m.oauthTokens, id)
		}
	}
	for _, id := range c.ReplacementPairs {
		if n, there := m.replacementPairs[id]; there && n.At < c.ReplacementPairsBefore {
			delete(m.replacementPairs, id)
		}
	}
	for _, k := range c.ServiceTokens {
		key := [2]string{k.Account, k.Name}
		if t, there := m.tokens[key]; there && t.Expires != 0 && t.Expires < c.ServiceTokensBefore {
			delete(m.tokens, key)
		}
	}
}

// rewind covers the records that the model has: no calls, trusts, issuers or outage rows.
func (m *model) rewind(c *RewindTimes) Code {
	code := Unchanged
	for id, t := range m.oauthTokens {
		if t.Created > c.After {
			delete(m.oauthTokens, id)
			code = OK
		}
	}
	for id, pair := range m.replacementPairs {
		if pair.At > c.After {
			delete(m.replacementPairs, id)
			code = OK
		}
	}
	for key, t := range m.tokens {
		if t.LastUsed > c.After {
			t.LastUsed = 0 // all drawn times are in the first hour
			m.tokens[key], code = t, OK
		}
	}
	return code
}
