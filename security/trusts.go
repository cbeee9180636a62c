package security

import (
	"cmp"
	"context"
	"crypto/rand"
	"slices"
	"time"

	"jeton/fsm"
	"jeton/internal/clustersettings"
	"jeton/security/account"
	"jeton/security/trust"
)

// PutTrust creates or replaces a trust of an account, which may be disabled. Any change but that
// of the description revokes what was obtained through the trust.
func (s *Service) PutTrust(ctx context.Context, who Identity, namespace, service, name string, settings trust.Trust) (created bool, warnings []string, err error) {
	principal := namespace + "/" + service
	c := claim{action: account.ActionPutTrust, accounts: []string{principal}}
	err = s.putReducing(ctx, who, c, trustReduction(principal, name, settings), func(ctx context.Context, c claim) (err error) {
		created, warnings, err = s.putTrust(ctx, who, c, namespace, service, name, settings)
		return err
	})
	return created, warnings, err
}

func (s *Service) putTrust(ctx context.Context, who Identity, c claim, namespace, service, name string, settings trust.Trust) (created bool, warnings []string, err error) {
	principal := namespace + "/" + service
	if ctx, err = s.authorizeTrusts(ctx, who, c, namespace, service); err != nil {
		return false, nil, err
	}
	if !c.reduces {
		if err := s.checkNotWider(ctx, who, account.ActionPutTrust, principal, settings.Roles); err != nil {
			return false, nil, err
		}
	}
	if err := s.CheckLevel(ctx, &fsm.PutTrust{}); err != nil {
		return false, nil, err // before the advice to create an issuer, which would fail too
	}
	state, err := s.Fresh(ctx)
	if err != nil {
		return false, nil, err
	}
	issuer, _ := state.Issuer(settings.Issuer)
	record, warnings, err := s.prepareTrust(state, who, issuer, principal, name, settings)
	if err != nil {
		return false, nil, err
	}
	if err := s.nameCluster(ctx, state); err != nil {
		return false, nil, err
	}
	_, builtIn := account.Lookup(namespace, service)
	code, again, err := s.Propose(ctx, &fsm.PutTrust{Trust: record, BuiltIn: builtIn, IssuerIf: fsm.Condition(issuer.ETag())})
	switch {
	case err != nil:
		return false, nil, err
	case again && code != fsm.OK:
		return false, nil, ErrOutcomeUnknown // an earlier attempt may have created it
	case code == fsm.NotFound:
		return false, nil, &UnknownAccountError{principal}
	case code == fsm.NoIssuer || code == fsm.Changed:
		return false, nil, &ArgumentError{"issuer [" + issuer.Name + "] was changed or deleted a moment ago, and nothing was changed: send the request again"}
	}
	return code == fsm.OK, warnings, nil
}

func (s *Service) authorizeTrusts(ctx context.Context, who Identity, c claim, namespace, service string) (context.Context, error) {
	ctx, _, err := s.authorizeClaim(ctx, who, c)
	if err != nil {
		return ctx, err
	}
	return ctx, cmp.Or(s.CheckTLS(featureIssuers), checkPath(namespace, service))
}

// prepareTrust validates the settings and returns their record. issuer is the one that they name,
// or nil if it does not exist.
func (s *Service) prepareTrust(state *fsm.State, who Identity, issuer *fsm.Issuer, principal, name string, t trust.Trust) (record fsm.Trust, warnings []string, err error) {
	if faults := append(t.CheckForm(name), checkRoleLimit(principal, t.Roles)...); faults != nil {
		return record, nil, &ValidationError{faults}
	}
	if issuer == nil {
		return record, nil, &ArgumentError{"issuer [" + t.Issuer + "] does not exist; create it first, with `jeton issuer create`"}
	}
	faults, warnings := t.Check(name, issuerSource(issuer))
	if faults != nil {
		return record, nil, &ValidationError{faults}
	}
	if s.clusterName(state) == "" {
		return record, nil, &ArgumentError{"a trust needs the cluster setting [oauth.issuer], the URL that JWTs name as their audience; " +
			"set it to the cluster's public URL, for example with `jeton settings set oauth.issuer=https://jeton.example`"}
	}
	return fsm.Trust{
		Account: principal, Name: name, ID: rand.Text(),
		Issuer: t.Issuer, Claims: t.Claims, Roles: roleLimit(t.Roles), SingleUse: t.SingleUse, Description: t.Description,
		Created: s.now().UnixMilli(), Creator: who.Creator(),
	}, warnings, nil
}

// clusterName returns oauth.issuer, or what the first trust will set it to.
func (s *Service) clusterName(state *fsm.State) string {
	return cmp.Or(state.TokenSettings().Issuer, s.defaultIssuer)
}

// nameCluster sets oauth.issuer to Config.DefaultIssuer if it is not set.
func (s *Service) nameCluster(ctx context.Context, state *fsm.State) error {
	if state.TokenSettings().Issuer != "" {
		return nil
	}
	_, _, err := s.Propose(ctx, clustersettings.Change{PutSettings: fsm.PutSettings{Issuer: &s.defaultIssuer}}.Command(state.Settings()))
	return err
}

// DeleteTrust removes a trust. Once it returns, no node accepts a JWT through the trust, or
// anything that was obtained through it.
func (s *Service) DeleteTrust(ctx context.Context, who Identity, namespace, service, name string) (found bool, err error) {
	c := claim{action: account.ActionDeleteTrust, accounts: []string{namespace + "/" + service}}
	if ctx, err = s.authorizeTrusts(ctx, who, c, namespace, service); err != nil {
		return false, err
	}
	code, again, err := s.Propose(ctx, &fsm.DeleteTrust{Account: namespace + "/" + service, Name: name})
	if err == nil && again && code == fsm.NotFound {
		err = ErrOutcomeUnknown // an earlier attempt may have deleted it
	}
	return code == fsm.OK, err
}

// TrustFilter selects trusts; the zero value selects all.
type TrustFilter struct {
	Account string // NAMESPACE/SERVICE
	Name    string
	Issuer  string
	// UnusedFor, at least 1 h, selects those that were neither used nor created within that time.
	UnusedFor time.Duration
}

// Trusts lists the trusts that the caller may see, sorted by account and name. An unknown account
// has none.
func (s *Service) Trusts(ctx context.Context, who Identity, f TrustFilter) ([]trust.Info, error) {
	c := claim{action: account.ActionGetTrusts}
	if f.Account != "" {
		c.accounts = []string{f.Account}
	}
	ctx, visible, err := s.authorizeClaim(ctx, who, c)
	if err != nil {
		return nil, err
	}
	state, unused, err := s.unusedIn(ctx, f.UnusedFor)
	if err != nil {
		return nil, err
	}
	trusts := state.AllTrusts()
	if f.Account != "" {
		trusts = state.Trusts(f.Account)
	}
	list := []trust.Info{}
	for t := range trusts {
		if (f.Name == "" || t.Name == f.Name) && (f.Issuer == "" || t.Issuer == f.Issuer) && unused(trustTouched(t)) && visible.has(t.Account) {
			list = append(list, trustInfo(state, t))
		}
	}
	// The state has apps/ci-2/NAME before apps/ci/NAME.
	slices.SortStableFunc(list, func(a, b trust.Info) int { return cmp.Compare(a.Account, b.Account) })
	return list, nil
}

func trustSettings(t *fsm.Trust) trust.Trust {
	return trust.Trust{Issuer: t.Issuer, Claims: t.Claims, Roles: t.Roles, SingleUse: t.SingleUse, Description: t.Description}
}

func trustInfo(state *fsm.State, t *fsm.Trust) trust.Info {
	info := trust.Info{Account: t.Account, Name: t.Name, Trust: trustSettings(t), Created: t.Created, Creator: trust.Creator(t.Creator), LastUsed: t.LastUsed}
	if issuer, ok := state.Issuer(t.Issuer); ok {
		faults, warnings := info.Check(t.Name, issuerSource(issuer))
		info.Warnings = append(faults, warnings...) // a later release may refuse what an earlier one stored
	}
	return info
}

// trustTouched is when the trust may have been used last, or else when it was created.
func trustTouched(t *fsm.Trust) int64 {
	return lastTouched(&fsm.ServiceToken{Created: t.Created, LastUsed: t.LastUsed})
}

// trustUses has the trusts that were used on this node in an hour that the state does not have yet.
type trustUses struct{ uses }

// note records a use. It is as fast as that of a token.
func (u *trustUses) note(t *fsm.Trust, now time.Time) {
	u.noteAt(fsm.TokenKey{Account: t.Account, Name: t.Name}, t.ID, t.LastUsed, now)
}
