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
	"jeton/security/workload"
)

// maxCredential bounds a presented credential, in bytes.
const maxCredential = 8 << 10

// Authenticate returns the identity for the value of an Authorization header ("" if there
// is none). If runAs is not empty, the caller wants to run as that user.
func (s *Service) Authenticate(ctx context.Context, authorization, runAs string) (Identity, error) {
	who, err := refuseBound(s.authenticate(ctx, authorization))
	s.audit.authentication(ctx, who, err)
	if err != nil || runAs == "" {
		return who, err
	}
	acting, err := s.authenticator.runAs(ctx, who, runAs)
	s.audit.runAs(ctx, who, acting, err)
	return acting, err
}

// AuthenticateAtGateway is Authenticate for AuthorizeGateway. It also accepts access tokens that are
// bound to services. The gateway's conditions choose among the trusts that a JWT matches.
func (s *Service) AuthenticateAtGateway(ctx context.Context, authorization string, conditions ...GatewayCondition) (Identity, error) {
	who, err := s.authenticate(ctx, authorization, conditions...)
	if _, refused := errors.AsType[*AuthenticationError](err); refused {
		// Refusing a password has brought the state up to date, which may have it as a key.
		if _, key := keyInBasic(authorization); importedKeyOf(key).isIn(s.state.Current()) {
			who, err = s.authenticate(ctx, "Bearer "+key)
		}
	}
	s.audit.authentication(ctx, who, err)
	return who, err
}

// AuthenticatePassword is Authenticate for a form. Unlike the scheme Basic, it allows a colon in the
// name.
func (s *Service) AuthenticatePassword(ctx context.Context, name string, password token.Secret) (Identity, error) {
	who, err := s.byPassword(ctx, name, password)
	s.audit.authentication(ctx, who, err)
	return who, err
}

// authenticateByForm judges the credentials that can be recognized by their form.
func (s *Service) authenticateByForm(ctx context.Context, authorization string, gateway ...GatewayCondition) (Identity, error) {
	scheme, value, _ := strings.Cut(authorization, " ")
	value = strings.TrimSpace(value)
	switch {
	case authorization == "":
		return Identity{}, &AuthenticationError{Kind: MissingCredentials}
	case len(value) > maxCredential && workload.IsJWT(value):
		return Identity{}, &AuthenticationError{Kind: BadJWT, Reason: fmt.Sprintf("the JWT is longer than %d bytes, the limit for a header: exchange it at /oauth2/token", maxCredential)}
	case len(value) > maxCredential:
		return Identity{}, unreadable(fmt.Sprintf("invalid authentication header value: it is longer than [%d] bytes", maxCredential))
	case strings.EqualFold(scheme, "Basic"):
		name, password, err := parseBasic(value)
		if err != nil {
			return Identity{}, err
		}
		return s.byPassword(ctx, name, password)
	case value != "" && strings.EqualFold(scheme, "Bearer"):
		if workload.IsJWT(value) {
			return s.byJWT(ctx, value, jwtUse{gateway: gateway})
		}
		if bearer, ok := token.ParseBearer(value); ok {
			if err := s.CheckTLS(featureAuthentication); err != nil {
				return Identity{}, &AuthenticationError{Kind: NotTried, Cause: err}
			}
			return s.authenticator.byServiceToken(ctx, bearer)
		}
		if !s.oauth.settings.Enabled {
			return Identity{}, &AuthenticationError{Kind: BadBearer}
		}
		return s.oauth.byAccessToken(ctx, token.SecretFrom(value), isNoSession)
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

// BasicAsBearer returns the value of an Authorization header with the scheme Bearer if it has a
// token as its Basic password, whatever the user name. It returns any other value unchanged. Git,
// pip and registry clients can send a token in no other way.
func BasicAsBearer(authorization string) string {
	scheme, value, _ := strings.Cut(authorization, " ")
	if !strings.EqualFold(scheme, "Basic") || len(value) > maxCredential {
		return authorization
	}
	if _, password, err := parseBasic(strings.TrimSpace(value)); err == nil && (workload.IsJWT(password.Reveal()) || tokenOf(password) != nil) {
		return "Bearer " + password.Reveal()
	}
	return authorization
}

// tokenOf returns the replicated credential whose form the text has, or nil.
func tokenOf(text token.Secret) credential {
	if b, ok := token.ParseBearer(text.Reveal()); ok {
		return serviceTokenOf(b)
	}
	if c, ok := accessTokenOf(text, isNoSession); ok {
		return c
	}
	return nil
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
	replica    *replica
	directory  *directory
	verifier   *verifier
	uses       *uses
	trustUses  *trustUses
	oldKeyUses uses // of imported keys in their grace period
	oldValues  uses // of other previous secrets
	// unknownUser is a hash of a random password. It is verified for users that do not
	// exist, so that the response takes as long as for those that do.
	unknownUser token.Hash
	now         func() time.Time
}

// verify compares a secret with a hash that may be slow. Errors: errInvalid, ErrOverloaded.
func (a *authenticator) verify(ctx context.Context, queue string, hash token.Hash, secret token.Secret) error {
	matches, err := a.verifier.verify(ctx, queue, hash, secret)
	if err == nil && !matches {
		return errInvalid
	}
	return err
}

// acceptByFile is accept for a credential in this node's files, which needs no lease.
func (a *authenticator) acceptByFile(ctx context.Context, c credential, roles *fsm.State) (Identity, error) {
	who, err := a.directory.identify(c, roles)
	if err == nil {
		reportOf(ctx).readBy(ReadByFile)
	}
	return who, err
}
