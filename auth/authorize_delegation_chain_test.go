package auth_test

import (
	"slices"
	"testing"
	"time"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/testing/storetest"
	"jeton/model/clustersettings"
	"jeton/model/trust"
	"jeton/store/tokens"
)

// shopWithIssuer is shop with the issuer ci. trustAs gives an account of shop a trust for that issuer.
func shopWithIssuer(t *testing.T) (n *storetest.Node, ann auth.Identity, trustAs func(who auth.Identity, service string) error) {
	n, ann = storetest.Shop(t)
	n.Propose(&fsm.PutIssuer{Issuer: fsm.Issuer{Name: "ci", ID: "id of ci", URL: "https://ci.example", Pasted: true}})
	n.Propose(clustersettings.Change{PutSettings: fsm.PutSettings{Issuer: new("https://jeton.example")}}.Command(n.State.Current().Settings()))
	return n, ann, func(who auth.Identity, service string) error {
		_, _, err := n.PutTrust(t.Context(), who, "shop", service, "ci", trust.Trust{Issuer: "ci", Claims: map[string]string{"sub": "team"}})
		return err
	}
}

func TestATeamGetsNoCredentialWithARoleThatHasADelegation(t *testing.T) {
	for name, delegate := range map[string]func(*storetest.Node){
		"a replicated role": func(n *storetest.Node) { n.StoreRole("shop-later", storetest.Delegating(`"shop/web"`, ``)) },
		"a role in roles.yml": func(n *storetest.Node) {
			n.WriteRoles("shop-later", "shop-later: "+storetest.Delegating(`"shop/web"`, ``))
		},
	} {
		t.Run(name, func(t *testing.T) {
			const refusal = "may not grant the role [shop-later]"
			n, ann, trustAs := shopWithIssuer(t)
			storetest.ExpectPermitted(t, n.PutAs(ann, "shop/api", "shop-later"), n.TokenAs(ann, "shop/api", "old"))
			delegate(n)

			storetest.ExpectOutside(t, n.PutAs(ann, "shop/other", "shop-later"), refusal)
			storetest.ExpectOutside(t, n.TokenAs(ann, "shop/api", "new"), refusal)
			storetest.ExpectOutside(t, trustAs(ann, "api"), refusal)
			storetest.ExpectImport(t, n, ann, refusal, storetest.KeyOf("shop/api", "key", storetest.OldKey))
			_, err := n.CreateServiceToken(t.Context(), ann, "shop", "api", "machine", tokens.TokenOptions{EnrollWithin: time.Hour})
			storetest.ExpectOutside(t, err, refusal)
			_, err = n.RotateServiceToken(t.Context(), ann, "shop", "api", "old", nil)
			storetest.ExpectOutside(t, err, refusal)

			_, err = n.DeleteServiceToken(t.Context(), ann, "shop", "api", "old")
			storetest.ExpectPermitted(t, err, n.PutAs(ann, "shop/api"))
		})
	}
}

func TestAScanNamesTheAccountsWhoseTrustsGiveATeamADelegation(t *testing.T) {
	n, ann, trustAs := shopWithIssuer(t)
	root := n.User("root", "superuser")
	storetest.ExpectPermitted(t, n.PutAs(ann, "shop/api", "shop-later"), trustAs(ann, "api"), n.PutAs(root, "shop/ci", "shop-later"), trustAs(root, "ci"))
	n.StoreRole("shop-later", storetest.Delegating(`"shop/*"`, ``))
	n.StoreRole("billing-admin", storetest.Delegating(`"billing/*"`, ``))
	for who, want := range map[*auth.Identity][]string{&root: {"shop/api"}, &ann: {"shop/api"}, new(n.User("bob", "billing-admin")): nil} {
		scan, err := n.ScanTokens(t.Context(), *who)
		storetest.ExpectPermitted(t, err)
		if got := slices.Collect(scan.KeptDelegations); !slices.Equal(got, want) {
			t.Errorf("%s sees %v, want %v", who.Username, got, want)
		}
	}
}
