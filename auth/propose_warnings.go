package auth

import (
	"context"

	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/model/clustersettings"
	"jeton/model/service"
)

// Warner is all that the proposer knows about the services that Jeton protects. A service may choose to keep
// admitting its callers in an outage, so the response to a revocation must name the services at which it may not hold
// yet. Package protect implements it.
type Warner interface {
	// NoteCertificates adds to the request's Report the services whose certificates outlast a revoking command.
	NoteCertificates(ctx context.Context, state *fsm.State, c fsm.Command, code fsm.Code)
	// WarnAbout adds to the request's Report the services at which a revocation may not hold yet. It names only
	// services that the viewer may know of. The state has the revocation, and the context has a Report.
	WarnAbout(ctx context.Context, state *fsm.State, r Revocation, viewer Identity)
}

// Revocation is a revocation that is being acknowledged.
type Revocation struct {
	// Command is nil if the request acknowledges several commands, or earlier ones. Scope then says what they took away.
	Command fsm.Command
	Code    fsm.Code
	Before  *fsm.State // without the command; nil if it is not known
	Scope   Revocations

	Index        uint64
	Confirmation peer.Confirmation // zero if there was nothing to revoke
}

// SetWarner connects the services that this node protects. Call it before the node serves a request.
func (s *Core) SetWarner(w Warner) { s.proposer.warner = w }

// noWarner is Warner for a store that protects nothing.
type noWarner struct{}

func (noWarner) NoteCertificates(context.Context, *fsm.State, fsm.Command, fsm.Code) {}

func (noWarner) WarnAbout(context.Context, *fsm.State, Revocation, Identity) {}

// warnAbout adds to the request's report where a revocation may not hold yet.
func (p *proposer) warnAbout(ctx context.Context, perm Permission, r Revocation) error {
	report := ReportOf(ctx)
	if report == nil {
		return nil
	}
	state, err := p.state.At(ctx, r.Index)
	if err != nil {
		return ErrOutcomeUnknown
	}
	if mode := clustersettings.AuthOf(state); mode.Consistency == clustersettings.Available && r.Confirmation.Confirmed != r.Confirmation.Members {
		report.MayStillAdmit(service.OtherServices, p.directory.now().Add(mode.MaxAge).UnixMilli())
	}
	p.warner.WarnAbout(ctx, state, r, perm.viewer())
	return nil
}
