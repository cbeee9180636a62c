package security

import (
	"context"
	"iter"
	"slices"

	"jeton/fsm"
	"jeton/internal/resource"
	"jeton/security/account"
	"jeton/security/internal/stored"
	"jeton/security/trust"
)

// accountStore stores user-managed service accounts.
type accountStore struct{}

func (accountStore) record(a *fsm.ServiceAccount) Record {
	settings := stored.AccountSettings(a)
	if settings.Roles == nil {
		settings.Roles = []string{} // a put requires the field
	}
	return Record{a.Name, a.ETag(), settings, a.CreatedAt, trust.Creator(a.CreatedBy)}
}

func (s accountStore) find(state *fsm.State, name resource.Name) (Record, bool) {
	if a, there := state.ServiceAccount(name.String()); there {
		return s.record(a), true
	}
	return Record{}, false
}

func (s accountStore) all(state *fsm.State) iter.Seq[Record] {
	return records(state.ServiceAccounts(), s.record)
}

func (accountStore) put(_ context.Context, c *change) (fsm.Conditional, error) {
	if err := c.checkForm(c.s.checkAccountName(c.name[0], c.name[1])...); err != nil {
		return nil, err
	}
	a := c.settings.(*account.Settings)
	return &fsm.PutServiceAccount{Account: fsm.ServiceAccount{
		Name: c.name.String(), Roles: slices.Compact(slices.Sorted(slices.Values(a.Roles))), Disabled: !a.Enabled, Description: a.Description,
		CreatedBy: c.who.Creator(), CreatedAt: c.s.now().UnixMilli(), Added: stored.Added(c.kind, a),
	}}, nil
}

func (accountStore) delete(_ context.Context, c *change) (fsm.Conditional, error) {
	return &fsm.DeleteServiceAccount{Name: c.name.String(), Force: c.force}, c.checkForm(c.s.checkAccountName(c.name[0], c.name[1])...)
}

func (accountStore) refusal(c *change, code fsm.Code) error {
	switch principal := c.name.String(); {
	case code == fsm.HasTokens && c.settings != nil:
		return &ArgumentError{"cannot create service account [" + principal + "] because it has leftover service tokens; delete the tokens first"}
	case code == fsm.HasTokens:
		return &ArgumentError{"cannot delete service account [" + principal + "] because it has service tokens; delete the tokens first, or set force=true to delete the account and leave its tokens in place"}
	case code == fsm.HasTrusts:
		return &ArgumentError{"cannot delete service account [" + principal + "] because it has trusts; delete the trusts first, or set force=true to delete them with the account"}
	}
	return nil
}

func (accountStore) feature(c *change) string {
	if c.settings == nil {
		return featureDeleteAccount
	}
	return featurePutAccount
}

func (accountStore) roles(settings resource.Settings) []string {
	return settings.(*account.Settings).Roles
}

// reduces recognises settings that disable an account or remove roles, and give nothing.
func (accountStore) reduces(settings, previous resource.Settings) bool {
	a, known := settings.(*account.Settings), previous.(*account.Settings)
	return within(a.Roles, known.Roles) && (!a.Enabled || known.Enabled && !within(known.Roles, a.Roles))
}
