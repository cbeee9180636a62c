package auth

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"strings"
	"unicode"
	"unicode/utf8"

	"jeton/fsm"
	"jeton/internal/codes"
	"jeton/model/account"
	"jeton/model/lifetime"
	"jeton/model/token"
	"jeton/model/workload"
)

// Cause says why a request was refused. It is for the audit log, the service's owner and its guards, and never
// for the caller. It is looked up after the refusal, so it decides nothing and costs admitted requests nothing.
type Cause struct {
	Reason string
	// owner and tokenName are set only if the caller's secret is right.
	owner, tokenName string
	isAccount        bool   // owner is a service account
	service          string // to which the owner's token is confined
	// Fingerprint and claimed describe any other value. claimed is the ACCOUNT/TOKEN that it names.
	Fingerprint, Claimed string
}

// CauseFor returns the cause for refusing a caller who has shown its secret.
func CauseFor(why string, who Identity) Cause {
	c := Cause{Reason: why, owner: who.Username, isAccount: who.ServiceAccount, service: who.Service}
	if who.Token != nil {
		c.tokenName = who.Token.Name
	}
	return c
}

// CallerAt returns the owner if it is a service account, or a person who has asked for a token for that service.
// The owner of a service learns nothing about other users.
func (c Cause) CallerAt(service string) (name, tokenName string) {
	if !c.isAccount && c.service != service {
		return "", ""
	}
	return c.owner, c.tokenName
}

// NoLongerValid refuses a caller whose credential has become invalid during its request.
func NoLongerValid(who Identity) error {
	why := codes.ReasonRevoked
	if who.Expires != 0 && who.Expires <= who.directory.now().UnixMilli() {
		why = codes.ReasonExpired
	}
	return &AuthenticationError{Kind: TokenExpired, Principal: who.Username, cause: CauseFor(why, who)}
}

// CauseOf returns the cause of an *AuthenticationError or a *PermissionError.
func CauseOf(refusal error) Cause {
	if e, ok := errors.AsType[*PermissionError](refusal); ok {
		return CauseFor(cmp.Or(e.Code, codes.ReasonNoPrivilege), e.Caller)
	}
	e, ok := errors.AsType[*AuthenticationError](refusal)
	if !ok {
		return Cause{Reason: codes.ReasonUnavailable}
	}
	c := e.cause
	c.Reason = cmp.Or(c.Reason, usualReasons[e.Kind], codes.ReasonUnknownCredential)
	return c
}

// usualReasons apply if nothing more is known about a refused credential.
var usualReasons = map[AuthenticationKind]string{
	MissingCredentials: codes.ReasonNoCredential,
	BadScheme:          codes.ReasonMalformedCredential,
	TokenExpired:       codes.ReasonExpired,
	BadJWT:             codes.ReasonUntrustedJWT,
	NotTried:           codes.ReasonMisconfigured,
}

// withCause adds the cause to the refusal of what a caller has presented. It returns other errors unchanged.
func (s *Core) withCause(p *presentation, err error) error {
	refused, ok := errors.AsType[*AuthenticationError](err)
	if !ok || refused.cause.Reason != "" || refused.Kind == NotTried || p.Text == "" {
		return err
	}
	state, explained := s.State.Current(), *refused
	switch k := p.kindIn(s.Directory, state); {
	case refused.Kind == BadUser, k == unknownKind && (p.hasPassword || p.scheme == schemeBasic):
		explained.cause.Reason = codes.ReasonUnknownCredential // a password gets no fingerprint
	case strings.EqualFold(p.Text.Reveal(), "Bearer"): // what is left of a header whose variable was empty
		explained.cause.Reason = codes.ReasonNoCredential
	default:
		if explained.cause = s.lookUpCause(state, k, p.Value); explained.cause.owner == "" {
			explained.cause.Fingerprint, explained.cause.Claimed = Fingerprint(state, p.Text.Reveal()), claimOf(p.Bearer)
		}
		if explained.cause.Reason == "" && refused.Kind == BadScheme { // any scheme may carry an imported key
			explained.cause.Reason = codes.ReasonUnknownCredential
		}
	}
	return &explained
}

// mayHoldPassword reports whether a value is NAME:PASSWORD: plain, percent-encoded or in base64, and also
// in quotes or after a second scheme, as in "Bearer Basic …".
func mayHoldPassword(value string) bool {
	if strings.Contains(value, ":") || strings.Contains(strings.ToUpper(value), "%3A") {
		return true
	}
	encoded := strings.Trim(value[strings.LastIndexByte(value, ' ')+1:], `"'=`)
	name, password, err := parseBasic(strings.NewReplacer("-", "+", "_", "/").Replace(encoded))
	// Service tokens and many random keys also decode to bytes with a colon, but not to text. A password
	// may be in Latin-1, so a name that is too long to be chance is enough.
	const unlikelyName = 4
	return err == nil && utf8.ValidString(name) && !strings.ContainsFunc(name, unicode.IsControl) &&
		(len(name) >= unlikelyName || utf8.ValidString(password.Reveal()))
}

// lookUpCause returns what the state knows about a refused value of that kind, which may be nothing.
func (s *Core) lookUpCause(state *fsm.State, k *kind, v Value) Cause {
	switch {
	case k.name == token.KindImported && s.RequireTLS:
		return Cause{Reason: codes.ReasonMisconfigured}
	case k.name == token.KindImported:
		key, _ := v.asKey(s.Directory)
		return s.causeOfToken(state, key.recordIn(s.Directory, state), key.proves)
	case k.name == token.KindService:
		t, _ := state.ServiceToken(v.Bearer.Account(), v.Bearer.Name)
		return s.causeOfToken(state, t, BySecret(v.Bearer.Secret))
	case k.name == token.KindAccess:
		if t, exists := state.OAuthToken(v.OAuth.ID); exists && SameHash(t.Access, token.SecretFrom(v.Text.Reveal())) {
			return s.causeOfAccessToken(state, t)
		}
	case k.name == token.KindJWT:
		if jwt, err := workload.Parse(v.Text.Reveal()); err == nil && !jwt.Expires.IsZero() && !s.now().Before(jwt.Expires) {
			return Cause{Reason: codes.ReasonExpired}
		}
	}
	return Cause{}
}

// causeOfToken is zero unless the proof fits a secret of the token, which may be nil. It notes that an expired
// token is still being sent.
func (s *Core) causeOfToken(state *fsm.State, t *fsm.ServiceToken, proves Proof) Cause {
	isCurrent := t != nil && proves(t.Hash)
	if !isCurrent && (t == nil || t.Previous == nil || !proves(t.Previous.Hash)) {
		return Cause{}
	}
	c := Cause{Reason: codes.ReasonRevoked, owner: t.Account, tokenName: t.Name, isAccount: true}
	switch a, exists := state.ServiceAccount(t.Account); {
	case exists && a.Disabled:
		c.Reason = codes.ReasonAccountDisabled
	case !exists && account.BuiltInNamed(t.Account) == nil: // deleting an account revokes its tokens
	case !isCurrent:
		c.Reason = codes.ReasonRotated
	case lifetime.HasExpired(t, s.now()):
		c.Reason = codes.ReasonExpired
		s.expiredUses.Note(t, s.BudgetOf(state, t.Account), s.now())
	}
	return c
}

func (s *Core) causeOfAccessToken(state *fsm.State, t *fsm.OAuthToken) Cause {
	c := Cause{Reason: codes.ReasonRevoked, owner: t.Owner.Username, isAccount: t.Owner.Realm == RealmServiceAccount.Name, service: t.Service}
	p := parentOf(t.Owner)
	_, refusal := p.owner(s.Directory, state)
	switch {
	case errors.Is(refusal, ErrDisabled):
		c.Reason = codes.ReasonAccountDisabled
	case t.AccessInvalidatedBy != "":
	case t.Expires <= s.now().UnixMilli():
		c.Reason = codes.ReasonExpired
	case errors.Is(refusal, ErrNoRole):
		c.Reason = codes.ReasonNoRole
	case refusal == nil: // it is valid, but not here
		c.Reason = codes.ReasonWrongAudience
	}
	switch parent := p.credential.(type) {
	case *trustCredential:
		c.tokenName = parent.Name
	case *fileTokenCredential:
		c.tokenName = parent.name
	case *serviceTokenCredential:
		if c.tokenName = parent.name; c.Reason == codes.ReasonRevoked && t.AccessInvalidatedBy == "" {
			record, _ := state.ServiceToken(parent.account, parent.name)
			c.Reason = cmp.Or(s.causeOfToken(state, record, parent.proof).Reason, c.Reason)
		}
	}
	return c
}

// maxClaim bounds the names that a stranger can have stored, in bytes.
const maxClaim = 128

// claimOf returns the ACCOUNT/TOKEN that a value names, or "". It is the same whether or not they exist.
func claimOf(b token.Bearer) string {
	if !token.ValidName(b.Name) || account.CheckServiceName(b.Namespace, b.Service) != nil && account.BuiltInNamed(b.Account()) == nil {
		return ""
	}
	if name := b.QualifiedName(); len(name) <= maxClaim && !token.HasSecret(name) {
		return name
	}
	return ""
}

// Fingerprint tells values apart. Nobody can compute it without the cluster's key, so each guess needs a
// request to a node. A password gets none, because InspectValue would confirm guesses of it.
func Fingerprint(state *fsm.State, value string) string {
	const digits = 12
	if mayHoldPassword(value) {
		return ""
	}
	mac := KeyedHash(state, "fingerprint", value)
	return mac[:min(len(mac), digits)]
}

// KeyedHash returns a hash that all nodes agree on, and that only they can compute. It is keyed by the key of
// the cluster's CA, and is "" until the state has one.
func KeyedHash(state *fsm.State, purpose, text string) string {
	ca := state.CA()
	if ca == nil || ca.Key == "" {
		return ""
	}
	mac := hmac.New(sha256.New, []byte(ca.Key))
	_, _ = mac.Write([]byte(purpose + "\x00" + text)) // a hash never fails
	return hex.EncodeToString(mac.Sum(nil))
}

// Because returns the error with the cause that the audit log and the service's owner see.
func (e *AuthenticationError) Because(c Cause) *AuthenticationError {
	e.cause = c
	return e
}
