package console

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/sha256"
	"encoding/base64"
	"slices"
	"strings"

	"jeton/model/account"
	"jeton/model/token"
)

// leak is the data of the page that finds a token by its value. It never has the value.
type leak struct {
	Finding *token.Finding // nil: nothing was looked up yet
	Sealed  string         // the value, for the form that revokes it; "" if the caller cannot
	Link    string         // to the owner's page, if the caller has one
}

// Kind names the kind of a token.
func (leak) Kind(kind token.Kind) string {
	if kind == token.KindJWT {
		return "JWT of a trust"
	}
	return strings.ReplaceAll(string(kind), "_", " ")
}

func (c *console) leakForm(*request) (view, error) {
	return view{"leak", "Leaked token", leak{}}, nil
}

func (c *console) findLeak(r *request) (done, error) {
	value := token.SecretFrom(r.text("value"))
	f, err := c.Store.Tokens.InspectValue(r.Context(), r.who, value)
	if err != nil {
		return done{}, inField("value", err)
	}
	return c.showFinding(r, f, value), nil
}

func (c *console) revokeLeak(r *request) (done, error) {
	value, err := r.unseal(r.PostForm.Get("sealed"))
	if err != nil {
		return done{}, err
	}
	f, err := c.Store.Tokens.RevokeValue(r.Context(), r.who, value)
	for _, f := range append([]token.Finding{f}, f.Others...) {
		if f.Revoked && !f.Previous && f.Kind == token.KindService {
			r.pending += c.fileTokenWarning(r, []string{f.Owner + "/" + f.Name})
		}
	}
	return c.showFinding(r, f, value), err
}

func (c *console) showFinding(r *request, f token.Finding, value token.Secret) done {
	data := leak{Finding: &f}
	revocable := func(f token.Finding) bool { return f.Found && !f.Revoked && c.mayRevoke(r, f) }
	if revocable(f) || slices.ContainsFunc(f.Others, revocable) {
		data.Sealed = r.seal(value)
	}
	if _, err := c.accountNamed(r, f.Owner); err == nil {
		data.Link = accountEditor.link(f.Owner)
	}
	return done{view: view{"leak", "Leaked token", data}}
}

// mayRevoke reports whether RevokeValue would revoke what was found.
func (c *console) mayRevoke(r *request, f token.Finding) bool {
	ofAccount := strings.Contains(f.Owner, "/") && c.permits(r, account.ActionDeleteServiceToken, f.Owner, nil)
	switch f.Kind {
	case token.KindService, token.KindImported:
		return ofAccount
	case token.KindAccess, token.KindRefresh, token.KindSession:
		return ofAccount || r.may(account.ActionInvalidateToken)
	case token.KindEnrollment:
		return f.Advice == "" && ofAccount
	case token.KindJoin:
		return f.Advice == "" && r.may(account.ActionCreateJoinToken)
	case token.KindFile, token.KindJWT:
	}
	return false
}

// seal encrypts a value for a form of this session, so that a saved page does not leak it again.
func (r *request) seal(value token.Secret) string {
	return base64.RawURLEncoding.EncodeToString(r.sealer().Seal(nil, nil, []byte(value.Reveal()), nil))
}

func (r *request) unseal(text string) (token.Secret, error) {
	sealed, _ := base64.RawURLEncoding.DecodeString(text) // Open refuses what is left of bad input
	value, err := r.sealer().Open(nil, nil, sealed, nil)
	if err != nil {
		return token.Secret{}, errForm
	}
	return token.SecretFrom(string(value)), nil
}

func (r *request) sealer() cipher.AEAD {
	key := sha256.Sum256([]byte("seal:" + r.session.Reveal()))
	block, _ := aes.NewCipher(key[:])              // fails only for a key of another size
	aead, _ := cipher.NewGCMWithRandomNonce(block) // fails only for another cipher
	return aead
}
