package fsm

import "iter"

// Issuer returns the issuer of that name.
func (s *State) Issuer(name string) (*Issuer, bool) { return get(s.issuers, name) }

// Issuers yields all issuers in the order of their names.
func (s *State) Issuers() iter.Seq[*Issuer] { return walk(s.issuers, "") }

// Trust returns the trust of that account (NAMESPACE/SERVICE) and name.
func (s *State) Trust(account, name string) (*Trust, bool) {
	return get(s.trusts, tokenKey(account, name))
}

// Trusts yields an account's trusts in the order of their names.
func (s *State) Trusts(account string) iter.Seq[*Trust] { return walk(s.trusts, account+"/") }

// AllTrusts yields every account's trusts in the order of ACCOUNT/NAME.
func (s *State) AllTrusts() iter.Seq[*Trust] { return walk(s.trusts, "") }

// TrustList is Trusts as a List, or AllTrusts if account is "".
func (s *State) TrustList(account string) List[*Trust] {
	if account != "" {
		account += "/"
	}
	return listOf(s.trusts, account)
}

// TrustsOfIssuer yields the trusts that name the issuer. It reads all trusts.
func (s *State) TrustsOfIssuer(name string) iter.Seq[*Trust] {
	return func(yield func(*Trust) bool) {
		each(s.trusts, func(t *Trust) bool { return t.Issuer != name || yield(t) })
	}
}

// TrustsDigest identifies the trusts of an issuer, and the URL and preset for which they were made.
// The issuer need not exist. It reads all trusts.
func (s *State) TrustsDigest(issuer string) string {
	var parts []string
	if i, there := s.Issuer(issuer); there {
		parts = []string{i.URL, i.Preset}
	}
	for t := range s.TrustsOfIssuer(issuer) {
		parts = append(parts, t.ID)
	}
	return etag(parts)
}

// UsedJWT returns the record of the JWT with that digest.
func (s *State) UsedJWT(digest string) (*UsedJWT, bool) { return get(s.usedJWTs, digest) }

// UsedJWTs yields all used JWTs in the order of their digests.
func (s *State) UsedJWTs() iter.Seq[*UsedJWT] { return walk(s.usedJWTs, "") }

// TokenSettings are the settings for tokens that all nodes share.
func (s *State) TokenSettings() TokenSettings {
	if s.tokenSettings == nil {
		return TokenSettings{}
	}
	return *s.tokenSettings
}

// setTokenSettings keeps no record of unset settings, as in the states of earlier releases.
func (s *State) setTokenSettings(settings TokenSettings) {
	if len(settings.Audiences) == 0 {
		settings.Audiences = nil // as after a snapshot
	}
	s.tokenSettings = &settings
	if settings.Issuer == "" && settings.Audiences == nil && settings.MaxLifetime == 0 {
		s.tokenSettings = nil
	}
}

// IssuersVersion is a key for what is derived from the issuers. Two states with equal versions
// have the same issuers.
type IssuersVersion struct{ issuers *tree[*Issuer] }

// IssuersVersion changes with every issuer, also when its keys are confirmed.
func (s *State) IssuersVersion() IssuersVersion { return IssuersVersion{s.issuers} }

// TrustsVersion is a key for what is derived from the trusts. Two states with equal versions
// have the same trusts, apart from LastUsed.
type TrustsVersion struct{ trusts *tree[*Trust] }

// TrustsVersion changes with every trust, but not when a use is recorded.
func (s *State) TrustsVersion() TrustsVersion { return s.trustsVersion }

func (s *State) setTrusts(trusts *tree[*Trust]) {
	s.trusts, s.trustsVersion = trusts, TrustsVersion{trusts}
}

func (s *State) removeTrusts(trusts iter.Seq[*Trust]) {
	for t := range trusts {
		s.setTrusts(removeCharged(s, s.trusts, t))
	}
}

func nonEmpty[T any](records iter.Seq[T]) bool {
	for range records {
		return true
	}
	return false
}
