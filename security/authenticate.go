package security

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
	"time"

	"jeton/fsm"
	"jeton/security/account"
	"jeton/security/token"
)

// maxCredential bounds a presented credential, in bytes.
const maxCredential = 8 << 10

// Authenticate returns the identity for the value of an Authorization header ("" if there
// is none). If runAs is not empty, the caller wants to run as that user.
func (s *Service) Authenticate(ctx context.Context, authorization, runAs string) (Identity, error) {
	who, err := s.authenticate(ctx, authorization)
	s.audit.authentication(ctx, who, err)
	if err != nil || runAs == "" {
		return who, err
	}
	acting, err := s.authenticator.runAs(ctx, who, runAs)
	s.audit.runAs(ctx, who, acting, err)
	return acting, err
}

func (s *Service) authenticate(ctx context.Context, authorization string) (Identity, error) {
	scheme, value, _ := strings.Cut(authorization, " ")
	value = strings.TrimSpace(value)
	switch {
	case authorization == "":
		return Identity{}, &AuthenticationError{Kind: MissingCredentials}
	case len(value) > maxCredential:
		return Identity{}, unreadable(fmt.Sprintf("invalid authentication header value: it is longer than [%d] bytes", maxCredential))
	case strings.EqualFold(scheme, "Basic"):
		name, password, err := parseBasic(value)
		if err != nil {
			return Identity{}, err
		}
		return s.authenticator.byPassword(ctx, name, password)
	case value != "" && strings.EqualFold(scheme, "Bearer"):
		if bearer, ok := token.ParseBearer(value); ok {
			if err := s.CheckTLS(featureAuthentication); err != nil {
				return Identity{}, &AuthenticationError{Kind: NotTried, Cause: err}
			}
			return s.authenticator.byServiceToken(ctx, bearer)
		}
		if !s.oauth.settings.Enabled {
			return Identity{}, &AuthenticationError{Kind: BadBearer}
		}
		return s.oauth.authenticate(ctx, value, func(t *fsm.OAuthToken) bool { return !isSession(t) })
	case value != "" && strings.EqualFold(scheme, "ApiKey"):
		return Identity{}, &AuthenticationError{Kind: BadAPIKey}
	default:
		return Identity{}, unreadable("invalid authentication header value: [Basic] or [Bearer], a space and the credentials are expected")
	}
}

func unreadable(reason string) error { return &AuthenticationError{Kind: BadScheme, Reason: reason} }

// parseBasic reads base64, padded or not, of NAME:PASSWORD. Its errors have the texts
// of Elasticsearch.
func parseBasic(value string) (name string, password token.Secret, err error) {
	encoding := base64.RawStdEncoding
	if strings.HasSuffix(value, "=") {
		encoding = base64.StdEncoding
	}
	decoded, err := encoding.DecodeString(value)
	if err != nil {
		return "", token.Secret{}, unreadable("invalid basic authentication header encoding")
	}
	name, secret, ok := strings.Cut(string(decoded), ":")
	if !ok {
		return "", token.Secret{}, unreadable("invalid basic authentication header value")
	}
	return name, token.SecretFrom(secret), nil
}

// WhoAmI returns the caller's own identity.
func (s *Service) WhoAmI(ctx context.Context, who Identity) (Identity, error) {
	if err := s.Authorize(ctx, who, account.ActionAuthenticate); err != nil {
		return Identity{}, err
	}
	return who, nil
}

// authenticator checks passwords and service tokens, and decides who may run as another user.
type authenticator struct {
	replica   *replica
	directory *directory
	verifier  *verifier
	uses      *uses
	// unknownUser is a hash of a random password. It is verified for users that do not
	// exist, so that the response takes as long as for those that do.
	unknownUser token.Hash
	now         func() time.Time
}

// byServiceToken tries the node's own file first, then the replicated state. A
// file-backed token works without any other node. A token that the current state accepts
// is not compared with the file: its hash is slow, and the request would wait behind
// attempts to guess a secret for the same name.
func (a *authenticator) byServiceToken(ctx context.Context, b token.Bearer) (Identity, error) {
	principal := b.Account()
	builtIn, ok := account.Lookup(b.Namespace, b.Service)
	if !ok && strings.EqualFold(b.Namespace, account.ReservedNamespace) || b.Secret.TooShort() {
		return Identity{}, badServiceToken(b)
	}
	var who Identity
	look := func(state *fsm.State) (yes bool, err error) {
		who, yes = a.lookUpServiceToken(state, b, builtIn)
		return yes, nil
	}
	var overloaded error
	if hash, ok := a.directory.fileToken(principal, b.Name); ok && builtIn != nil && !a.replica.accepts(look) {
		matches, err := a.verifier.verify(ctx, b.QualifiedName(), hash, b.Secret)
		if matches {
			reportOf(ctx).readBy(ReadByFile)
			who := builtInIdentity(builtIn, TokenRef{b.Name, TokenTypeFile})
			who.secret = new(fsm.Sensitive(hash.Text()))
			who.reload = func(*fsm.State) (Identity, bool) {
				now, ok := a.directory.fileToken(principal, b.Name)
				return who, ok && now.Text() == hash.Text()
			}
			return who, nil
		}
		overloaded = err
	}
	err := a.replica.authenticate(ctx, look)
	switch {
	case errors.Is(err, errMiss) && overloaded != nil:
		return Identity{}, overloaded
	case errors.Is(err, errMiss):
		return Identity{}, badServiceToken(b)
	case err != nil:
		return Identity{}, err
	}
	who.reload = func(state *fsm.State) (Identity, bool) { return a.lookUpServiceToken(state, b, builtIn) }
	return who, nil
}

// lookUpServiceToken returns the identity that an index-backed token authenticates.
func (a *authenticator) lookUpServiceToken(state *fsm.State, b token.Bearer, builtIn *account.Account) (Identity, bool) {
	record, ok := state.ServiceToken(b.Account(), b.Name)
	if !ok {
		return Identity{}, false
	}
	now := a.now()
	secret := secretThat(record, now, func(hash fsm.Sensitive) bool { return matchesFast(hash, b.Secret) })
	if secret == nil {
		return Identity{}, false
	}
	who, ok := a.directory.serviceAccount(state, b.Account(), builtIn, TokenRef{b.Name, TokenTypeIndex})
	if !ok {
		return Identity{}, false
	}
	who.secret, who.tokenID, who.byToken, who.Expires = secret, record.ID, true, record.Expires
	if secret != &record.Hash {
		who.Expires = record.Previous.Until
	}
	a.uses.note(record, now)
	return who, true
}

// secretThat returns the hash of the present or, during its grace period, the previous
// secret: the first one for which wanted is true. It returns nil if there is none or the
// token has expired.
func secretThat(t *fsm.ServiceToken, now time.Time, wanted func(fsm.Sensitive) bool) *fsm.Sensitive {
	switch {
	case hasExpired(t, now):
		return nil
	case wanted(t.Hash):
		return &t.Hash
	case t.Previous != nil && t.Previous.Until > now.UnixMilli() && wanted(t.Previous.Hash):
		return &t.Previous.Hash
	}
	return nil
}

func hasExpired(t *fsm.ServiceToken, now time.Time) bool {
	return t.Expires != 0 && t.Expires <= now.UnixMilli()
}

func badServiceToken(b token.Bearer) error {
	return &AuthenticationError{Kind: BadServiceToken, Principal: b.Account(), TokenName: b.Name}
}

// matchesFast compares a secret with the fast hash of a random one.
func matchesFast(stored fsm.Sensitive, secret token.Secret) bool {
	return token.VerifyText(stored.Reveal(), secret)
}
