package protect

import (
	"context"
	"strings"

	"jeton/auth"
	"jeton/fsm"
	"jeton/model/service"
)

// guardAccountRevokedBy returns the account of which a command has revoked a credential that a guard could use, or "".
func guardAccountRevokedBy(state *fsm.State, c fsm.Command) string {
	switch c := c.(type) {
	case *fsm.DeleteServiceToken, *fsm.RevokePreviousSecret, *fsm.DeleteServiceAccount, *fsm.DeleteTrust:
		return revokedBy(state, c, fsm.OK).accounts[0]
	case *fsm.RotateServiceToken:
		if c.PreviousUntil == 0 { // a rotation with a grace period is routine
			return c.Account
		}
	case *fsm.PutServiceAccount:
		if c.Account.Disabled {
			return c.Account.Name
		}
	case *fsm.InvalidateOAuthToken:
		if t, exists := state.OAuthToken(c.ID); exists && t.Owner.Realm == auth.RealmServiceAccount.Name && t.Service == "" && len(t.Audiences) == 0 {
			return t.Owner.Username
		}
	}
	return ""
}

// NoteCertificates implements auth.Warner. It adds a service to the request's Note if a revoked credential
// may have obtained its certificates.
func (s *Local) NoteCertificates(ctx context.Context, state *fsm.State, c fsm.Command, code fsm.Code) {
	r := auth.ReportOf(ctx)
	if r == nil || code != fsm.OK && code != fsm.Replaced {
		return
	}
	name := guardAccountRevokedBy(state, c)
	if p := s.policies.named(state, name); p != nil && p.mayHaveCertificates(state) {
		r.NoteCertified(name)
	}
}

// mayHaveCertificates also holds without tls: auto, because callers with a saved root do not need that key. A
// cluster without a root secret has issued no certificate.
func (p *policy) mayHaveCertificates(state *fsm.State) bool {
	return p.TLS == service.AutoTLS || state.RootSecret() != "" && strings.HasPrefix(service.NormalURL(p.URL), "https:")
}
