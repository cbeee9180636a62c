package auth

import (
	"context"
	"errors"
	"slices"

	"jeton/cluster/peer"
	"jeton/fsm"
)

// A Permission is the only way to change the cluster's state. An operation gets one by authorizing its caller:
//
//	perm, err := core.AuthorizeChange(ctx, who, account.ActionDeleteUser)
//	if err != nil {
//		return err
//	}
//	code, again, err := perm.Propose(ctx, &fsm.DeleteUser{Name: name})
//
// Each proposal checks the caller's privileges again, because the request may have waited for a hash or for the rest
// of a backup. It then commits the command and records it in the audit log. The zero value permits nothing.
type Permission struct {
	proposer *proposer
	grantee  grantee
	who      Identity // zero for the node
	actions  []string // that the caller's privileges have permitted
	claims   []Claim  // that a delegation has permitted
	visible  Visible
}

// grantee says on whose authority a Permission rests.
type grantee int

const (
	toPrivileges grantee = iota // those of the caller
	toHolder                    // the caller has shown a secret that the command names
	toNode                      // there is no caller
)

// errNotAuthorized is a mistake in an operation.
var errNotAuthorized = errors.New("an operation has proposed a change without authorizing its caller")

// AsNode permits the changes that this node makes without a caller. A part of the node calls it once, when it is
// built, and names the result asNode. So one search lists every such change.
func (s *Core) AsNode() Permission { return Permission{proposer: s.proposer, grantee: toNode} }

// AsHolder permits a change of a credential whose secret the caller has shown, which needs no privilege. The command
// must name that credential, so that it fails once the credential is invalid.
func (s *Core) AsHolder(who Identity) Permission {
	return Permission{proposer: s.proposer, grantee: toHolder, who: who}
}

// Caller returns the identity that was authorized. It is zero for the node.
func (p Permission) Caller() Identity { return p.who }

// Visible returns the accounts on which the caller may take the action that it was first authorized for.
func (p Permission) Visible() Visible { return p.visible }

// And returns a Permission that holds only while both do. Both must come from authorizing the same caller.
func (p Permission) And(other Permission) Permission {
	if other.proposer == nil {
		return Permission{}
	}
	p.actions, p.claims = slices.Concat(p.actions, other.actions), slices.Concat(p.claims, other.claims)
	return p
}

// Irrevocable returns a Permission that holds even if the caller loses its privileges, so that an operation can
// finish what it has begun.
func (p Permission) Irrevocable() Permission {
	p.actions, p.claims = nil, nil
	return p
}

// Propose is the last step of every change: it commits a command and returns its outcome. again means that an
// earlier proposal of the same command may have been applied and its outcome dropped.
func (p Permission) Propose(ctx context.Context, c fsm.Command) (code fsm.Code, again bool, err error) {
	switch code, again, err = p.ProposeIn(ctx, peer.AnyTerm, c); {
	case code == fsm.PreconditionFailed && again:
		err = ErrOutcomeUnknown // an earlier attempt may be what changed the record
	case code == fsm.PreconditionFailed:
		err = ErrPreconditionFailed
	case err == nil:
		err = p.proposer.endUnboundTokens(ctx, p, c, code)
	}
	return code, again, err
}

// ProposeIn is Propose for what the leader of a term has decided.
func (p Permission) ProposeIn(ctx context.Context, term uint64, c fsm.Command) (code fsm.Code, again bool, err error) {
	if p.proposer == nil {
		return "", false, errNotAuthorized
	}
	if r := RequestOf(ctx); p.grantee == toNode && r != nil && r.ID != "" {
		ctx = WithRequest(ctx, nil) // the audit log must not attribute the node's change to the client that is being served
	}
	return p.proposer.propose(ctx, p, term, c)
}

// Outcome is Propose for a command whose outcome means the same after an earlier attempt.
func (p Permission) Outcome(ctx context.Context, c fsm.Command) (fsm.Code, error) {
	code, _, err := p.ProposeIn(ctx, peer.AnyTerm, c)
	return code, err
}

// RevokeAll is Propose for revocations of fsm.OldestLevel that take access only from these accounts, and store nothing.
// Each command has its own entry and audit event, but all share one barrier.
func (p Permission) RevokeAll(ctx context.Context, commands []fsm.Command, accounts []string) ([]fsm.Code, error) {
	if p.proposer == nil {
		return nil, errNotAuthorized
	}
	return p.proposer.revokeAll(ctx, p, commands, Revocations{Accounts: accounts})
}

// Confirm acknowledges earlier revocations again. Once it returns, they hold everywhere except where the request's
// Report says.
func (p Permission) Confirm(ctx context.Context, r Revocations) error {
	if p.proposer == nil {
		return errNotAuthorized
	}
	return p.proposer.confirm(ctx, p, r)
}

// ConfirmUnknown is Confirm for a revocation that has found nothing in an up-to-date state. A partitioned node or
// guard may still know the credential.
func (p Permission) ConfirmUnknown(ctx context.Context) error {
	if p.proposer == nil {
		return errNotAuthorized
	}
	return p.proposer.warnAboutUnknown(ctx, p)
}

// viewer returns the identity whose privileges decide which services a revocation's warning may name.
func (p Permission) viewer() Identity {
	if p.grantee != toPrivileges {
		return Identity{}
	}
	return p.who
}

// Deleted turns the outcome of a delete command into the result of the request.
func Deleted(code fsm.Code, again bool, err error) (found bool, _ error) {
	if err == nil && again && code == fsm.NotFound {
		err = ErrOutcomeUnknown // an earlier attempt may have deleted it
	}
	return code == fsm.OK, err
}
