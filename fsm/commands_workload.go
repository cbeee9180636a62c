package fsm

import "slices"

// PutIssuer adds or replaces an issuer.
type PutIssuer struct {
	// Issuer has a new ID, and the caller and the time of this change, even if the issuer exists.
	// Its Version and what describes fetches are ignored, and so are Keys that are not pasted.
	Issuer Issuer    `json:"issuer"`
	If     Condition `json:"if,omitempty"`
	// Checked is the TrustsDigest of the state in which the issuer's trusts were checked against a
	// new URL or preset. If it differs, the outcome of such a change is Changed.
	Checked string `json:"checked,omitempty"`
	// Limit, if set, is the number of issuers at which the outcome for a new one is Full. Only Apply
	// can enforce it among concurrent requests.
	Limit int `json:"limit,omitempty"`
	// By is added to the Writers.
	By Creator `json:"by,omitzero"`
}

func (c *PutIssuer) apply(next *State) Code {
	known, there := next.Issuer(c.Issuer.Name)
	switch {
	case !holds(c.If, known):
		return PreconditionFailed
	case !there && c.Limit > 0 && next.Counts().Issuers >= c.Limit:
		return Full
	case !there:
		known = &Issuer{Created: c.Issuer.Created, Creator: c.Issuer.Creator}
	case known.ETag() == c.Issuer.ETag():
		return Unchanged
	case c.Checked != "" && !known.SamePlatform(&c.Issuer) && c.Checked != next.TrustsDigest(known.Name):
		return Changed
	}
	issuer := c.Issuer
	issuer.Version, issuer.Created, issuer.Creator = known.Version+1, known.Created, known.Creator
	issuer.Writers = known.Writers.with(c.By, known.Creator)
	issuer.FetchError, issuer.FetchFailed = "", 0
	if there && known.URL == issuer.URL && known.Audience == issuer.Audience {
		issuer.ID = known.ID
	}
	if issuer.Pasted {
		issuer.Keys, issuer.Confirmed = known.dated(issuer.Keys, c.Issuer.Created), c.Issuer.Created
	} else {
		issuer.inheritKeys(known)
	}
	next.issuers = put(next.issuers, &issuer)
	next.keepOriginals()
	return created(there)
}

// SamePlatform reports whether a trust of this issuer admits the same workloads at the other.
func (i *Issuer) SamePlatform(other *Issuer) bool {
	return i.URL == other.URL && i.Preset == other.Preset
}

// inheritKeys gives the issuer the keys of the one that it replaces, but only if they were fetched
// from the same source.
func (i *Issuer) inheritKeys(previous *Issuer) {
	i.Keys, i.Confirmed = nil, 0
	if !previous.Pasted && previous.URL == i.URL && previous.JWKSURL == i.JWKSURL {
		i.Keys, i.Confirmed = previous.Keys, previous.Confirmed
	}
}

// dated returns the keys with Added: that of the issuer's present key, or now for a new one.
func (i *Issuer) dated(keys []IssuerKey, now int64) (dated []IssuerKey) {
	for _, k := range keys {
		k.Added = now
		if present, there := i.Key(k.Thumbprint); there {
			k.Added = present.Added
		}
		dated = append(dated, k)
	}
	return dated
}

// SetIssuerKeys replaces an issuer's keys by those that were fetched.
type SetIssuerKeys struct {
	Name string `json:"name"`
	// ID and Version are those of the record that was read before the fetch, so that a slow fetch
	// cannot bring back a key that was withdrawn meanwhile.
	ID      string      `json:"id"`
	Version uint64      `json:"version"`
	Keys    []IssuerKey `json:"keys"`
	Now     int64       `json:"now"` // Unix milliseconds, by the proposer's clock
}

func (c *SetIssuerKeys) apply(next *State) Code {
	return next.recordFetch(c.Name, c.ID, c.Version, func(i *Issuer) {
		i.Keys, i.Confirmed = i.dated(c.Keys, c.Now), c.Now
	})
}

// NoteIssuerFetch records a fetch that changes no key, and so revokes nothing: it has failed, or
// has confirmed the keys.
type NoteIssuerFetch struct {
	Name    string `json:"name"`
	ID      string `json:"id"`      // as in SetIssuerKeys
	Version uint64 `json:"version"` // as in SetIssuerKeys
	Error   string `json:"error,omitempty"`
	Now     int64  `json:"now"` // Unix milliseconds, by the proposer's clock
}

func (c *NoteIssuerFetch) apply(next *State) Code {
	return next.recordFetch(c.Name, c.ID, c.Version, func(i *Issuer) {
		if c.Error == "" {
			i.Confirmed = c.Now
		} else {
			i.FetchError, i.FetchFailed = c.Error, c.Now
		}
	})
}

func (s *State) recordFetch(name, id string, version uint64, change func(*Issuer)) Code {
	known, there := s.Issuer(name)
	switch {
	case !there:
		return NotFound
	case known.ID != id || known.Version != version || known.Pasted:
		return Changed
	}
	issuer := *known
	issuer.Version, issuer.FetchError, issuer.FetchFailed = version+1, "", 0
	change(&issuer)
	s.issuers = put(s.issuers, &issuer)
	return OK
}

// HasKeys reports whether the issuer has exactly these keys, in whatever order.
func (i *Issuer) HasKeys(keys []IssuerKey) bool {
	return slices.Equal(keyDigests(i.Keys), keyDigests(keys))
}

// DeleteIssuer removes an issuer. One with trusts is removed only with Force, and its trusts
// with it: a later issuer of the same name must not inherit them.
type DeleteIssuer struct {
	Name  string    `json:"name"`
	Force bool      `json:"force,omitempty"`
	If    Condition `json:"if,omitempty"`
}

func (c *DeleteIssuer) apply(next *State) Code {
	known, there := next.Issuer(c.Name)
	switch {
	case !holds(c.If, known):
		return PreconditionFailed
	case !there:
		return NotFound
	case !c.Force && nonEmpty(next.TrustsOfIssuer(c.Name)):
		return HasTrusts
	}
	next.removeTrusts(next.TrustsOfIssuer(c.Name))
	next.issuers = remove(next.issuers, c.Name)
	return OK
}

// PutTrust adds or replaces a trust. Its outcome is NotFound if the account does not exist.
type PutTrust struct {
	// Trust has a new ID, and the caller and the time of this change. They are ignored if only the
	// description changes.
	Trust Trust `json:"trust"`
	// IssuerIf is what the issuer must be: the trust was validated against it.
	IssuerIf Condition `json:"issuer_if,omitempty"`
	// BuiltIn: the account is built in, so it has no record.
	BuiltIn bool      `json:"built_in,omitempty"`
	If      Condition `json:"if,omitempty"`
}

func (c *PutTrust) apply(next *State) Code {
	known, there := next.Trust(c.Trust.Account, c.Trust.Name)
	_, hasAccount := next.ServiceAccount(c.Trust.Account)
	issuer, hasIssuer := next.Issuer(c.Trust.Issuer)
	switch {
	case !holds(c.If, known):
		return PreconditionFailed
	case !hasAccount && !c.BuiltIn:
		return NotFound
	case !hasIssuer:
		return NoIssuer
	case !holds(c.IssuerIf, issuer):
		return Changed
	case there && known.ETag() == c.Trust.ETag():
		return Unchanged
	}
	trust := c.Trust
	if there {
		trust.Writers = next.writersAfter(known, &trust)
		described := *known
		described.Description = trust.Description
		if described.ETag() == trust.ETag() {
			trust = described
		}
	}
	next.setTrusts(putCharged(next, nil, next.trusts, &trust))
	return created(there)
}

// DeleteTrust removes a trust.
type DeleteTrust struct {
	Account string    `json:"account"`
	Name    string    `json:"name"`
	If      Condition `json:"if,omitempty"`
}

func (c *DeleteTrust) apply(next *State) Code {
	known, there := next.Trust(c.Account, c.Name)
	switch {
	case !holds(c.If, known):
		return PreconditionFailed
	case !there:
		return NotFound
	}
	next.setTrusts(removeCharged(next, next.trusts, known))
	return OK
}
