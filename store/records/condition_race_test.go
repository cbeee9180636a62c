package records_test

import (
	"errors"
	"testing"
	"time"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/testing/storetest"
	"jeton/model/account"
	"jeton/model/resource"
	"jeton/store"
	"jeton/store/tokens"
	"jeton/store/users"
)

// overtake lets a change of somebody else reach the log just before the next one.
func overtake(n *storetest.Node, change func()) {
	n.World.BeforeCommit = func([]byte) {
		n.World.BeforeCommit = nil
		change()
	}
}

func TestAPutThatOmitsEnabledDoesNotUndoAConcurrentDisabling(t *testing.T) {
	n := storetest.OneNode(t)
	n.StoreUser(n.World.Bob("bob's password"))
	overtake(n, func() { n.Propose(&fsm.SetUserEnabled{Name: "bob"}) })
	n.StoreUser(users.UserChange{Username: "bob", Roles: []string{"viewer"}, Enabled: true, KeepEnabled: true})
	if bob, _ := n.State.Current().User("bob"); !bob.Disabled || len(bob.Roles) != 1 {
		t.Errorf("bob is disabled: %v, and has the roles %v", bob.Disabled, bob.Roles)
	}

	n.Propose(&fsm.PutServiceAccount{Account: fsm.ServiceAccount{Name: "shop/web", CreatedAt: 1}})
	overtake(n, func() {
		n.Propose(&fsm.PutServiceAccount{Account: fsm.ServiceAccount{Name: "shop/web", CreatedAt: 1, Disabled: true}})
	})
	_, _, err := n.PutBody(t.Context(), storetest.Elastic, resource.Accounts, resource.Name{"shop", "web"}, resource.Body{"roles": []byte(`["viewer"]`)})
	if web, _ := n.State.Current().ServiceAccount("shop/web"); err != nil || !web.Disabled || len(web.Roles) != 1 {
		t.Errorf("the account is %+v: %v", web, err)
	}
}

func TestTheLogDecidesTheConditionOfAUser(t *testing.T) {
	n := storetest.OneNode(t)
	n.StoreUser(n.World.Bob("bob's password"))
	shown, err := n.Users(t.Context(), storetest.Elastic, []string{"bob"})
	if err != nil {
		t.Fatal(err)
	}
	overtake(n, func() { n.Propose(&fsm.SetUserEnabled{Name: "bob"}) })
	_, err = n.PutUser(auth.IfMatch(t.Context(), shown[0].ETag()), storetest.Elastic, users.UserChange{Username: "bob", Roles: []string{"viewer"}, Enabled: true})
	if bob, _ := n.State.Current().User("bob"); !errors.Is(err, auth.ErrPreconditionFailed) || !bob.Disabled {
		t.Errorf("bob is disabled: %v; the put returned %v", bob.Disabled, err)
	}
}

func TestARotationDoesNotMakeATokenRenewableAgain(t *testing.T) {
	n := storetest.OneNode(t)
	if _, err := n.CreateServiceToken(t.Context(), storetest.Elastic, "elastic", "fleet-server", "t", tokens.TokenOptions{Expiration: 24 * time.Hour, Renewable: true}); err != nil {
		t.Fatal(err)
	}
	rotate := func(r tokens.Rotation) {
		if _, err := n.RenewServiceToken(t.Context(), storetest.Elastic, "elastic", "fleet-server", "t", r); err != nil {
			t.Fatal(err)
		}
	}
	overtake(n, func() { rotate(tokens.Rotation{Renewable: new(false), Expiration: time.Hour}) })
	rotate(tokens.Rotation{})
	if got, _ := n.State.Current().ServiceToken(storetest.Fleet, "t"); got.Renewal != nil || got.Expires != n.World.Now.Add(time.Hour).UnixMilli() {
		t.Errorf("the token has the renewal %v, and expires at %d", got.Renewal, got.Expires)
	}
}

func TestTheDefaultIssuerDoesNotReplaceOneThatWasSetMeanwhile(t *testing.T) {
	n := storetest.OneNode(t)
	n.Reopen(store.Config{DefaultIssuer: "https://node0:9200"})
	overtake(n, func() { n.Propose(&fsm.PutSettings{Issuer: new("https://jeton.example")}) })
	err := n.NameCluster(t.Context())
	if issuer := n.State.Current().TokenSettings().Issuer; err != nil || issuer != "https://jeton.example" {
		t.Errorf("the issuer is %s: %v", issuer, err)
	}
}

func TestARoleHasAnETagWithoutTLS(t *testing.T) {
	n := storetest.OneNode(t)
	if _, err := n.PutRole(t.Context(), storetest.Elastic, "ops", account.Descriptor{}); err != nil {
		t.Fatal(err)
	}
	n.RequireTLS = true
	if roles, records, err := n.Configured(t.Context(), storetest.Elastic, "ops"); err != nil || len(roles) != 1 || len(records) != 0 {
		t.Errorf("roles %v, records %v, %v", roles, records, err)
	}
	if _, _, err := n.Configured(t.Context(), storetest.Elastic, "shop/web"); err == nil {
		t.Error("the node shows accounts without TLS")
	}
}
