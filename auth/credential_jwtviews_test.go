package auth_test

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"jeton/auth"
	"jeton/auth/jwt"
	"jeton/fsm"
	"jeton/internal/testing/storetest"
	"jeton/internal/testing/testkit"
	"jeton/model/token"
)

// crowds are the trusts with which the team ads can make the JWTs of other teams expensive.
var crowds = map[string]func(i int) (account string, conditions []string){
	"one-account":   func(int) (string, []string) { return "ads/all", []string{"repository_owner_id=7"} },
	"many-accounts": func(i int) (string, []string) { return fmt.Sprint("ads/a", i), []string{"repository_owner_id=7"} },
	"near-misses": func(i int) (string, []string) {
		return "ads/all", []string{"repository_owner_id=7", "sub=*main*repo" + strings.Repeat("*", 1+i%50)}
	},
}

// crowded has one trust of apps/deploy, and that many of a crowd, whose accounts have no roles.
func crowded(t testing.TB, crowd string, count int) *storetest.Platform {
	p := storetest.GitHub(t)
	p.Trust(fsm.Trust{}, "repository_id=42")
	for i := range count {
		account, conditions := crowds[crowd](i)
		p.Apply(&fsm.PutServiceAccount{Account: fsm.ServiceAccount{Name: account}})
		p.Trust(fsm.Trust{Account: account, Name: fmt.Sprint("t", i)}, conditions...)
	}
	return p
}

var gatewaysOfDeploy = map[string]auth.GatewayRequirement{
	"account":   storetest.Requires(auth.RequireAccount, "apps/deploy"),
	"namespace": storetest.Requires(auth.RequireAccount, "apps/*"),
	"service":   storetest.Requires(auth.RequireAccount, "*/deploy"),
	"role":      storetest.Requires(auth.RequireRole, "write"),
}

func TestTheTrustsOfOtherTeamsChangeNothingAtAGatewayOrALogin(t *testing.T) {
	for crowd := range crowds {
		p := crowded(t, crowd, 200)
		jwt := p.Sign(p.Job())
		p.Node.AccessTokenFor(jwt, "apps/deploy")
		for name, gateway := range gatewaysOfDeploy {
			for range 2 {
				if got := p.AtGateway(jwt, gateway); got != "apps/deploy main" {
					t.Fatalf("%s, %s: %s", crowd, name, got)
				}
			}
		}
		p.Apply(&fsm.DeleteTrust{Account: "apps/deploy", Name: "main"})
		if got := p.AtGateway(jwt, gatewaysOfDeploy["role"]); got == "apps/deploy main" {
			t.Errorf("%s: a view has kept a deleted trust", crowd)
		}
	}
}

func TestViewsChangeNoResultWhileTrustsAndRolesChange(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		p, random := crowded(t, "near-misses", 200), rand.New(rand.NewPCG(1, 2))
		signed, withViews := p.Sign(p.Job()), *p.Node.Directory.TrustIndex()
		for range 300 {
			account, name := []string{"apps/deploy", "apps/other"}[random.IntN(2)], []string{"main", "second"}[random.IntN(2)]
			roles := [][]string{nil, {"read"}, {"write"}, {"read", "write"}}[random.IntN(4)]
			if random.IntN(3) == 0 {
				p.Apply(&fsm.PutServiceAccount{Account: fsm.ServiceAccount{Name: account, Roles: roles}})
			} else {
				p.Trust(fsm.Trust{Account: account, Name: name, Roles: roles, SingleUse: random.IntN(4) == 0}, fmt.Sprint("repository_id=", 42+random.IntN(2)))
			}
			for name, gateway := range gatewaysOfDeploy {
				*p.Node.Directory.TrustIndex() = withViews
				got := p.AtGateway(signed, gateway)
				*p.Node.Directory.TrustIndex() = new(jwt.TrustIndex) // its first search uses no view
				if want := p.AtGateway(signed, gateway); got != want {
					t.Fatalf("%s: %q with views, and %q without", name, got, want)
				}
			}
		}
	})
}

// BenchmarkJWTAtAGatewayByOtherTrusts measures a JWT whose signature is cached, where other trusts
// weigh most.
func BenchmarkJWTAtAGatewayByOtherTrusts(b *testing.B) {
	for crowd := range crowds {
		b.Run(crowd, func(b *testing.B) {
			platforms := map[int]*storetest.Platform{0: crowded(b, crowd, 0), 10_000: crowded(b, crowd, 10_000)}
			for name, gateway := range gatewaysOfDeploy {
				for count, p := range platforms {
					jwt := p.Sign(p.Job())
					header := "Bearer " + jwt
					p.AtGateway(jwt, gateway) // builds the view
					b.Run(fmt.Sprint(name, "/", count), func(b *testing.B) {
						for b.Loop() {
							if who, err := p.Node.AuthenticateFor(b.Context(), auth.GatewayRequirement{Conditions: gateway.Conditions, Users: true}, header); err != nil || who.Username != "apps/deploy" {
								b.Fatal(who.Username, err)
							}
						}
					})
				}
			}
		})
	}
}

// A search for each account would cost the square of their number, and would build views.
func TestInspectingAJWTSearchesTheTrustsOnlyOnce(t *testing.T) {
	p := storetest.GitHub(t)
	for i := range 200 {
		account := fmt.Sprint("ads/a", i)
		p.Apply(&fsm.PutServiceAccount{Account: fsm.ServiceAccount{Name: account, Disabled: true}})
		p.Trust(fsm.Trust{Account: account}, "repository_owner_id=7")
	}
	p.Trust(fsm.Trust{}, "repository_id=42")
	f, err := p.Node.InspectValue(t.Context(), storetest.Elastic, token.SecretFrom(p.Sign(p.Job())))
	searched := !reflect.ValueOf(*p.Node.Directory.TrustIndex()).Elem().IsZero()
	if err != nil || f.Owner != "apps/deploy" || !f.Active || searched {
		t.Errorf("got %+v, %v, and the index was searched: %t", f, err, searched)
	}
}
