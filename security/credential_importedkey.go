package security

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"strings"

	"jeton/fsm"
	"jeton/internal/safetext"
	"jeton/security/keyfile"
	"jeton/security/token"
	"jeton/security/workload"
)

// importedKeyCredential is a key of another system. It does not name its token, so its hash finds it.
type importedKeyCredential struct {
	sum     fsm.KeySum
	account string // that the token must belong to; "" is any
}

// importedKeyOf returns nil for a value that is too short to be safe. An import of hashes cannot
// refuse such a key, so it is refused here.
func importedKeyOf(value string) *importedKeyCredential {
	if !keyfile.Fits(value) {
		return nil
	}
	return &importedKeyCredential{sum: sha256.Sum256([]byte(value))}
}

func (c *importedKeyCredential) identify(d *directory, state *fsm.State) (Identity, error) {
	record, ok := state.ImportedToken(c.sum)
	if !ok || c.account != "" && c.account != record.Account {
		return Identity{}, errInvalid
	}
	return d.byTokenRecord(state, record, c.proves)
}

func (c *importedKeyCredential) proves(stored fsm.Sensitive) bool {
	sum, ok := fsm.ImportedSum(stored)
	return ok && sum == c.sum
}

// isIn reports whether the state has the key, even if it has expired.
func (c *importedKeyCredential) isIn(state *fsm.State) bool {
	if c == nil {
		return false
	}
	record, ok := state.ImportedToken(c.sum)
	return ok && (c.account == "" || c.account == record.Account)
}

// authenticate judges the value of an Authorization header. An imported key can have any form, also
// that of a token or a JWT, and its callers may send it with any scheme or without one.
func (s *Service) authenticate(ctx context.Context, authorization string, gateway ...GatewayCondition) (Identity, error) {
	value, account := keyIn(authorization)
	if !keyfile.Fits(value) {
		return s.authenticateByForm(ctx, authorization, gateway...)
	}
	state := s.state.Current()
	if state.ImportedKeys() > 0 {
		if c := (importedKeyCredential{sha256.Sum256([]byte(value)), account}); c.isIn(state) && !s.isNative(state, value) && !s.isUser(state, account) {
			return s.byImportedKey(ctx, c, &AuthenticationError{Kind: BadBearer})
		}
	}
	who, err := s.authenticateByForm(ctx, authorization, gateway...)
	if _, refused := errors.AsType[*AuthenticationError](err); !refused {
		return who, err
	}
	// Another node may just have imported the key.
	c := importedKeyCredential{sha256.Sum256([]byte(value)), account}
	if c.isIn(s.state.Current()) || account == "" && !s.looksUp(authorization, value) {
		return s.byImportedKey(ctx, c, err)
	}
	return Identity{}, err
}

// keyIn returns what could be an imported key in an Authorization header. A Basic password is one
// only if the user name is its account, as OAuth clients send it.
func keyIn(authorization string) (value, account string) {
	scheme, value, hasScheme := strings.Cut(authorization, " ")
	switch value = strings.TrimSpace(value); {
	case !hasScheme:
		return authorization, ""
	case !strings.EqualFold(scheme, "Basic"):
		return value, ""
	case len(value) <= maxCredential:
		if name, password, err := parseBasic(value); err == nil && strings.Contains(name, "/") {
			return password.Reveal(), name
		}
	}
	return "", ""
}

// isNative reports whether the value is a valid token of Jeton's. Importing its hash into another
// account must not change whose it is.
func (s *Service) isNative(state *fsm.State, value string) bool {
	c := tokenOf(token.SecretFrom(value))
	if c == nil {
		return false
	}
	_, err := c.identify(s.directory, state)
	return err == nil
}

// isUser reports whether a Basic password under this name is first tried as a user's. Otherwise the
// imported hash of a guess would take over the user's requests, and its last use confirm the guess.
func (s *Service) isUser(state *fsm.State, name string) bool {
	if name == "" {
		return false
	}
	_, inFile := s.directory.fileUser(name)
	_, replicated := state.User(name)
	return inFile || replicated
}

// byPassword keeps a key that was sent as the user name out of the error and the audit log.
func (s *Service) byPassword(ctx context.Context, name string, password token.Secret) (Identity, error) {
	who, err := s.authenticator.byPassword(ctx, name, password)
	if refusal, ok := errors.AsType[*AuthenticationError](err); ok {
		if c := importedKeyOf(name); c != nil && (password.Reveal() == "" || s.state.Current().WasImported(c.sum)) {
			refusal.Principal = safetext.Redacted
		}
	}
	return who, err
}

// looksUp reports whether the value has a form that authenticateByForm looks up. Refusing it has then
// brought the state up to date, and a second round with the leader is not needed.
func (s *Service) looksUp(authorization, value string) bool {
	if scheme, _, _ := strings.Cut(authorization, " "); !strings.EqualFold(scheme, "Bearer") {
		return false
	}
	if workload.IsJWT(value) {
		_, err := workload.Parse(value)
		return err == nil
	}
	c := tokenOf(token.SecretFrom(value))
	_, isAccessToken := c.(*accessTokenCredential)
	return c != nil && (!isAccessToken || s.oauth.settings.Enabled)
}

// byImportedKey refuses a key without TLS, like any other service token.
func (s *Service) byImportedKey(ctx context.Context, c importedKeyCredential, refusal error) (Identity, error) {
	if err := s.CheckTLS(featureAuthentication); err != nil {
		return Identity{}, refusal
	}
	return s.authenticator.byImportedKey(ctx, c, refusal)
}

// byImportedKey returns refusal if the key is not valid.
func (a *authenticator) byImportedKey(ctx context.Context, c importedKeyCredential, refusal error) (Identity, error) {
	who, err := a.accept(ctx, &c)
	if errors.Is(err, errMiss) {
		return Identity{}, refusal
	}
	if err != nil {
		return Identity{}, err
	}
	a.noteUse(who)
	return who, nil
}

// KeyAsBearer is BasicAsBearer for an imported key, which may also be the user name before an empty
// password. A gateway that admits users tries their passwords first, and AuthenticateAtGateway the key
// afterwards. With onlyAccounts no password is tried, so KeyAsBearer asks the leader before it
// concludes that there is no key; its error then says why this node cannot decide.
func (s *Service) KeyAsBearer(ctx context.Context, authorization string, onlyAccounts bool) (string, error) {
	name, key := keyInBasic(authorization)
	c := importedKeyOf(key)
	if c == nil || !onlyAccounts && s.isUser(s.state.Current(), name) {
		return authorization, nil
	}
	if onlyAccounts && !c.isIn(s.state.Current()) {
		err := s.replica.authenticate(ctx, func(state *fsm.State) (bool, error) { return c.isIn(state), nil })
		if err != nil && !errors.Is(err, errMiss) {
			return authorization, err
		}
	}
	if c.isIn(s.state.Current()) {
		return "Bearer " + key, nil
	}
	return authorization, nil
}

// keyInBasic returns the user name of a Basic header, and what a gateway's caller may mean as its key.
func keyInBasic(authorization string) (name, key string) {
	scheme, value, _ := strings.Cut(authorization, " ")
	if !strings.EqualFold(scheme, "Basic") || len(value) > maxCredential {
		return "", ""
	}
	name, password, _ := parseBasic(strings.TrimSpace(value)) // both are empty after an error
	return name, cmp.Or(password.Reveal(), name)
}
