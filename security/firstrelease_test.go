package security

import (
	"slices"
	"testing"

	"jeton/fsm"
	"jeton/model/token"
)

// unboundToken stores an access token with the owner's details as the first release wrote them,
// and returns a function that authenticates with it.
func (n *node) unboundToken(name string, realm Realm, details string) func() (Identity, error) {
	pair := token.NewPair(n.Now())
	owner := fsm.Owner{Username: name, Realm: realm.Name, Details: []byte(details)}
	n.propose(&fsm.CreateOAuthToken{Token: n.recordOf(pair, owner, fsm.Client{Username: name, Realm: realm.Name})})
	return func() (Identity, error) { return n.AuthenticateSession(n.world.T.Context(), pair.Access) }
}

func TestAnAccessTokenOfTheFirstReleaseEndsWithItsParent(t *testing.T) {
	for parent, setUp := range map[string]func(*node) (use func() (Identity, error), end func()){
		"file token": func(n *node) (func() (Identity, error), func()) {
			n.write(fileLine(n.world, "filed", "a-secret-of-the-file"))
			return n.unboundToken(fleet, realmServiceAccount, `{"service_token":{"name":"filed","type":"`+TokenTypeFile+`"}}`), func() { n.write() }
		},
		"service token": func(n *node) (func() (Identity, error), func()) {
			n.create("build")
			stored, _ := n.state.Current().ServiceToken(fleet, "build")
			use := n.unboundToken(fleet, realmServiceAccount, `{"service_token":{"name":"build","type":"`+TokenTypeIndex+`","id":"`+stored.ID+`"}}`)
			return use, func() { n.propose(&fsm.DeleteServiceToken{Account: fleet, Name: "build"}) }
		},
		"password": func(n *node) (func() (Identity, error), func()) {
			n.propose(&fsm.PutUser{User: fsm.User{Name: "ada", ID: "1", Password: "h"}})
			return n.unboundToken("ada", realmNative, `{"user_id":"1"}`), func() { n.changePassword(elastic, "ada", "a-new-password") }
		},
	} {
		t.Run(parent, func(t *testing.T) {
			n := oneNode(t)
			use, end := setUp(n)
			accepted := func() bool { _, err := use(); return err == nil }
			n.eventually(accepted) // a file takes a moment to be loaded
			end()
			n.eventually(func() bool { return !accepted() })
		})
	}
}

func TestAnAccessTokenOfTheFirstReleaseFollowsTheFileOfUsers(t *testing.T) {
	n := oneNode(t)
	use := n.unboundToken("lee", realmFile, `{"roles":["superuser"]}`)
	if _, err := use(); err == nil {
		t.Error("it is accepted although the file has no such user")
	}
	n.fileUser("lee", "lee-password", "viewer")
	if who, err := use(); err != nil || !slices.Equal(who.Roles, []string{"viewer"}) {
		t.Errorf("roles %v, want those in the file; %v", who.Roles, err)
	}
}
