package fsm

// CreateServiceToken adds a token whose name must be free in its account.
type CreateServiceToken struct {
	Token ServiceToken `json:"token"`
	// UserManaged: the account is user-managed and must still exist.
	UserManaged bool `json:"user_managed,omitempty"`
	// Roles, if not nil, are those that the account must still have. They are no part of
	// the token. Only the first release wrote them, and the second cannot read them.
	Roles []string `json:"roles,omitempty"`
	// Enrollment is set if the token awaits one.
	Enrollment *EnrollmentString `json:"enrollment,omitempty"`
}

func (c *CreateServiceToken) apply(next *State) Code {
	if _, there := next.ServiceAccount(c.Token.Account); c.UserManaged && !there {
		return NotFound
	}
	if c.UserManaged && c.Roles != nil && !next.hasRoles(c.Token.Account, c.Roles) {
		return NotFound
	}
	if _, taken := next.ServiceToken(c.Token.Account, c.Token.Name); taken {
		return Exists
	}
	if _, imported := c.Token.ImportedSum(); imported {
		return Incomplete // only ImportServiceTokens keeps such keys unique
	}
	next.addServiceToken(next.tracked(c.Token))
	next.setEnrollmentString(&c.Token, c.Enrollment)
	return OK
}

// DeleteServiceToken removes a token.
type DeleteServiceToken struct {
	Account string `json:"account"`
	Name    string `json:"name"`
	// ID, if set, is the id that the token must have.
	ID string `json:"id,omitempty"`
}

func (c *DeleteServiceToken) apply(next *State) Code {
	t, there := next.ServiceToken(c.Account, c.Name)
	if !there || c.ID != "" && t.ID != c.ID {
		return NotFound
	}
	next.removeServiceToken(t)
	return OK
}

// RotateServiceToken gives a token a new secret. The previous one stays valid until
// PreviousUntil; the one before that ends at once. Nobody has the secret of a token that awaits its
// enrollment, so the one before takes its place.
type RotateServiceToken struct {
	Account       string    `json:"account"`
	Name          string    `json:"name"`
	ID            string    `json:"id"`             // that the token must have
	Hash          Sensitive `json:"hash"`           // of the new secret
	PreviousUntil int64     `json:"previous_until"` // Unix milliseconds; 0: it ends at once
	// Expires, if not nil, is the token's new expiration; 0 is never. It does not extend the life
	// of the previous secret.
	Expires *int64 `json:"expires,omitempty"`
	// Lifetime, in milliseconds, makes the new secret renewable. The previous secret never is.
	Lifetime int64 `json:"lifetime,omitempty"`
	// GivenTo gets the new secret. It is zero if the proposer was below PeopleLevel.
	GivenTo Creator `json:"given_to,omitzero"`
	// Enrollment, with a Lifetime, makes the token await one.
	Enrollment *EnrollmentString `json:"enrollment,omitempty"`
	// If is the ETag of the token from which Expires and Lifetime were derived.
	If Condition `json:"if,omitempty"`

	// With UserManaged, the account must still exist and have these Roles. Only the first
	// release wrote the two fields, and the second cannot read them.
	UserManaged bool      `json:"user_managed,omitempty"`
	Roles       *[]string `json:"roles,omitempty"` // a pointer keeps the type comparable
}

func (c *RotateServiceToken) apply(next *State) Code {
	t, there := next.ServiceToken(c.Account, c.Name)
	if !there || t.ID != c.ID {
		return NotFound
	}
	if t.Hash == c.Hash {
		return OK // applied before, by a proposal whose outcome was dropped
	}
	if !holds(c.If, t) {
		return PreconditionFailed
	}
	if c.rolesChanged(next) {
		return NotFound
	}
	if _, imported := ImportedSum(c.Hash); imported {
		return Incomplete // as in CreateServiceToken
	}
	rotated := *t
	rotated.Hash, rotated.Previous, rotated.Renewal = c.Hash, nil, nil
	rotated.GivenTo, rotated.Tracked = c.GivenTo, t.Tracked && c.GivenTo != Creator{}
	if c.Lifetime != 0 {
		rotated.Renewal = &Renewal{Lifetime: c.Lifetime, Enrollment: Enrollment{Awaited: c.Enrollment != nil}}
	}
	if c.PreviousUntil != 0 {
		rotated.Previous = &PreviousSecret{Hash: t.Hash, Until: c.PreviousUntil, GivenTo: t.GivenTo}
	}
	if c.Expires != nil {
		rotated.Expires = *c.Expires
		if rotated.Previous != nil && t.Expires != 0 {
			rotated.Previous.Until = min(c.PreviousUntil, t.Expires)
		}
	}
	if t.Enrollment().Awaited {
		rotated.Previous = t.Previous.endingBy(c.PreviousUntil)
	}
	next.replaceSecrets(t, &rotated)
	next.setEnrollmentString(t, c.Enrollment)
	return OK
}

// endingBy returns the secret, which may be nil, with an end that is no later than until. That of 0 is at once.
func (p *PreviousSecret) endingBy(until int64) *PreviousSecret {
	if p == nil || until == 0 {
		return nil
	}
	shortened := *p
	shortened.Until = min(p.Until, until)
	return &shortened
}

// NoteTokenUses records when one node last saw tokens being used.
type NoteTokenUses struct {
	Uses   []TokenUse `json:"uses"`
	Trusts []TokenUse `json:"trusts,omitempty"`
	// OldKeys are uses of imported keys in their grace period.
	OldKeys []TokenUse `json:"old_keys,omitempty"`
	// OldValues are uses of any previous secret. Each has the token's OldValueID as its ID.
	OldValues []TokenUse `json:"old_values,omitempty"`
}

// TokenUse is when a token or a trust was last used.
type TokenUse struct {
	Account string `json:"account"`
	Name    string `json:"name"`
	ID      string `json:"id"`
	At      int64  `json:"at"` // Unix milliseconds
}

func (c *NoteTokenUses) apply(next *State) Code {
	for _, u := range c.Uses {
		t, there := next.ServiceToken(u.Account, u.Name)
		if !there || t.ID != u.ID || t.LastUsed >= u.At {
			continue
		}
		used := *t
		used.LastUsed = u.At
		next.putServiceToken(&used)
	}
	next.noteOldValues(c.OldKeys, (*ServiceToken).OldKeyUsedAt)
	next.noteOldValues(c.OldValues, (*ServiceToken).OldValueUsedAt)
	for _, u := range c.Trusts {
		t, there := next.Trust(u.Account, u.Name)
		if !there || t.ID != u.ID || t.LastUsed >= u.At {
			continue
		}
		used := *t
		used.LastUsed = u.At
		next.trusts = put(next.trusts, &used) // TrustsVersion stays
	}
	return OK
}
