package auth

import (
	"context"
	"errors"
	"strings"

	"jeton/auth/replica"
	"jeton/fsm"
	"jeton/model/account"
)

// AuthorizeAccounts is AuthorizeChange for an action on these accounts, which a cluster privilege or
// a delegation may permit.
func (s *Core) AuthorizeAccounts(ctx context.Context, who Identity, action string, principals ...string) (Permission, error) {
	return s.AuthorizeClaim(ctx, who, Claim{Action: action, Accounts: principals})
}

// AuthorizeList is Authorize for an action that lists accounts or what they have. The result
// must have only the accounts that are visible.
func (s *Core) AuthorizeList(ctx context.Context, who Identity, action string) (Visible, error) {
	perm, err := s.AuthorizeClaim(ctx, who, Claim{Action: action})
	return perm.visible, err
}

// Visible are the accounts that a caller may see. The zero value has none.
type Visible struct {
	All      bool
	delegate *account.Delegate
}

// Has reports whether the caller may see an account, or the service with that name.
func (v Visible) Has(principal string) bool { return v.All || v.delegate.Manages(principal) }

// MayOn is May for an action that can be delegated: on that account, or on some account if
// principal is "". It decides what to offer; the operation may still refuse because of the
// account's roles.
func (id Identity) MayOn(action, principal string) bool {
	if id.May(action) {
		return true
	}
	d := id.Delegate(action)
	return d != nil && (principal == "" || d.Manages(principal))
}

// Delegate returns nil unless the caller has a delegation, and the action can be delegated.
func (id Identity) Delegate(action string) *account.Delegate {
	if id.Username == "" || id.deniedRunAs != "" || id.confined() || account.EffectOf(action) == account.NotDelegable {
		return nil
	}
	return id.privileges.Delegate()
}

// Claim is something that a caller wants to do by delegation.
type Claim struct {
	Action   string
	Accounts []string
	Roles    []string // that the action gives to the accounts, or narrows their new credential to
	Reduces  bool     // the change is a reduction, so it gives nothing
	Enrolls  bool     // the change is a rotation that stores an enrollment string
	Reserved string   // the fields that the change sets although no delegation covers them
}

// Reduced returns the claim for a change that only takes rights away.
func (c Claim) Reduced() Claim { return Claim{Action: c.Action, Accounts: c.Accounts, Reduces: true} }

// rolesGiven returns the roles that somebody gets through the account if the claim is granted.
func (c Claim) rolesGiven(state *fsm.State, principal string) []string {
	if c.Reduces || account.EffectOf(c.Action) != account.GivesCredentials {
		return c.Roles
	}
	if a, ok := state.ServiceAccount(principal); ok {
		return a.Roles
	}
	return nil
}

// Widening returns an error if the claim would give a narrow credential a wider one.
func (c Claim) Widening(who Identity) error {
	if c.Reduces || account.EffectOf(c.Action) != account.GivesCredentials {
		return nil
	}
	return widening(who, c.Action, c.Accounts[0], c.Roles)
}

// AuthorizeClaim is AuthorizeChange for what a cluster privilege or a delegation may permit.
func (s *Core) AuthorizeClaim(ctx context.Context, who Identity, c Claim) (Permission, error) {
	if who.May(c.Action) {
		return s.AuthorizeChange(ctx, who, c.Action)
	}
	now, _, err := checkClaims(ctx, s.Replica, s.Directory, who, []Claim{c})
	s.Audit.Access(ctx, who, c.Action, err)
	if err != nil {
		return Permission{}, err
	}
	return Permission{proposer: s.proposer, who: who, claims: []Claim{c}, visible: now.VisibleFor(c.Action)}, nil
}

// VisibleFor returns the accounts on which the caller may take the action.
func (id Identity) VisibleFor(action string) Visible {
	return Visible{id.May(action), id.Delegate(action)}
}

// checkClaims is checkAction for claims. It returns the state that permits all of them, and
// the caller as it is in that state.
func checkClaims(ctx context.Context, r *replica.Replica, d *Directory, who Identity, claims []Claim) (now Identity, state *fsm.State, err error) {
	if who.deniedRunAs != "" || who.credential == nil && who.Delegate(claims[0].Action) == nil {
		return who, nil, denied(who, claims[0].Action)
	}
	var refusal error
	err = r.Decide(ctx, func(s *fsm.State) (bool, error) {
		now, state = who.ReloadedIn(s), s
		for _, c := range claims {
			if refusal = d.JudgeClaim(state, now, c); refusal != nil {
				return false, nil
			}
		}
		return true, nil
	})
	if errors.Is(err, ErrMiss) {
		err = refusal
	}
	return now, state, err
}

// JudgeClaim returns a *PermissionError unless the claim is permitted in that state.
func (d *Directory) JudgeClaim(state *fsm.State, who Identity, c Claim) error {
	if who.May(c.Action) {
		return nil
	}
	delegate := who.Delegate(c.Action)
	if delegate == nil {
		return denied(who, c.Action)
	}
	if c.Reserved != "" {
		return &PermissionError{Action: c.Action, Caller: who, Outside: "only an administrator may set or change [" + c.Reserved + "]"}
	}
	for _, principal := range c.Accounts {
		if reason := d.outside(state, delegate, principal, c.rolesGiven(state, principal)); reason != "" {
			if delegate.Manages(principal) && account.EffectOf(c.Action) == account.GivesCredentials {
				reason += "; the account has it, so an administrator must issue its credentials"
			}
			return &PermissionError{Action: c.Action, Caller: who, MissingRoles: who.missing, Outside: reason}
		}
	}
	return nil
}

// outside says why an account with these roles is outside the delegation; "": it is inside.
func (d *Directory) outside(state *fsm.State, delegate *account.Delegate, principal string, roles []string) string {
	if !delegate.Manages(principal) {
		return "the service account [" + principal + "] is not delegated to it"
	}
	if !delegate.MayGive(principal, roles) {
		for _, name := range roles {
			if !delegate.MayGive(principal, []string{name}) {
				return "it may not grant the role [" + name + "] to [" + principal + "]"
			}
		}
		return "none of its delegations alone grants the roles [" + strings.Join(roles, ",") + "] to [" + principal + "]"
	}
	for _, name := range roles {
		if d.ManagesAccess(state, name) {
			return "it may not grant the role [" + name + "], which has a delegation or administers security"
		}
	}
	return ""
}

// ManagesAccess reports whether no team may grant the role. It judges the replicated role
// even if this node's file hides it, because other nodes may not have that file.
func (d *Directory) ManagesAccess(state *fsm.State, name string) bool {
	here, isHere := d.RoleNamed(state, name)
	shared, isShared := d.ReplicatedRole(state, name)
	return (isHere && here.ManagesAccess()) || (isShared && shared != here && shared.ManagesAccess())
}

// guardOf returns the guard for claims that the state permits; nil if they give nothing. It
// covers all that judge has read about the accounts and roles, and the caller's own roles.
func guardOf(state *fsm.State, who Identity, claims []Claim) *fsm.Guard {
	var accounts, roles []string
	gives := false
	for _, c := range claims {
		effect := account.EffectOf(c.Action)
		if effect == account.GivesNothing || who.May(c.Action) {
			continue
		}
		gives = true
		for _, principal := range c.Accounts {
			roles = append(roles, c.rolesGiven(state, principal)...)
		}
		if effect == account.GivesCredentials {
			accounts = append(accounts, c.Accounts...)
		}
	}
	if !gives {
		return nil
	}
	return state.Guard(Unique(accounts), Unique(append(roles, who.Roles...)))
}

// VisibleAccounts returns the user-managed accounts that are visible, in the order of their names.
func VisibleAccounts(state *fsm.State, v Visible) (accounts []*fsm.ServiceAccount) {
	for a := range state.ServiceAccounts() {
		if v.Has(a.Name) {
			accounts = append(accounts, a)
		}
	}
	return accounts
}
