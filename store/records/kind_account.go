package records

import (
	"context"
	"slices"

	"jeton/auth"
	"jeton/auth/stored"
	"jeton/fsm"
	"jeton/internal/codes"
	"jeton/model/account"
	"jeton/model/resource"
)

// accountStore stores user-managed service accounts.
type accountStore struct{}

func (accountStore) put(_ context.Context, c *change) (fsm.Conditional, error) {
	if err := c.checkForm(stored.CheckAccountName(c.s.core.State.Current(), c.name[0], c.name[1])...); err != nil {
		return nil, err
	}
	a := c.settings.(*account.Settings)
	return &fsm.PutServiceAccount{Account: fsm.ServiceAccount{
		Name: c.name.String(), Roles: slices.Compact(slices.Sorted(slices.Values(a.Roles))), Disabled: !a.Enabled, Description: a.Description,
		CreatedBy: c.who.Creator(), CreatedAt: c.s.core.Now().UnixMilli(), Added: stored.Added(c.kind, a),
	}}, nil
}

func (accountStore) delete(_ context.Context, c *change) (fsm.Conditional, error) {
	return &fsm.DeleteServiceAccount{Name: c.name.String(), Force: c.force}, c.checkForm(stored.CheckAccountName(c.s.core.State.Current(), c.name[0], c.name[1])...)
}

func (accountStore) refusal(c *change, code fsm.Code) error {
	switch principal := c.name.String(); {
	case code == fsm.HasTokens && c.settings != nil:
		return codes.LeftoverTokens.Wrap(&auth.ArgumentError{Reason: "cannot create service account [" + principal + "] because it has leftover service tokens; delete the tokens first"})
	case code == fsm.HasTokens:
		return &auth.ArgumentError{Reason: "cannot delete service account [" + principal + "] because it has service tokens; delete the tokens first, or set force=true to delete the account and leave its tokens in place"}
	case code == fsm.HasTrusts:
		return &auth.ArgumentError{Reason: "cannot delete service account [" + principal + "] because it has trusts; delete the trusts first, or set force=true to delete them with the account"}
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
