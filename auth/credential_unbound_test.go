package auth_test

import (
	"slices"
	"testing"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/testing/storetest"
	"jeton/model/token"
)

// unboundToken stores an access token with the owner's details as the first release wrote them,
// and returns a function that authenticates with it.
func unboundToken(n *storetest.Node, name string, realm auth.Realm, details string) func() (auth.Identity, error) {
	pair := token.NewPair(n.Now())
	owner := fsm.Owner{Username: name, Realm: realm.Name, Details: []byte(details)}
	n.Propose(&fsm.CreateOAuthToken{Token: n.RecordOf(pair, owner, fsm.Client{Username: name, Realm: realm.Name})})
	return func() (auth.Identity, error) { return n.AuthenticateSession(n.World.T.Context(), pair.Access) }
}

func TestAnAccessTokenOfTheFirstReleaseEndsWithItsParent(t *testing.T) {
	for parent, setUp := range map[string]func(*storetest.Node) (use func() (auth.Identity, error), end func()){
		"file token": func(n *storetest.Node) (func() (auth.Identity, error), func()) {
			n.WriteTokenFile(storetest.FileLine(n.World, "filed", "a-secret-of-the-file"))
			return unboundToken(n, storetest.Fleet, auth.RealmServiceAccount, `{"service_token":{"name":"filed","type":"`+auth.TokenTypeFile+`"}}`), func() { n.WriteTokenFile() }
		},
		"service token": func(n *storetest.Node) (func() (auth.Identity, error), func()) {
			n.CreateToken("build")
			stored, _ := n.State.Current().ServiceToken(storetest.Fleet, "build")
			use := unboundToken(n, storetest.Fleet, auth.RealmServiceAccount, `{"service_token":{"name":"build","type":"`+auth.TokenTypeIndex+`","id":"`+stored.ID+`"}}`)
			return use, func() { n.Propose(&fsm.DeleteServiceToken{Account: storetest.Fleet, Name: "build"}) }
		},
		"password": func(n *storetest.Node) (func() (auth.Identity, error), func()) {
			n.Propose(&fsm.PutUser{User: fsm.User{Name: "ada", ID: "1", Password: "h"}})
			return unboundToken(n, "ada", auth.RealmNative, `{"user_id":"1"}`), func() { n.SetPassword(storetest.Elastic, "ada", "a-new-password") }
		},
	} {
		t.Run(parent, func(t *testing.T) {
			n := storetest.OneNode(t)
			use, end := setUp(n)
			accepted := func() bool { _, err := use(); return err == nil }
			n.Eventually(accepted) // a file takes a moment to be loaded
			end()
			n.Eventually(func() bool { return !accepted() })
		})
	}
}

func TestAnAccessTokenOfTheFirstReleaseFollowsTheFileOfUsers(t *testing.T) {
	n := storetest.OneNode(t)
	use := unboundToken(n, "lee", auth.RealmFile, `{"roles":["superuser"]}`)
	if _, err := use(); err == nil {
		t.Error("it is accepted although the file has no such user")
	}
	n.FileUser("lee", "lee-password", "viewer")
	if who, err := use(); err != nil || !slices.Equal(who.Roles, []string{"viewer"}) {
		t.Errorf("roles %v, want those in the file; %v", who.Roles, err)
	}
}
