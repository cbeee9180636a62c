package oauth

import (
	"context"
	"fmt"
	"strings"

	"jeton/auth"
	"jeton/fsm"
	"jeton/model/account"
	"jeton/model/token"
)

const grantTypeRefresh = "refresh_token"

// grantType is a grant with the fields that it forbids and requires, in the order in
// which errors list them.
type grantType struct {
	name      string
	forbidden []field
	required  []field
	carryOut  func(*Service, context.Context, auth.Permission, TokenRequest) (IssuedToken, error)
}

// field is a field of a TokenRequest; its value is nil if it was not sent.
type field struct {
	name  string
	value func(TokenRequest) *string
}

var (
	fieldUsername = field{"username", func(r TokenRequest) *string { return r.Username }}
	fieldPassword = field{"password", func(r TokenRequest) *string { return revealed(r.Password) }}
	fieldTicket   = field{"kerberos_ticket", func(r TokenRequest) *string { return revealed(r.KerberosTicket) }}
	fieldRefresh  = field{"refresh_token", func(r TokenRequest) *string { return revealed(r.RefreshToken) }}
	fieldService  = field{"service_account_token", func(r TokenRequest) *string { return revealed(r.ServiceToken) }}
)

// grantTypes are all grants, in the order in which errors list them.
var grantTypes = []grantType{
	{
		name:      "password",
		forbidden: []field{fieldTicket, fieldRefresh, fieldService},
		required:  []field{fieldUsername, fieldPassword},
		carryOut:  (*Service).grantPassword,
	},
	{
		name:      "_kerberos",
		forbidden: []field{fieldUsername, fieldPassword, fieldRefresh, fieldService},
		required:  []field{fieldTicket},
		carryOut:  (*Service).grantKerberos,
	},
	{
		name:      grantTypeRefresh,
		forbidden: []field{fieldUsername, fieldPassword, fieldTicket, fieldService},
		required:  []field{fieldRefresh},
		carryOut:  (*Service).grantRefresh,
	},
	{
		name:      "client_credentials",
		forbidden: []field{fieldUsername, fieldPassword, fieldTicket, fieldRefresh, fieldService},
		carryOut:  (*Service).grantClientCredentials,
	},
	{
		name:      "_user_managed_service_account",
		forbidden: []field{fieldUsername, fieldPassword, fieldTicket, fieldRefresh},
		required:  []field{fieldService},
		carryOut:  (*Service).grantServiceAccount,
	},
}

// actionOf returns the action for which the caller needs a privilege.
func actionOf(r TokenRequest) string {
	if r.GrantType != nil && *r.GrantType == grantTypeRefresh {
		return account.ActionRefreshToken
	}
	return account.ActionCreateToken
}

// checkTokenRequest finds the grant and checks the fields. An empty field counts as
// missing if it is required, and as present if it is forbidden.
func checkTokenRequest(r TokenRequest) (grantType, error) {
	var names []string
	for _, g := range grantTypes {
		if r.GrantType != nil && *r.GrantType == g.name {
			return g, g.check(r)
		}
		names = append(names, g.name)
	}
	reason := "grant_type only supports the values: [" + strings.Join(names, ", ") + "]"
	return grantType{}, badRequest(unsupportedGrant, []string{reason})
}

// check lists all errors. A forbidden field counts as a wrong grant_type.
func (g grantType) check(r TokenRequest) error {
	var reasons []string
	code := invalidRequest
	for _, f := range g.forbidden {
		if f.value(r) != nil {
			reasons = append(reasons, fmt.Sprintf("%s is not supported with the %s grant_type", f.name, g.name))
			code = unsupportedGrant
		}
	}
	for _, f := range g.required {
		if v := f.value(r); v == nil || *v == "" {
			reasons = append(reasons, f.name+" is missing")
		}
	}
	if len(reasons) == 0 {
		return nil
	}
	return badRequest(code, reasons)
}

func badRequest(code string, reasons []string) error {
	var b strings.Builder
	b.WriteString("Validation Failed: ")
	for i, reason := range reasons {
		fmt.Fprintf(&b, "%d: %s;", i+1, reason)
	}
	return &GrantError{code, b.String()}
}

func revealed(s *token.Secret) *string {
	if s == nil {
		return nil
	}
	text := s.Reveal()
	return &text
}

// grantPassword creates a token for the user whose password the caller has.
func (o *Service) grantPassword(ctx context.Context, perm auth.Permission, r TokenRequest) (IssuedToken, error) {
	owner, err := o.core.IdentifyUser(ctx, *r.Username, *r.Password)
	if err != nil {
		return IssuedToken{}, o.core.Audit.RefusedFor(ctx, account.ActionCreateToken, err)
	}
	return o.issueScoped(ctx, perm, clientOf(perm.Caller()), owner, r.Scope, true)
}

// grantClientCredentials creates a token for the caller. It has no refresh token, because
// the caller can request another one. It needs a password: if an access token could
// create the next one, access would never expire.
func (o *Service) grantClientCredentials(ctx context.Context, perm auth.Permission, r TokenRequest) (IssuedToken, error) {
	who := perm.Caller()
	switch {
	case who.ServiceAccount:
		return IssuedToken{}, ErrServiceAccountGrant
	case who.Type != auth.TypeRealm:
		return IssuedToken{}, &GrantError{unauthorizedClient, "an access token cannot create another one: authenticate with the username and the password"}
	}
	client := clientOf(who)
	if who.RunBy != nil {
		client = fsm.Client{Username: who.RunBy.Username, Realm: who.RunBy.Realm.Name}
	}
	return o.issueScoped(ctx, perm, client, who, r.Scope, false)
}

// grantServiceAccount creates a token for the user-managed service account whose token the
// caller has. It has no refresh token, because the service token can get another one.
func (o *Service) grantServiceAccount(ctx context.Context, perm auth.Permission, r TokenRequest) (IssuedToken, error) {
	malformed := &GrantError{InvalidGrant, "service_account_token is not a valid service account token"}
	v := auth.ValueOf(*r.ServiceToken, "")
	if v.Bearer.Namespace == account.ReservedNamespace {
		return IssuedToken{}, &GrantError{InvalidGrant, "service_account_token must belong to a user-managed service account"}
	}
	owner, err := o.core.IdentifyServiceToken(ctx, v, malformed)
	if auth.IsRefusal(err) && v.Bearer.Name == "" {
		err = malformed // an expired key is like any other string
	}
	if err != nil {
		return IssuedToken{}, o.core.Audit.RefusedFor(ctx, account.ActionCreateToken, err)
	}
	return o.issueScoped(ctx, perm, clientOf(owner), owner, r.Scope, false)
}

// kerberosPrincipal is the principal of a Kerberos ticket that was not decrypted.
const kerberosPrincipal = "<Kerberos Token>"

// grantKerberos refuses the ticket like a cluster without a Kerberos realm.
func (o *Service) grantKerberos(ctx context.Context, _ auth.Permission, _ TokenRequest) (IssuedToken, error) {
	return IssuedToken{}, o.core.Audit.RefusedFor(ctx, account.ActionCreateToken, &auth.AuthenticationError{Kind: auth.BadUser, Principal: kerberosPrincipal})
}
