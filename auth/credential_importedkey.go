package auth

import (
	"context"
	"crypto/sha256"
	"errors"
	"slices"

	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/model/keyfile"
	"jeton/model/token"
	"jeton/model/workload"
)

// importedKeyCredential is a key of another system. It does not name its token, so its hash finds it.
//
// An import sees only the hash, so it cannot refuse a value that is another credential. Such a copy must
// neither change whose the value is, nor outlive the original. So asKey and recordIn leave it unused.
type importedKeyCredential struct {
	sum     fsm.KeySum
	account string        // that the token must belong to; "" is any
	text    fsm.Sensitive // only if it has the form of a service token or a JWT
}

// asKey returns false for a value that is not an imported key in any state.
func (v Value) asKey(d *Directory) (key importedKeyCredential, ok bool) {
	// Purged OAuth tokens leave no record, so their form decides.
	if v.OAuth.ID != "" && v.OAuth.MayExistAt(d.now()) || peer.IsJoinToken(v.Text.Reveal()) || !keyfile.Fits(v.Text.Reveal()) {
		return key, false
	}
	if _, err := token.ParseEnrollment(v.Text.Reveal()); err == nil {
		return key, false
	}
	key = importedKeyCredential{sum: sha256.Sum256(append(make([]byte, 0, 256), v.Text.Reveal()...)), account: v.account}
	if v.IsJWT || v.Bearer.Name != "" {
		key.text = v.Text
	}
	return key, true
}

// recordIn returns the key's token, even if it has expired, or nil.
func (c *importedKeyCredential) recordIn(d *Directory, state *fsm.State) *fsm.ServiceToken {
	record, ok := state.ImportedToken(c.sum)
	if !ok || c.account != "" && c.account != record.Account || c.isCopy(d, state, record) {
		return nil
	}
	return record
}

// isCopy reports whether the value of the imported token is a different credential.
func (c *importedKeyCredential) isCopy(d *Directory, state *fsm.State, imported *fsm.ServiceToken) bool {
	b, ok := token.ParseBearer(c.text.Reveal())
	if !ok {
		return d.isOfIssuer(state, c.text)
	}
	if imported.Account != b.Account() {
		return true
	}
	proves := BySecret(b.Secret)
	for hash := range state.SecretsAtImports(imported.Account, b.Name) {
		if proves(hash) {
			return true
		}
	}
	// Below feature level 4 there are no receipts.
	named, ok := state.ServiceToken(imported.Account, b.Name)
	return ok && (proves(named.Hash) || named.Previous != nil && proves(named.Previous.Hash))
}

// isOfIssuer reports whether the value is a JWT, valid or not, that names an issuer that is or was
// configured. Deleting an issuer revokes its JWTs, so it must not turn them into keys.
func (d *Directory) isOfIssuer(state *fsm.State, text fsm.Sensitive) bool {
	if !workload.IsJWT(text.Reveal()) {
		return false
	}
	urls := workload.ClaimedIssuerURLs(text.Reveal())
	return len(d.issuers.WithURLs(state, urls)) > 0 || slices.ContainsFunc(urls, state.HadIssuer)
}

func (c *importedKeyCredential) identify(d *Directory, state *fsm.State) (Identity, error) {
	record := c.recordIn(d, state)
	if record == nil {
		return Identity{}, ErrInvalid
	}
	return d.byTokenRecord(state, record, c.proves)
}

func (c *importedKeyCredential) proves(stored fsm.Sensitive) bool {
	sum, ok := fsm.ImportedSum(stored)
	return ok && sum == c.sum
}

// awaitImport brings the state up to date if the value could be an imported key. Its error says why
// this node cannot decide.
func (s *Core) awaitImport(ctx context.Context, v Value) error {
	key, ok := v.asKey(s.Directory)
	if !ok || s.RequireTLS || s.Directory.isOfIssuer(s.State.Current(), v.Text) {
		return nil
	}
	err := s.Replica.Authenticate(ctx, func(state *fsm.State) (bool, error) { return key.recordIn(s.Directory, state) != nil, nil })
	if errors.Is(err, ErrMiss) {
		return nil
	}
	return err
}

// byImportedKey refuses a key without TLS, like any other service token.
func (s *Core) byImportedKey(ctx context.Context, v Value, _ jwtUse) (Identity, error) {
	if s.RequireTLS {
		return Identity{}, &AuthenticationError{Kind: BadBearer}
	}
	a := s.authenticator
	key, _ := v.asKey(s.Directory)
	who, err := a.accept(ctx, &key)
	if errors.Is(err, ErrMiss) {
		return Identity{}, &AuthenticationError{Kind: BadBearer}
	}
	if err != nil {
		return Identity{}, err
	}
	a.uses.NoteToken(who.serviceToken, *who.secret, a.now())
	return who, nil
}

// ByKeySum is the proof of the imported key that has this digest.
func ByKeySum(sum fsm.KeySum) Proof { return (&importedKeyCredential{sum: sum}).proves }
