package security

import (
	"time"

	"jeton/fsm"
	"jeton/internal/budget"
)

// outlasting returns how long an access token must live so that its client outlasts an outage of the service to
// which it is confined, or 0. The client renews it at half of that time, so the last token that a guard has
// admitted stays valid for the outage time after its last use. kept is the result of ownerOf.
func (o *oauthServer) outlasting(owner Identity, kept fsm.Owner, r AccessRequest) time.Duration {
	if !r.Outlast {
		return 0
	}
	state := o.state.Current()
	p := o.directory.admitting(state, owner) // the lifetime must tell nobody else about the service
	switch {
	case p == nil || !termsIn(state, p.record).outlasts:
		return 0
	case p.observes() && !p.ForwardKeys:
		return 0 // everybody passes in an outage, and no 401 would tell a client that its token was revoked
	case state.ValidAccessTokens(kept, o.now().UnixMilli()) >= maxTokensOfSecret/2,
		!o.hasFewerTokens(state, kept, o.limit/2),
		!o.directory.budgets(state).HasSpareLogins(state, kept.Username, func() budget.Lapsed { return o.directory.lapsedTokens(state) }):
		return 0 // a different team may choose the outage time, so it must not be able to fill a limit
	}
	return 2 * time.Duration(p.record.Outage) * time.Millisecond
}
