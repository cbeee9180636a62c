package security

import (
	"context"
	"errors"
	"strings"

	"jeton/auth/replica"
	"jeton/fsm"
	"jeton/model/account"
)

// authorizeAccounts is AuthorizeChange for an action on these accounts, which a cluster privilege or
// a delegation may permit.
func (s *Core) authorizeAccounts(ctx context.Context, who Identity, action string, principals ...string) (Permission, error) {
	return s.authorizeClaim(ctx, who, claim{action: action, accounts: principals})
}

// authorizeList is Authorize for an action that lists accounts or what they have. The result
// must have only the accounts that are visible.
func (s *Core) authorizeList(ctx context.Context, who Identity, action string) (visible, error) {
	perm, err := s.authorizeClaim(ctx, who, claim{action: action})
	return perm.visible, err
}

// visible are the accounts that a caller may see. The zero value has none.
type visible struct {
	all      bool
	delegate *account.Delegate
}

func (v visible) has(principal string) bool { return v.all || v.delegate.Manages(principal) }

// MayOn is May for an action that can be delegated: on that account, or on some account if
// principal is "". It decides what to offer; the operation may still refuse because of the
// account's roles.
func (id Identity) MayOn(action, principal string) bool {
	if id.May(action) {
		return true
	}
	d := id.delegate(action)
	return d != nil && (principal == "" || d.Manages(principal))
}

// delegate returns nil unless the caller has a delegation, and the action can be delegated.
func (id Identity) delegate(action string) *account.Delegate {
	if id.Username == "" || id.deniedRunAs != "" || id.confined() || account.EffectOf(action) == account.NotDelegable {
		return nil
	}
	return id.privileges.Delegate()
}

// claim is something that a caller wants to do by delegation.
type claim struct {
	action   string
	accounts []string
	roles    []string // that the action gives to the accounts, or narrows their new credential to
	reduces  bool     // the change is a reduction, so it gives nothing
	enrolls  bool     // the change is a rotation that stores an enrollment string
	reserved string   // the fields that the change sets although no delegation covers them
}

func (c claim) reduced() claim { return claim{action: c.action, accounts: c.accounts, reduces: true} }

// rolesGiven returns the roles that somebody gets through the account if the claim is granted.
func (c claim) rolesGiven(state *fsm.State, principal string) []string {
	if c.reduces || account.EffectOf(c.action) != account.GivesCredentials {
		return c.roles
	}
	if a, ok := state.ServiceAccount(principal); ok {
		return a.Roles
	}
	return nil
}

// widening returns an error if the claim would give a narrow credential a wider one.
func (c claim) widening(who Identity) error {
	if c.reduces || account.EffectOf(c.action) != account.GivesCredentials {
		return nil
	}
	return widening(who, c.action, c.accounts[0], c.roles)
}

// authorizeClaim is AuthorizeChange for what a cluster privilege or a delegation may permit.
func (s *Core) authorizeClaim(ctx context.Context, who Identity, c claim) (Permission, error) {
	if who.May(c.action) {
		return s.AuthorizeChange(ctx, who, c.action)
	}
	now, _, err := checkClaims(ctx, s.replica, s.directory, who, []claim{c})
	s.audit.access(ctx, who, c.action, err)
	if err != nil {
		return Permission{}, err
	}
	return Permission{proposer: s.proposer, who: who, claims: []claim{c}, visible: now.visibleFor(c.action)}, nil
}

// visibleFor returns the accounts on which the caller may take the action.
func (id Identity) visibleFor(action string) visible {
	return visible{id.May(action), id.delegate(action)}
}

// checkClaims is checkAction for claims. It returns the state that permits all of them, and
// the caller as it is in that state.
func checkClaims(ctx context.Context, r *replica.Replica, d *directory, who Identity, claims []claim) (now Identity, state *fsm.State, err error) {
	if who.deniedRunAs != "" || who.credential == nil && who.delegate(claims[0].action) == nil {
		return who, nil, denied(who, claims[0].action)
	}
	var refusal error
	err = r.Decide(ctx, func(s *fsm.State) (bool, error) {
		now, state = who.reloadedIn(s), s
		for _, c := range claims {
			if refusal = d.judge(state, now, c); refusal != nil {
				return false, nil
			}
		}
		return true, nil
	})
	if errors.Is(err, errMiss) {
		err = refusal
	}
	return now, state, err
}

// judge returns a *PermissionError unless the claim is permitted in that state.
func (d *directory) judge(state *fsm.State, who Identity, c claim) error {
	if who.May(c.action) {
		return nil
	}
	delegate := who.delegate(c.action)
	if delegate == nil {
		return denied(who, c.action)
	}
	if c.reserved != "" {
		return &PermissionError{Action: c.action, Caller: who, Outside: "only an administrator may set or change [" + c.reserved + "]"}
	}
	for _, principal := range c.accounts {
		if reason := d.outside(state, delegate, principal, c.rolesGiven(state, principal)); reason != "" {
			if delegate.Manages(principal) && account.EffectOf(c.action) == account.GivesCredentials {
				reason += "; the account has it, so an administrator must issue its credentials"
			}
			return &PermissionError{Action: c.action, Caller: who, MissingRoles: who.missing, Outside: reason}
		}
	}
	return nil
}

// outside says why an account with these roles is outside the delegation; "": it is inside.
func (d *directory) outside(state *fsm.State, delegate *account.Delegate, principal string, roles []string) string {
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
		if d.managesAccess(state, name) {
			return "it may not grant the role [" + name + "], which has a delegation or administers security"
		}
	}
	return ""
}

// managesAccess reports whether no team may grant the role. It judges the replicated role
// even if this node's file hides it, because other nodes may not have that file.
func (d *directory) managesAccess(state *fsm.State, name string) bool {
	here, isHere := d.roleNamed(state, name)
	shared, isShared := d.replicatedRole(state, name)
	return (isHere && here.ManagesAccess()) || (isShared && shared != here && shared.ManagesAccess())
}

// guardOf returns the guard for claims that the state permits; nil if they give nothing. It
// covers all that judge has read about the accounts and roles, and the caller's own roles.
func guardOf(state *fsm.State, who Identity, claims []claim) *fsm.Guard {
	var accounts, roles []string
	gives := false
	for _, c := range claims {
		effect := account.EffectOf(c.action)
		if effect == account.GivesNothing || who.May(c.action) {
			continue
		}
		gives = true
		for _, principal := range c.accounts {
			roles = append(roles, c.rolesGiven(state, principal)...)
		}
		if effect == account.GivesCredentials {
			accounts = append(accounts, c.accounts...)
		}
	}
	if !gives {
		return nil
	}
	return state.Guard(unique(accounts), unique(append(roles, who.Roles...)))
}

// visibleAccounts returns the user-managed accounts that are visible, in the order of their names.
func visibleAccounts(state *fsm.State, v visible) (accounts []*fsm.ServiceAccount) {
	for a := range state.ServiceAccounts() {
		if v.has(a.Name) {
			accounts = append(accounts, a)
		}
	}
	return accounts
}
