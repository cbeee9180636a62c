package security

import (
	"errors"
	"maps"
	"testing"

	"jeton/fsm"
	"jeton/security/trust"
)

func TestATeamMayTakeRightsFromAnAccountWithAStrongerRole(t *testing.T) {
	n, ann := shop(t)
	put := func(enabled bool, roles ...string) error {
		_, err := n.PutServiceAccount(t.Context(), ann, "shop", "api", AccountSettings{Roles: roles, Enabled: enabled})
		return err
	}
	expectPermitted(t, n.putAs(elastic, "shop/api", "billing-read", "shop-read", "superuser"), n.putAs(elastic, "billing/api"))
	expectOutside(t, put(false, "billing-read", "shop-write"), "[billing-read]")
	expectPermitted(t, put(true, "billing-read", "shop-read"), put(false, "billing-read", "shop-read"), put(false, "billing-read", "shop-read"))
	expectOutside(t, put(true, "billing-read"), "[billing-read]")
	expectOutside(t, put(false, "superuser"), "[superuser]")
	_, err := n.PutServiceAccount(t.Context(), ann, "billing", "api", AccountSettings{})
	expectOutside(t, err, "is not delegated")
	_, err = n.PutServiceAccount(IfMatch(t.Context(), "0123"), ann, "shop", "api", AccountSettings{})
	if !errors.Is(err, ErrPreconditionFailed) {
		t.Errorf("with another ETag: %v", err)
	}
}

func TestAReductionDoesNotUndoAConcurrentOne(t *testing.T) {
	for name, first := range map[string]fsm.Command{
		"disabled": &fsm.PutServiceAccount{Account: fsm.ServiceAccount{Name: "shop/api", Roles: []string{"billing-read", "shop-read"}, Disabled: true}},
		"weakened": &fsm.PutServiceAccount{Account: fsm.ServiceAccount{Name: "shop/api", Roles: []string{"shop-read"}}},
		"deleted":  &fsm.DeleteServiceAccount{Name: "shop/api"},
	} {
		t.Run(name, func(t *testing.T) {
			n, ann := shop(t)
			expectPermitted(t, n.putAs(elastic, "shop/api", "billing-read", "shop-read"))
			n.meanwhile(first)
			expectOutside(t, n.putAs(ann, "shop/api", "billing-read"), "[billing-read]")
		})
	}
}

func TestATeamMayOnlyNarrowTheTrustsOfAnAccountWithAStrongerRole(t *testing.T) {
	n, ann := shop(t)
	n.withIssuer().putIssuer("other", trust.Issuer{Preset: trust.GitHub, JWKS: n.shownIssuer("ci").JWKS})
	expectPermitted(t, n.putAs(elastic, "shop/api", "billing-read", "shop-read"))
	stored := trust.Trust{Issuer: "ci", Claims: map[string]string{"repository_id": "42", "ref": "refs/heads/*"}, Roles: []string{"billing-read"}, SingleUse: true}
	for name, c := range map[string]struct {
		change    func(*trust.Trust)
		permitted bool
	}{
		"another claim":      {func(t *trust.Trust) { t.Claims["environment"] = "live" }, true},
		"a narrower pattern": {func(t *trust.Trust) { t.Claims["ref"] = "refs/heads/release-*" }, true},
		"fewer roles":        {func(t *trust.Trust) { t.Roles = []string{} }, true},
		"a wider pattern":    {func(t *trust.Trust) { t.Claims["ref"] = "refs/*" }, false},
		"another value":      {func(t *trust.Trust) { t.Claims["repository_id"] = "7" }, false},
		"a claim less":       {func(t *trust.Trust) { delete(t.Claims, "ref") }, false},
		"the event of forks": {func(t *trust.Trust) { t.Claims["/event_name"] = "pull_request_target" }, false},
		"all roles":          {func(t *trust.Trust) { t.Roles = nil }, false},
		"reusable JWTs":      {func(t *trust.Trust) { t.SingleUse = false }, false},
		"another issuer":     {func(t *trust.Trust) { t.Issuer = "other" }, false},
	} {
		expectPermitted(t, n.putTrustAs(elastic, "shop/api/main", stored))
		changed := stored
		changed.Claims = maps.Clone(stored.Claims)
		c.change(&changed)
		denied := n.rehearse(ann).PutTrust("shop/api", "main", changed).Denied
		if err := n.putTrustAs(ann, "shop/api/main", changed); (err == nil) != c.permitted || (denied == nil) != c.permitted {
			t.Errorf("%s: %v; rehearsed: %v", name, err, denied)
		}
	}
}
