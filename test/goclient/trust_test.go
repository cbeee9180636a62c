package goclient

import (
	"fmt"
	"net/http"
	"reflect"
	"testing"
	"time"

	"jeton/client"
	"jeton/internal/testing/testissuer"
	"jeton/node/nodetest"
)

func TestAWorkloadPassesUntilItsTrustIsDeleted(t *testing.T) {
	t.Parallel()
	const audience = "https://jeton.example"
	cluster, issuer := nodetest.StartWith(t, 1, withTokenService), testissuer.Offline("https://kubernetes.example", "ES256")
	for _, put := range [][2]string{
		{"/_cluster/settings", `{"persistent":{"oauth.issuer":"` + audience + `"}}`},
		{"/_jeton/issuer/cluster", fmt.Sprintf(`{"preset":"kubernetes","url":%q,"jwks":%s}`, issuer.URL, issuer.JWKS())},
	} {
		if a := cluster.Nodes[0].Do("PUT", put[0], put[1]); a.Status != http.StatusOK {
			t.Fatal(a)
		}
	}
	ctx, jeton := t.Context(), must(client.New(config(cluster)))
	must(jeton.PutRole(ctx, client.Role{Name: "read"}))
	must(jeton.PutRole(ctx, client.Role{Name: "write"}))
	must(jeton.PutAccount(ctx, client.Account{Name: "apps/shop", Roles: []string{"read", "write"}}))

	trust := client.Trust{Account: "apps/shop", Name: "pods", Issuer: "cluster"}
	_, _, err := jeton.PutTrust(ctx, trust)
	expectError(t, err, client.ErrInvalid)
	trust.Claims, trust.Roles, trust.Description = map[string]string{"sub": "system:serviceaccount:shop:default"}, []string{"read"}, "the shop"
	created, warnings, err := jeton.PutTrust(ctx, trust)
	if !created || len(warnings) == 0 || err != nil { // all pods of a namespace share its default service account
		t.Fatal(created, warnings, err)
	}
	stored := must(jeton.Trust(ctx, "apps/shop", "pods"))
	trust.Created, trust.CreatedBy, trust.Warnings = stored.Created, client.Author{Username: "elastic", Realm: "reserved"}, warnings
	for _, got := range [][]client.Trust{{stored}, collect(jeton.Trusts(ctx, "apps/shop")), collect(jeton.AllTrusts(ctx, 0))} {
		if !reflect.DeepEqual(got, []client.Trust{trust}) {
			t.Errorf("got %+v, want %+v", got, trust)
		}
	}
	if unused := collect(jeton.AllTrusts(ctx, time.Hour)); unused != nil {
		t.Errorf("unused: %+v", unused)
	}

	as := func(namespace string) client.Login {
		return client.Login{Account: "apps/shop", JWT: client.Static(issuer.Sign(issuer.Kubernetes(audience, namespace, "default")))}
	}
	service, transport := protect(t, jeton, "account=apps/shop"), jeton.Transport(as("shop"), nil)
	expectCall(t, transport, service, "apps/shop [read] pods pods system:serviceaccount:shop:default")
	expectError(t, errorOf(jeton.Login(ctx, as("other"))), client.ErrUnauthenticated)

	expectError(t, jeton.DeleteTrust(ctx, "apps/shop", "pods"), nil)
	expectError(t, errorOf((&http.Client{Transport: transport}).Get(service)), client.ErrUnauthenticated)
	expectError(t, jeton.DeleteTrust(ctx, "apps/shop", "pods"), client.ErrNotFound)
	expectError(t, errorOf(jeton.Trust(ctx, "apps/shop", "pods")), client.ErrNotFound)
}
