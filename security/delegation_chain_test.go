package security

import (
	"slices"
	"testing"
	"time"

	"jeton/fsm"
	"jeton/model/clustersettings"
	"jeton/model/trust"
)

// shopWithIssuer is shop with the issuer ci. trustAs gives an account of shop a trust for that issuer.
func shopWithIssuer(t *testing.T) (n *node, ann Identity, trustAs func(who Identity, service string) error) {
	n, ann = shop(t)
	n.propose(&fsm.PutIssuer{Issuer: fsm.Issuer{Name: "ci", ID: "id of ci", URL: "https://ci.example", Pasted: true}})
	n.propose(clustersettings.Change{PutSettings: fsm.PutSettings{Issuer: new("https://jeton.example")}}.Command(n.State.Current().Settings()))
	return n, ann, func(who Identity, service string) error {
		_, _, err := n.PutTrust(t.Context(), who, "shop", service, "ci", trust.Trust{Issuer: "ci", Claims: map[string]string{"sub": "team"}})
		return err
	}
}

func TestATeamGetsNoCredentialWithARoleThatHasADelegation(t *testing.T) {
	for name, delegate := range map[string]func(*node){
		"a replicated role": func(n *node) { n.putRole("shop-later", delegating(`"shop/web"`, ``)) },
		"a role in roles.yml": func(n *node) {
			n.writeRoles("shop-later", "shop-later: "+delegating(`"shop/web"`, ``))
		},
	} {
		t.Run(name, func(t *testing.T) {
			const refusal = "may not grant the role [shop-later]"
			n, ann, trustAs := shopWithIssuer(t)
			expectPermitted(t, n.putAs(ann, "shop/api", "shop-later"), n.tokenAs(ann, "shop/api", "old"))
			delegate(n)

			expectOutside(t, n.putAs(ann, "shop/other", "shop-later"), refusal)
			expectOutside(t, n.tokenAs(ann, "shop/api", "new"), refusal)
			expectOutside(t, trustAs(ann, "api"), refusal)
			expectImport(t, n, ann, refusal, keyOf("shop/api", "key", oldKey))
			_, err := n.CreateServiceToken(t.Context(), ann, "shop", "api", "machine", TokenOptions{EnrollWithin: time.Hour})
			expectOutside(t, err, refusal)
			_, err = n.RotateServiceToken(t.Context(), ann, "shop", "api", "old", nil)
			expectOutside(t, err, refusal)

			_, err = n.DeleteServiceToken(t.Context(), ann, "shop", "api", "old")
			expectPermitted(t, err, n.putAs(ann, "shop/api"))
		})
	}
}

func TestAScanNamesTheAccountsWhoseTrustsGiveATeamADelegation(t *testing.T) {
	n, ann, trustAs := shopWithIssuer(t)
	root := n.user("root", "superuser")
	expectPermitted(t, n.putAs(ann, "shop/api", "shop-later"), trustAs(ann, "api"), n.putAs(root, "shop/ci", "shop-later"), trustAs(root, "ci"))
	n.putRole("shop-later", delegating(`"shop/*"`, ``))
	n.putRole("billing-admin", delegating(`"billing/*"`, ``))
	for who, want := range map[*Identity][]string{&root: {"shop/api"}, &ann: {"shop/api"}, new(n.user("bob", "billing-admin")): nil} {
		scan, err := n.ScanTokens(t.Context(), *who)
		expectPermitted(t, err)
		if got := slices.Collect(scan.KeptDelegations); !slices.Equal(got, want) {
			t.Errorf("%s sees %v, want %v", who.Username, got, want)
		}
	}
}
