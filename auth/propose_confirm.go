package auth

import (
	"context"
	"slices"
	"strings"

	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/model/account"
	"jeton/model/resource"
)

// maxConfirmed bounds the accounts and services that one request judges separately. More stand for anything.
// So does a name that is longer than any record's.
const maxConfirmed, maxConfirmedName = 200, 300

// Revocations selects earlier revocations by what they took away. The zero value selects those that concern
// no service, such as that of a user. NAMESPACE/* stands for all names in a namespace, including deleted ones.
type Revocations struct {
	Accounts []string // their access, with that of their tokens and trusts
	Services []string // access to them
	All      bool     // anything, as with an issuer or a deleted role
}

// ConfirmRevocations acknowledges earlier revocations again, for a command that has found nothing left to revoke.
// Once it returns, they hold everywhere except where the request's Report says. It changes no record.
func (s *Service) ConfirmRevocations(ctx context.Context, who Identity, r Revocations) error {
	perm, err := s.core.AuthorizeClaim(ctx, who, Claim{Action: account.ActionGetServiceAccounts})
	if err != nil {
		return err
	}
	get := resource.Services.Actions().Get
	// A precise response about another team's records would reveal the rules that name them.
	r.All = r.All || len(r.Accounts)+len(r.Services) > maxConfirmed ||
		!perm.Visible().hasAll(r.Accounts) || !who.VisibleFor(get).hasAll(r.Services)
	return perm.Confirm(ctx, r)
}

// hasAll is false for any pattern other than NAMESPACE/*.
func (v Visible) hasAll(names []string) bool {
	return !slices.ContainsFunc(names, func(name string) bool {
		return len(name) > maxConfirmedName || strings.Contains(strings.TrimSuffix(name, "/*"), "*") || !v.Has(name)
	})
}

// confirm implements Permission.Confirm.
func (p *proposer) confirm(ctx context.Context, perm Permission, r Revocations) error {
	state, err := p.replica.Fresh(ctx)
	if err != nil {
		return err
	}
	index := state.LastRevocation()
	confirmation, err := p.barrier(ctx, index)
	if err != nil {
		return err
	}
	if confirmation.Members > 0 {
		ReportOf(ctx).confirmed(confirmation)
	}
	return p.warnAbout(ctx, perm, Revocation{Scope: r, Index: index, Confirmation: confirmation})
}

// warnAboutUnknown implements Permission.ConfirmUnknown.
func (p *proposer) warnAboutUnknown(ctx context.Context, perm Permission) error {
	index := p.state.Current().LastRevocation()
	confirmation, err := p.barrier(ctx, index)
	if err != nil {
		return err
	}
	return p.warnAbout(ctx, perm, Revocation{Scope: Revocations{All: true}, Index: index, Confirmation: confirmation})
}

// barrier waits until no lease covers a state without the last revocation, which may have timed out, or may still
// be waiting. Only a log entry has a barrier, so it deletes a user that cannot exist. The node does that by itself,
// because the revocation may have been that of the caller's own credential.
func (p *proposer) barrier(ctx context.Context, last uint64) (peer.Confirmation, error) {
	if last <= p.acknowledged.Load() {
		return peer.Confirmation{}, nil
	}
	own, report := WithReport(WithCondition(ctx, ""))
	if _, err := p.asNode.Outcome(own, &fsm.DeleteUser{}); err != nil {
		return peer.Confirmation{}, err
	}
	confirmation, _ := report.Confirmation()
	return confirmation, nil
}
