package records

import (
	"context"
	"crypto/rand"

	"jeton/auth"
	"jeton/auth/stored"
	"jeton/fsm"
	"jeton/internal/codes"
	"jeton/model/account"
	"jeton/model/clustersettings"
	"jeton/model/resource"
	"jeton/model/trust"
)

// trustStore stores trusts.
type trustStore struct{}

func (trustStore) put(ctx context.Context, c *change) (fsm.Conditional, error) {
	t, principal := c.settings.(*trust.Trust), c.kind.Owner(c.name)
	if err := auth.CheckPath(c.name[0], c.name[1]); err != nil {
		return nil, err
	}
	state, err := c.target.fresh(ctx)
	if err != nil {
		return nil, err
	}
	if faults := append(t.CheckForm(c.name.Last()), stored.CheckRoleLimit(principal, t.Roles)...); faults != nil {
		return nil, &auth.ValidationError{Reasons: faults}
	}
	issuer, there := state.Issuer(t.Issuer)
	if !there {
		return nil, codes.UnknownIssuer.Wrap(&auth.ArgumentError{Reason: "issuer [" + t.Issuer + "] does not exist; create it first, with `jeton issuer create`"})
	}
	faults, warnings := t.Check(c.name.Last(), stored.IssuerSource(issuer))
	if c.warnings = warnings; faults != nil {
		return nil, &auth.ValidationError{Reasons: faults}
	}
	known, there := stored.Find(state, c.kind, c.name)
	if err := refuseNewMistakes(c, known.Settings, func(t *trust.Trust) []string { return t.Mistakes(stored.IssuerOf(state, t.Issuer)) }); err != nil {
		return nil, err
	}
	if there {
		c.warnings = append(c.warnings, resource.LostLimits(*known.Settings.(*trust.Trust), *t)...)
	}
	_, builtIn := account.Lookup(c.name[0], c.name[1])
	return &fsm.PutTrust{BuiltIn: builtIn, IssuerIf: fsm.Condition(issuer.ETag()), Trust: fsm.Trust{
		Account: principal, Name: c.name.Last(), ID: rand.Text(),
		Issuer: t.Issuer, Claims: t.Claims, Roles: stored.RoleLimit(t.Roles), SingleUse: t.SingleUse, Description: t.Description,
		Created: c.s.core.Now().UnixMilli(), Creator: c.who.Creator(), RunBy: c.who.RecipientIfRunAs(), Added: stored.Added(c.kind, t),
	}}, nameCluster(ctx, c, state)
}

// nameCluster sets oauth.issuer to Config.DefaultIssuer if it is not set.
func nameCluster(ctx context.Context, c *change, state *fsm.State) error {
	switch {
	case state.TokenSettings().Issuer != "":
		return nil
	case c.s.defaultIssuer == "":
		return &auth.ArgumentError{Reason: "a trust needs the cluster setting [oauth.issuer], the URL that JWTs name as their audience; " +
			"set it to the cluster's public URL, for example with `jeton settings set oauth.issuer=https://jeton.example`"}
	}
	put := fsm.PutSettings{Issuer: &c.s.defaultIssuer, IfNoIssuer: state.Level() >= fsm.ConditionsLevel}
	// The request's condition is about the trust.
	_, _, err := c.target.propose(auth.WithCondition(ctx, ""), c.perm, clustersettings.Change{PutSettings: put}.Command(state.Settings()))
	return err
}

func (trustStore) delete(_ context.Context, c *change) (fsm.Conditional, error) {
	return &fsm.DeleteTrust{Account: c.kind.Owner(c.name), Name: c.name.Last()}, auth.CheckPath(c.name[0], c.name[1])
}

func (trustStore) refusal(c *change, code fsm.Code) error {
	switch code {
	case fsm.NotFound:
		return &auth.UnknownAccountError{Principal: c.kind.Owner(c.name)}
	case fsm.NoIssuer, fsm.Changed:
		return &auth.ArgumentError{Reason: "issuer [" + c.settings.(*trust.Trust).Issuer + "] was changed or deleted a moment ago, and nothing was changed: send the request again"}
	default:
		return nil
	}
}

func (trustStore) feature(*change) string { return auth.FeatureIssuers }

func (trustStore) roles(settings resource.Settings) []string { return settings.(*trust.Trust).Roles }
