package sso_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/codes"
	"jeton/internal/testing/storetest"
	"jeton/model/person"
	"jeton/model/token"
	"jeton/store/oauth"
	"jeton/store/sso"
	"jeton/store/users"
)

func TestSomebodyWithoutARoleIsToldWhatIsMissing(t *testing.T) {
	const create = "jeton role-mapping create NAME --role ROLE "
	n := storetest.WithPeople(t)
	silent, unverified := storetest.ClaimsOf("ann@example.com"), storetest.ClaimsOf("ann@example.com")
	silent.GroupsKnown, unverified.NameUnverified = false, true
	for _, c := range []struct {
		claims        person.Claims
		text, command string
	}{
		{storetest.ClaimsOf("ann", "r&d team"), "gives ann a role. The provider sent the groups r&d team", create + "--group 'r&d team'"},
		{storetest.ClaimsOf("ann", "everybody", "shop"), "the groups everybody, shop", create + "--group GROUP"},
		{silent, "no claim of groups", create + "--username ann@example.com"},
		{unverified, "has not verified the address", ""},
		{storetest.ClaimsOf("*"), "in no group", ""},
	} {
		before := n.State.Index()
		n.Audited.Recorded()
		_, err := n.SignIn(n.NewRequest(), c.claims)
		refused, ok := errors.AsType[*sso.SignInError](err)
		if !ok || refused.Reason() != codes.ReasonNoRole || !strings.Contains(err.Error(), c.text) || refused.Command != c.command {
			t.Errorf("%v: %#v: %v", c.claims, refused, err)
		}
		if n.State.Index() != before {
			t.Error("a stranger has written to the log")
		}
		if events := n.Audited.Recorded(); len(events) != 1 || !strings.HasPrefix(events[0], "authentication_failed") {
			t.Errorf("audited %q", events)
		}
	}
}

func TestClaimsAboveTheLimitAreRefused(t *testing.T) {
	n := storetest.WithPeople(t)
	_, err := n.SignIn(n.NewRequest(), storetest.ClaimsOf("ann", "admins", strings.Repeat("x", person.MaxSize)))
	if _, ok := errors.AsType[*auth.ArgumentError](err); !ok || n.State.Current().Counts().People != 0 {
		t.Error(err)
	}
}

func TestASignInChangesTheRolesOfAPersonsOtherSessions(t *testing.T) {
	n := storetest.WithPeople(t)
	session := n.SessionOf(storetest.ClaimsOf("ann", "admins", "staff"))
	revocations := func() uint64 { return n.State.Current().LastRevocation() }
	before := revocations()
	n.SessionOf(storetest.ClaimsOf("ann", "staff"))
	if who, err := n.HolderOf(session); err != nil || !slices.Equal(who.Roles, []string{"viewer"}) || revocations() == before {
		t.Errorf("with fewer groups: %v, %v", who.Roles, err)
	}
	if _, err := n.SignIn(n.NewRequest(), storetest.ClaimsOf("ann")); err == nil {
		t.Error("she has signed in without a role")
	}
	if _, err := n.HolderOf(session); auth.CauseOf(err).Reason != codes.ReasonNoRole {
		t.Errorf("without groups: %v", err)
	}
}

func TestEnablingAPersonRevivesNoSession(t *testing.T) {
	n, ann := storetest.WithPeople(t), storetest.ClaimsOf("ann", "admins")
	session := n.SessionOf(ann)
	who, err := n.HolderOf(session)
	n.NoError(err)
	invitation := auth.JoinTokenOf(who)
	if !n.Directory.CreatorMayInvite(n.State.Current(), &invitation) {
		t.Error("her join token is not valid")
	}
	if _, err := n.SetPersonEnabled(n.NewRequest(), who, person.Principal("other", ann.ID()), false); err == nil {
		t.Error("she has disabled herself")
	}

	n.NoError(storetest.Second(n.SetPersonEnabled(n.NewRequest(), storetest.Elastic, ann.Principal(), false)))
	_, err = n.SignIn(n.NewRequest(), storetest.ClaimsOf("anna", "admins"))
	if refused, ok := errors.AsType[*sso.SignInError](err); !ok || refused.Reason() != codes.ReasonAccountDisabled || !strings.Contains(refused.Command, ann.Principal()) {
		t.Errorf("under a new name: %v", err)
	}
	n.NoError(storetest.Second(n.SetPersonEnabled(n.NewRequest(), storetest.Elastic, ann.Principal(), true)))
	n.SessionOf(ann)
	if _, err := n.HolderOf(session); err == nil || n.Directory.CreatorMayInvite(n.State.Current(), &invitation) {
		t.Error("her earlier session or join token is valid")
	}
}

func TestALoginCodeWorksOnceAndOnlyForItsCommand(t *testing.T) {
	n := storetest.WithPeople(t)
	n.TokenService.Enabled = false
	refused := func(what string, code, verifier token.Secret) {
		t.Helper()
		if _, err := n.RedeemLoginCode(n.NewRequest(), code, verifier); !errors.As(err, new(*oauth.GrantError)) {
			t.Errorf("%s: %v", what, err)
		}
	}
	code, err := n.CreateLoginCode(n.NewRequest(), n.SignInAs(storetest.ClaimsOf("ann", "admins")), storetest.PKCEChallenge)
	n.NoError(err)
	late, err := n.CreateLoginCode(n.NewRequest(), n.SignInAs(storetest.ClaimsOf("ann", "admins")), storetest.PKCEChallenge)
	n.NoError(err)
	if _, err := n.AuthenticateSession(t.Context(), code); err == nil {
		t.Error("the code is a session")
	}
	refused("a different verifier", code, token.SecretFrom("other"))
	refused("the challenge as the verifier", code, token.SecretFrom(storetest.PKCEChallenge))
	issued, err := n.RedeemLoginCode(n.NewRequest(), code, storetest.PKCEVerifier)
	n.NoError(err)
	refused("a second time", code, storetest.PKCEVerifier)
	session := token.SecretFrom(issued.AccessToken)
	refused("a session", session, storetest.PKCEVerifier)
	const codeLife = 5 * time.Minute
	n.World.Later(codeLife)
	refused("too late", late, storetest.PKCEVerifier)

	n.World.Later(8*time.Hour - codeLife - time.Second)
	n.NoError(storetest.Second(n.HolderOf(session)))
	n.World.Later(time.Second)
	if _, err := n.HolderOf(session); err == nil {
		t.Error("the session lasts more than eight hours")
	}
}

func TestASessionCannotExtendItself(t *testing.T) {
	n := storetest.WithPeople(t)
	n.TokenService.LoginLifetime = 2 * time.Hour
	bob := n.User("bob", "superuser")
	identify := func(issued oauth.IssuedToken, err error) auth.Identity {
		t.Helper()
		n.NoError(err)
		who, err := n.AuthenticateSession(t.Context(), token.SecretFrom(issued.AccessToken))
		n.NoError(err)
		return who
	}
	if _, err := n.CreateLoginCode(n.NewRequest(), identify(n.StartSession(n.NewRequest(), bob)), storetest.PKCEChallenge); err == nil {
		t.Error("a user's console session gets a code")
	}
	code, err := n.CreateLoginCode(n.NewRequest(), bob, storetest.PKCEChallenge)
	n.NoError(err)
	ann := n.SessionOf(storetest.ClaimsOf("ann", "admins"))
	asBob, err := n.Authenticate(t.Context(), "Bearer "+ann.Reveal(), "bob")
	n.NoError(err)
	byPassword := identify(n.RedeemLoginCode(n.NewRequest(), code, storetest.PKCEVerifier))
	if left := time.UnixMilli(byPassword.Expires).Sub(n.World.Clock()); left != 2*time.Hour {
		t.Errorf("the login lasts %s", left)
	}
	for name, who := range map[string]auth.Identity{
		"a user's login":              byPassword,
		"a person's login":            identify(oauth.IssuedToken{AccessToken: ann.Reveal()}, nil),
		"a person's console session":  identify(n.StartSession(n.NewRequest(), n.SignInAs(storetest.ClaimsOf("ann", "admins")))),
		"a person who runs as a user": asBob,
	} {
		for grant, err := range map[string]error{
			"CreateLoginCode":    storetest.Second(n.CreateLoginCode(n.NewRequest(), who, storetest.PKCEChallenge)),
			"client_credentials": storetest.Second(n.CreateOAuthToken(n.NewRequest(), who, oauth.TokenRequest{GrantType: new("client_credentials")})),
			"/oauth2/token":      storetest.Second(n.CreateAccessTokenFor(n.NewRequest(), who, oauth.AccessRequest{})),
		} {
			if err == nil {
				t.Errorf("%s gets a token from %s", name, grant)
			}
		}
	}
}

func TestAPersonNeverMergesWithAUser(t *testing.T) {
	n, ann := storetest.WithPeople(t), storetest.ClaimsOf("elastic", "staff")
	who, err := n.HolderOf(n.SessionOf(ann))
	if err != nil || who.Username != ann.Principal() || !slices.Equal(who.Roles, []string{"viewer"}) {
		t.Fatal(who.Username, who.Roles, err)
	}
	admin := n.SessionOf(person.Claims{Issuer: ann.Issuer, Subject: "2", Name: "admin", Groups: []string{"admins"}})
	acting, err := n.Authenticate(t.Context(), "Bearer "+admin.Reveal(), ann.Principal())
	if err != nil || !storetest.IsPermissionError(storetest.Second(n.WhoAmI(t.Context(), acting))) {
		t.Errorf("a superuser runs as a person: %v", err)
	}

	change := users.UserChange{Password: users.NewPassword{Clear: new(token.SecretFrom("a-long-password"))}, Roles: []string{}}
	for _, change.Username = range []string{ann.Principal(), strings.ToUpper(ann.Principal())} {
		if _, err := n.PutUser(t.Context(), storetest.Elastic, change); err == nil {
			t.Errorf("the user %s was created", change.Username)
		}
	}
	// An earlier release may have stored such a user, who keeps the name.
	change.Username = ann.Principal()
	n.Propose(&fsm.PutUser{User: fsm.User{Name: change.Username, Password: "hash"}})
	n.NoError(storetest.Second(n.PutUser(t.Context(), storetest.Elastic, change)))
	if _, err := n.SignIn(n.NewRequest(), ann); err == nil {
		t.Error("a person has signed in under a user's name")
	}
}
