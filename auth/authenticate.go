package auth

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"time"

	"jeton/auth/replica"
	"jeton/auth/slowhash"
	"jeton/fsm"
	"jeton/internal/codes"
	"jeton/internal/text/safetext"
	"jeton/model/account"
	"jeton/model/keyfile"
	"jeton/model/token"
)

// Authenticate returns the identity for the value of an Authorization header ("" if there
// is none). If runAs is not empty, the caller wants to run as that user.
func (s *Service) Authenticate(ctx context.Context, authorization, runAs string) (Identity, error) {
	return s.core.authenticateAs(ctx, inHeader(authorization, false), runAs)
}

// OAuthClient is a client's id and secret at a standard OAuth 2.0 endpoint. They are read as an
// account and its token, and as a user and its password.
type OAuthClient struct {
	Account  string // "": the token's
	Token    token.Secret
	User     string
	Password token.Secret
}

// AuthenticateClient is Authenticate for a client's id and secret.
func (s *Service) AuthenticateClient(ctx context.Context, c OAuthClient, runAs string) (Identity, error) {
	return s.core.authenticateAs(ctx, presentation{
		Value: ValueOf(c.Token, c.Account), onlyServiceTokens: true,
		scheme: schemeBasic, hasPassword: true, user: c.User, password: c.Password,
	}, runAs)
}

func (s *Core) authenticateAs(ctx context.Context, p presentation, runAs string) (Identity, error) {
	who, err := refuseBound(s.recognize(ctx, &p))
	err = s.withCause(&p, err)
	s.Audit.Authentication(ctx, who, err)
	if err != nil || runAs == "" {
		return who, err
	}
	acting, err := s.authenticator.runAs(ctx, who, runAs)
	s.Audit.runAs(ctx, who, acting, err)
	return acting, err
}

// AuthenticateFor is Authenticate for AuthorizeGateway, with all of a request's Authorization headers.
// It also accepts access tokens that are bound to services. The gateway's conditions choose among the
// trusts that a JWT matches. A password at a gateway that admits no users gets a *PermissionError.
func (s *Service) AuthenticateFor(ctx context.Context, want GatewayRequirement, authorizations ...string) (Identity, error) {
	p := inHeader(cmp.Or(authorizations...), true)
	if len(authorizations) > 1 { // the service might read a different one from this node
		p = presentation{unknown: unreadable("the request has several Authorization headers: send only one")}
	}
	if p.scheme == schemeBasic && !want.Users {
		// The password is not checked: the response would tell strangers whether it is correct.
		p.hasPassword, p.unknown = false, errOnlyAccounts
	}
	p.use.gateway = want.Conditions
	who, err := s.core.recognize(ctx, &p)
	err = s.core.withCause(&p, err)
	s.core.Audit.Authentication(ctx, who, err)
	return who, err
}

var errOnlyAccounts = &PermissionError{Unmet: UnmetServiceAccount, Code: codes.ReasonNotAnAccount}

// AuthenticatePassword is Authenticate for a form. Unlike the scheme Basic, it allows a colon in the
// name.
func (s *Service) AuthenticatePassword(ctx context.Context, name string, password token.Secret) (Identity, error) {
	return s.core.authenticateAs(ctx, presentation{hasPassword: true, user: name, password: password}, "")
}

// Identify judges the value of an Authorization header, and records nothing. It also accepts a token that is bound to
// services.
func (s *Core) Identify(ctx context.Context, authorization string) (Identity, error) {
	return s.recognize(ctx, new(inHeader(authorization, false)))
}

// AuthenticateSession returns the identity of a session. An access token of the token service
// is a session too, where the service is on.
func (s *Service) AuthenticateSession(ctx context.Context, session token.Secret) (Identity, error) {
	who, err := refuseBound(s.core.byAccessToken(ctx, ValueOf(session, ""), func(t *fsm.OAuthToken) bool {
		return IsSession(t) || s.core.TokenService.Enabled
	}))
	s.core.Audit.Authentication(ctx, who, err)
	return who, err
}

// AuthenticateServiceToken is Authenticate for a form that takes only a service token or an imported key.
func (s *Core) AuthenticateServiceToken(ctx context.Context, text token.Secret) (Identity, error) {
	return s.authenticateAs(ctx, presentation{Value: ValueOf(text, ""), onlyServiceTokens: true}, "")
}

// IdentifyServiceToken is Identify for a service token or an imported key. unknown is the error for any other value.
func (s *Core) IdentifyServiceToken(ctx context.Context, v Value, unknown error) (Identity, error) {
	return s.recognize(ctx, &presentation{Value: v, onlyServiceTokens: true, unknown: unknown})
}

// IdentifyUser is Identify for a user's name and password.
func (s *Core) IdentifyUser(ctx context.Context, name string, password token.Secret) (Identity, error) {
	return s.authenticator.byPassword(ctx, name, password)
}

// recognize judges what a caller has presented at any route.
func (s *Core) recognize(ctx context.Context, p *presentation) (who Identity, err error) {
	state := s.State.Current()
	k := p.kindIn(s.Directory, state)
	// A user's password comes before a key, or the imported hash of a guess would take over the user's
	// requests, and its last use confirm the guess. It also comes before an account of the same name.
	asUser := p.hasPassword && (k == unknownKind || (k.name == token.KindImported || p.account != "") && s.Directory.IsUser(state, p.user))
	switch {
	case asUser:
		k = unknownKind
		who, err = s.byPassword(ctx, p.user, p.password)
	case k == unknownKind && p.unknown != nil:
		err = p.unknown
	default:
		who, err = s.byKind(ctx, k, p)
	}
	if tried := asUser || k != unknownKind; tried && !IsRefusal(err) {
		return who, err
	}
	// The state was perhaps too old to know the kind: another node may just have imported the value.
	// Refusing a password or a service token has already brought it up to date.
	if !asUser && k.name != token.KindService && k.name != token.KindImported {
		if err := s.awaitImport(ctx, p.Value); err != nil {
			return Identity{}, err
		}
	}
	if now := p.kindIn(s.Directory, s.State.Current()); now != k && now != unknownKind {
		return s.byKind(ctx, now, p)
	}
	return Identity{}, err
}

func (s *Core) byKind(ctx context.Context, k *kind, p *presentation) (Identity, error) {
	if p.scheme == schemeBasic {
		ReportOf(ctx).foundTokenInBasic()
	}
	who, err := k.authenticate(s, ctx, p.Value, p.use)
	if p.scheme == schemeOther && IsRefusal(err) {
		err = p.unknown
	}
	return who, err
}

// IsRefusal is false for nil, and for an error that says why this node cannot decide.
func IsRefusal(err error) bool {
	_, refused := errors.AsType[*AuthenticationError](err)
	return refused
}

// byPassword keeps a key that was sent as the user name out of the error and the audit log.
func (s *Core) byPassword(ctx context.Context, name string, password token.Secret) (Identity, error) {
	who, err := s.authenticator.byPassword(ctx, name, password)
	if refusal, ok := errors.AsType[*AuthenticationError](err); ok && keyfile.Fits(name) {
		if password.Reveal() == "" || s.State.Current().WasImported(sha256.Sum256([]byte(name))) {
			refusal.Principal = safetext.Redacted
		}
	}
	return who, err
}

// WhoAmI returns the caller's own identity.
func (s *Service) WhoAmI(ctx context.Context, who Identity) (Identity, error) {
	if err := s.core.Authorize(ctx, who, account.ActionAuthenticate); err != nil {
		return Identity{}, err
	}
	return who, nil
}

// authenticator checks passwords and service tokens, and decides who may run as another user.
type authenticator struct {
	replica   *replica.Replica
	directory *Directory
	verifier  *slowhash.Verifier
	uses      *useRecorder
	// unknownUser is a hash that no password matches. It is verified for users that do not
	// exist, so that the response takes as long as for those that do.
	unknownUser token.Hash
	now         func() time.Time
}

// verify compares a secret with a hash that may be slow. Errors: ErrInvalid, ErrOverloaded.
func (a *authenticator) verify(ctx context.Context, queue string, hash token.Hash, secret token.Secret) error {
	matches, err := a.verifier.Verify(ctx, queue, hash, secret)
	if err == nil && !matches {
		return ErrInvalid
	}
	return err
}

// acceptByFile is accept for a credential in this node's files, which needs no lease.
func (a *authenticator) acceptByFile(ctx context.Context, c Credential, roles *fsm.State) (Identity, error) {
	who, err := a.directory.Identify(c, roles)
	if err == nil {
		ReportOf(ctx).readBy(ReadByFile)
	}
	return who, err
}
