package security

import (
	"errors"
	"testing"
	"time"

	"jeton/fsm"
	"jeton/model/account"
	"jeton/model/resource"
)

// overtake lets a change of somebody else reach the log just before the next one.
func (n *node) overtake(change func()) {
	n.world.BeforeCommit = func([]byte) {
		n.world.BeforeCommit = nil
		change()
	}
}

func TestAPutThatOmitsEnabledDoesNotUndoAConcurrentDisabling(t *testing.T) {
	n := oneNode(t)
	n.putUser(n.world.bob("bob's password"))
	n.overtake(func() { n.propose(&fsm.SetUserEnabled{Name: "bob"}) })
	n.putUser(UserChange{Username: "bob", Roles: []string{"viewer"}, Enabled: true, KeepEnabled: true})
	if bob, _ := n.state.Current().User("bob"); !bob.Disabled || len(bob.Roles) != 1 {
		t.Errorf("bob is disabled: %v, and has the roles %v", bob.Disabled, bob.Roles)
	}

	n.propose(&fsm.PutServiceAccount{Account: fsm.ServiceAccount{Name: "shop/web", CreatedAt: 1}})
	n.overtake(func() {
		n.propose(&fsm.PutServiceAccount{Account: fsm.ServiceAccount{Name: "shop/web", CreatedAt: 1, Disabled: true}})
	})
	_, _, err := n.PutBody(t.Context(), elastic, resource.Accounts, resource.Name{"shop", "web"}, resource.Body{"roles": []byte(`["viewer"]`)})
	if web, _ := n.state.Current().ServiceAccount("shop/web"); err != nil || !web.Disabled || len(web.Roles) != 1 {
		t.Errorf("the account is %+v: %v", web, err)
	}
}

func TestTheLogDecidesTheConditionOfAUser(t *testing.T) {
	n := oneNode(t)
	n.putUser(n.world.bob("bob's password"))
	shown, err := n.Users(t.Context(), elastic, []string{"bob"})
	if err != nil {
		t.Fatal(err)
	}
	n.overtake(func() { n.propose(&fsm.SetUserEnabled{Name: "bob"}) })
	_, err = n.PutUser(IfMatch(t.Context(), shown[0].ETag()), elastic, UserChange{Username: "bob", Roles: []string{"viewer"}, Enabled: true})
	if bob, _ := n.state.Current().User("bob"); !errors.Is(err, ErrPreconditionFailed) || !bob.Disabled {
		t.Errorf("bob is disabled: %v; the put returned %v", bob.Disabled, err)
	}
}

func TestARotationDoesNotMakeATokenRenewableAgain(t *testing.T) {
	n := oneNode(t)
	if _, err := n.CreateServiceToken(t.Context(), elastic, "elastic", "fleet-server", "t", TokenOptions{Expiration: 24 * time.Hour, Renewable: true}); err != nil {
		t.Fatal(err)
	}
	rotate := func(r Rotation) {
		if _, err := n.RenewServiceToken(t.Context(), elastic, "elastic", "fleet-server", "t", r); err != nil {
			t.Fatal(err)
		}
	}
	n.overtake(func() { rotate(Rotation{Renewable: new(false), Expiration: time.Hour}) })
	rotate(Rotation{})
	if got, _ := n.state.Current().ServiceToken(fleet, "t"); got.Renewal != nil || got.Expires != n.world.Now.Add(time.Hour).UnixMilli() {
		t.Errorf("the token has the renewal %v, and expires at %d", got.Renewal, got.Expires)
	}
}

func TestTheDefaultIssuerDoesNotReplaceOneThatWasSetMeanwhile(t *testing.T) {
	n := oneNode(t)
	n.SetDefaultIssuer("https://node0:9200")
	n.overtake(func() { n.propose(&fsm.PutSettings{Issuer: new("https://jeton.example")}) })
	err := n.NameCluster(t.Context())
	if issuer := n.state.Current().TokenSettings().Issuer; err != nil || issuer != "https://jeton.example" {
		t.Errorf("the issuer is %s: %v", issuer, err)
	}
}

func TestARoleHasAnETagWithoutTLS(t *testing.T) {
	n := oneNode(t)
	if _, err := n.PutRole(t.Context(), elastic, "ops", account.Descriptor{}); err != nil {
		t.Fatal(err)
	}
	n.requireTLS = true
	if roles, records, err := n.Configured(t.Context(), elastic, "ops"); err != nil || len(roles) != 1 || len(records) != 0 {
		t.Errorf("roles %v, records %v, %v", roles, records, err)
	}
	if _, _, err := n.Configured(t.Context(), elastic, "shop/web"); err == nil {
		t.Error("the node shows accounts without TLS")
	}
}
