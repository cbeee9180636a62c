package security

import (
	"cmp"
	"context"
	"strings"

	"jeton/fsm"
	"jeton/security/account"
	"jeton/security/trust"
)

// Rehearsal says what would happen to changes, and makes none. It judges a trust as if the
// issuers and accounts that were rehearsed before it had been put.
type Rehearsal struct {
	s        *Service
	who      Identity
	state    *fsm.State
	issuers  map[string]*fsm.Issuer // nil for one that was refused
	accounts map[string]bool        // those that would be put
	deleted  map[string]bool        // the accounts that would be deleted

	newIssuers map[string]bool // those that would be created
}

// Verdict is what would happen to a change.
type Verdict struct {
	// Err refuses the change for its content, or because the caller may not even see the record.
	// Denied is a *PermissionError for a change that somebody else could make.
	Err, Denied  error
	Warnings     []string
	MissingRoles []string
	Tokens       []string // of an account that would be deleted
}

// Rehearse needs only the privilege to read, so that a caller who may change nothing can still
// compare the cluster with files. It fails if the cluster cannot make conditional changes yet.
func (s *Service) Rehearse(ctx context.Context, who Identity) (*Rehearsal, error) {
	if _, err := s.authorizeList(ctx, who, account.ActionGetServiceAccounts); err != nil {
		return nil, err
	}
	if err := s.CheckTLS(featurePutAccount); err != nil {
		return nil, err
	}
	if err := s.CheckLevel(ctx, &fsm.PutServiceAccount{If: fsm.IfAbsent}); err != nil {
		return nil, err
	}
	state, err := s.Fresh(ctx)
	if err != nil {
		return nil, err
	}
	return &Rehearsal{
		s: s, who: who.reloadedIn(state), state: state,
		issuers: map[string]*fsm.Issuer{}, accounts: map[string]bool{}, deleted: map[string]bool{}, newIssuers: map[string]bool{},
	}, nil
}

// judge begins a verdict. read is the action that shows the record.
func (r *Rehearsal) judge(read string, c claim) Verdict {
	denied := r.s.directory.judge(r.state, r.who, c)
	if r.who.May(read) || c.accounts != nil && r.who.MayOn(read, c.accounts[0]) {
		return Verdict{Denied: denied}
	}
	return Verdict{Err: cmp.Or(denied, r.s.directory.judge(r.state, r.who, claim{action: read}))}
}

// PutRole rehearses Service.PutRole apart from its descriptor, which the caller parses.
func (r *Rehearsal) PutRole(name string) Verdict {
	v := r.judge(account.ActionGetRole, claim{action: account.ActionPutRole})
	v.Err = cmp.Or(v.Err, checkRoleName(name))
	return v
}

// PutIssuer rehearses Service.PutIssuer, and returns the settings as Configuration would show them.
func (r *Rehearsal) PutIssuer(name string, settings trust.Issuer) (Verdict, trust.Issuer) {
	r.issuers[name] = nil
	delete(r.newIssuers, name)
	v := r.judge(account.ActionGetIssuers, claim{action: account.ActionPutIssuer})
	if v.Err != nil {
		return v, settings
	}
	record, warnings, err := r.s.prepareIssuer(r.who, name, settings)
	if err == nil {
		err = checkIssuerFits(r.state, &record, len(r.newIssuers))
	}
	if err != nil {
		return Verdict{Err: err}, settings
	}
	if _, exists := r.state.Issuer(name); !exists {
		r.newIssuers[name] = true
	}
	r.issuers[name], v.Warnings = &record, warnings
	return v, sortedSettings(record)
}

// PutServiceAccount rehearses Service.PutServiceAccount.
func (r *Rehearsal) PutServiceAccount(principal string, a AccountSettings) Verdict {
	r.accounts[principal] = true
	c := putAccountClaim(principal, a)
	v := r.judge(account.ActionGetServiceAccounts, c)
	if v.Err != nil {
		return v
	}
	namespace, service, _ := strings.Cut(principal, "/")
	if faults := append(r.s.checkAccountName(namespace, service), a.check()...); faults != nil {
		return Verdict{Err: &ValidationError{faults}}
	}
	if _, exists := r.state.ServiceAccount(principal); !exists && r.state.ServiceTokenList(principal).Len() > 0 {
		return Verdict{Err: leftoverTokens(principal)}
	}
	if v.Denied != nil {
		if accountReduction(principal, a)(r.state) != "" {
			// It keeps a role that the caller may not grant, so its present roles decide about its trusts.
			delete(r.accounts, principal)
			v = r.judge(account.ActionGetServiceAccounts, c.reduced())
		}
		return v // a delegate must not learn about the roles of others
	}
	for _, name := range a.Roles {
		if _, exists := r.s.directory.roleNamed(r.state, name); !exists {
			v.MissingRoles = append(v.MissingRoles, name)
		}
	}
	return v
}

// DeleteServiceAccount rehearses the deletion of an account's tokens, and then of the account.
func (r *Rehearsal) DeleteServiceAccount(principal string) Verdict {
	accounts := []string{principal}
	v := r.judge(account.ActionGetServiceCredentials, claim{action: account.ActionDeleteServiceAccount, accounts: accounts})
	// A name that is not an account's may be a prefix of the keys of other accounts' tokens. And a
	// request that repeats a deletion must not multiply the size of the response.
	if _, exists := r.state.ServiceAccount(principal); v.Err != nil || !exists || r.deleted[principal] {
		return v
	}
	r.deleted[principal] = true
	for t := range r.state.ServiceTokens(principal) {
		v.Tokens = append(v.Tokens, t.Name)
	}
	if namespace, _, _ := strings.Cut(principal, "/"); v.Denied == nil && v.Tokens != nil {
		v.Denied = r.s.directory.judge(r.state, r.who, claim{action: account.TokenAction(namespace, account.ActionDeleteServiceToken), accounts: accounts})
	}
	return v
}

// PutTrust rehearses Service.PutTrust.
func (r *Rehearsal) PutTrust(principal, name string, t trust.Trust) Verdict {
	c := claim{action: account.ActionPutTrust, accounts: []string{principal}, reduces: trustReduction(principal, name, t)(r.state) != ""}
	v := r.judge(account.ActionGetTrusts, c)
	_, exists := r.state.ServiceAccount(principal)
	switch {
	case v.Err != nil:
		return v
	case r.accounts[principal] && r.who.MayOn(account.ActionPutTrust, principal):
		v.Denied = nil // it was about the account's present roles, and its new ones have been judged
	case !r.accounts[principal] && !exists:
		return Verdict{Err: &UnknownAccountError{principal}}
	}
	issuer, rehearsed := r.issuers[t.Issuer]
	if rehearsed && issuer == nil {
		return v // the issuer's error is enough
	}
	if !rehearsed {
		issuer, _ = r.state.Issuer(t.Issuer)
	}
	_, warnings, err := r.s.prepareTrust(r.state, r.who, issuer, principal, name, t)
	if err != nil {
		return Verdict{Err: err}
	}
	if !c.reduces {
		v.Denied = cmp.Or(v.Denied, widening(r.who, account.ActionPutTrust, principal, t.Roles))
	}
	return Verdict{Denied: v.Denied, Warnings: warnings}
}

// DeleteTrust rehearses Service.DeleteTrust.
func (r *Rehearsal) DeleteTrust(principal string) Verdict {
	return r.judge(account.ActionGetTrusts, claim{action: account.ActionDeleteTrust, accounts: []string{principal}})
}
