package security

import (
	"context"
	"maps"
	"slices"
	"strings"

	"jeton/fsm"
	"jeton/security/service"
)

// maxNotedServices bounds the services that a Report's Note names.
const maxNotedServices = 10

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
		if t, exists := state.OAuthToken(c.ID); exists && t.Owner.Realm == realmServiceAccount.Name && t.Service == "" && len(t.Audiences) == 0 {
			return t.Owner.Username
		}
	}
	return ""
}

// noteCertificates adds a service to the request's Note if a revoked credential may have obtained its certificates.
func (d *directory) noteCertificates(ctx context.Context, state *fsm.State, c fsm.Command, code fsm.Code) {
	r := reportOf(ctx)
	if r == nil || code != fsm.OK && code != fsm.Replaced {
		return
	}
	name := guardAccountRevokedBy(state, c)
	if p := d.policies.named(state, name); p == nil || !p.mayHaveCertificates(state) {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.certified == nil {
		r.certified = &map[string]bool{}
	}
	(*r.certified)[name] = true
}

// mayHaveCertificates also holds without tls: auto, because callers with a saved root do not need that key. A
// cluster without a root secret has issued no certificate.
func (p *policy) mayHaveCertificates(state *fsm.State) bool {
	return p.TLS == service.AutoTLS || state.RootSecret() != "" && strings.HasPrefix(service.NormalURL(p.URL), "https:")
}

// Note is a sentence about the certificates that outlast the request's revocations, or else "". Unlike Pending, it
// does not mean that a revoked credential may still be accepted.
func (r *Report) Note() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.certified == nil {
		return ""
	}
	names := slices.Sorted(maps.Keys(*r.certified))
	services, command := strings.Join(names[:min(len(names), maxNotedServices)], ", "), "'jeton service rotate-roots NAME' for each service"
	switch {
	case len(names) == 1:
		command = "'jeton service rotate-roots " + names[0] + "'"
	case len(names) > maxNotedServices:
		services += " and further services"
	}
	return "TLS certificates already issued for " + services + " stay valid until they expire; after a leak, an administrator should also run " + command
}
