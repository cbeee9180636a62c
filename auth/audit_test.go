package auth_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"jeton/auth"
	"jeton/internal/testing/storetest"
	"jeton/model/account"
	"jeton/store/oauth"
	"jeton/store/records"
	"jeton/store/tokens"
)

func TestAcceptedAndRefusedCredentialsAreAudited(t *testing.T) {
	w := storetest.NewWorld(t)
	n := w.AddNode(storetest.FileLine(w, "on-file", "the secret of the file"))
	n.Bootstrap()
	index := n.CreateToken("token1")
	n.Audited.Recorded()
	for _, c := range []struct{ header, want string }{
		{storetest.Basic(auth.ReservedUser, storetest.Password), "authentication_success elastic at reserved"},
		{storetest.Presented(index), "authentication_success elastic/fleet-server token token1 at _service_account"},
		{storetest.Bearer(storetest.Fleet, "on-file", "the secret of the file"), "authentication_success elastic/fleet-server token on-file at _service_account"},
		{storetest.Basic(auth.ReservedUser, "a wrong password"), "authentication_failed elastic"},
		{storetest.Basic("joe", "a password of nobody"), "authentication_failed joe"},
		{storetest.Bearer(storetest.Fleet, "token1", "a wrong secret"), "authentication_failed elastic/fleet-server token token1"},
		{"Bearer nothing", "authentication_failed "},
		{"ApiKey bm90LWEta2V5", "authentication_failed "},
		{"", "anonymous_access_denied "},
		{"Digest x", "authentication_failed "},
	} {
		_, _ = n.Authenticate(t.Context(), c.header, "")
		n.Audited.Expect(c.want)
	}
}

func TestAnUndecidedRequestIsNotAudited(t *testing.T) {
	n := storetest.OneNode(t)
	n.Audited.Recorded()
	n.Log.Failure = auth.ErrNoLeader
	_, _ = n.Authenticate(t.Context(), storetest.Bearer(storetest.Fleet, "token1", "a wrong secret"), "")
	n.Audited.Expect()
	if _, err := n.TryCreate("elastic", "fleet-server", "token1"); err == nil {
		t.Error("created without a leader")
	}
	n.Audited.Expect("access_granted elastic security/service_account/token/create")
}

func TestAChangeWithAnUnknownOutcomeIsAudited(t *testing.T) {
	n := storetest.OneNode(t)
	n.Audited.Recorded()
	n.Log.Failure = auth.ErrOutcomeUnknown
	_, _ = n.TryCreate("elastic", "fleet-server", "token1")
	n.Audited.Expect(
		"access_granted elastic security/service_account/token/create",
		"elastic create_service_token create.service_token namespace=elastic service=fleet-server name=token1 unknown",
	)
}

func TestRunAsIsAudited(t *testing.T) {
	n := storetest.OneNode(t)
	n.User("bob", "viewer")
	n.Audited.Recorded()
	who, err := n.Authenticate(t.Context(), storetest.Basic(auth.ReservedUser, storetest.Password), "bob")
	if err != nil {
		t.Fatal(err)
	}
	_, _ = n.WhoAmI(t.Context(), who)
	n.Audited.Expect(
		"authentication_success elastic at reserved",
		"run_as_granted elastic as bob",
		"access_granted bob run by elastic security/user/authenticate",
	)
	who, _ = n.Authenticate(t.Context(), storetest.Basic(auth.ReservedUser, storetest.Password), "nobody")
	_, _ = n.WhoAmI(t.Context(), who)
	n.Audited.Expect("authentication_success elastic at reserved", "run_as_denied elastic as nobody")
}

func TestARequestIsAuditedOncePerAction(t *testing.T) {
	n := storetest.OneNode(t)
	n.Audited.Recorded()
	ctx := auth.WithRequest(t.Context(), &auth.Request{ID: "r1"})
	for range 3 {
		_ = n.Authorize(ctx, storetest.Elastic, account.ActionHealth)
	}
	n.Audited.Expect("access_granted elastic cluster:monitor/health")
}

func TestEveryKindOfChangeIsAuditedWithItsUser(t *testing.T) {
	n := storetest.OneNode(t)
	w := n.World
	n.Audited.Expect(
		" found_cluster create.cluster name=the-cluster uuid=the-uuid",
		fmt.Sprintf(" raise_level change.feature_level level=%d", n.State.Level()),
	)
	ctx := auth.WithRequest(t.Context(), &auth.Request{ID: "r1"})
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	changes := func(want ...string) {
		t.Helper()
		got := slices.DeleteFunc(n.Audited.Recorded(), func(s string) bool { return strings.HasPrefix(s, "access_granted ") })
		if !slices.Equal(got, want) {
			t.Errorf("events %q, want %q", got, want)
		}
	}
	must(n.PutUser(ctx, storetest.Elastic, w.Bob("a password of bob's", "viewer")))
	changes("elastic put_user put.user name=bob enabled=true roles=[viewer] has_password=true")
	must(nil, n.ChangePassword(ctx, storetest.Elastic, "bob", w.Clear("another of bob's")))
	changes("elastic change_password change.password.user name=bob")
	must(nil, n.SetUserEnabled(ctx, storetest.Elastic, "bob", false))
	changes("elastic change_disable_user change.disable.user name=bob")
	must(n.DeleteUser(ctx, storetest.Elastic, "bob"))
	changes("elastic delete_user delete.user name=bob")
	must(n.DeleteUser(ctx, storetest.Elastic, "bob"))
	changes() // there was nobody
	must(n.DeleteServiceToken(ctx, storetest.Elastic, "elastic", "fleet-server", "absent"))
	changes()
	created, err := n.CreateServiceToken(ctx, storetest.Elastic, "elastic", "fleet-server", "t", tokens.TokenOptions{})
	must(created, err)
	w.BearerOf(created)
	changes("elastic create_service_token create.service_token namespace=elastic service=fleet-server name=t")
	rotated, err := n.RotateServiceToken(ctx, storetest.Elastic, "elastic", "fleet-server", "t", nil)
	must(rotated, err)
	w.BearerOf(rotated)
	changes("elastic rotate_service_token change.service_token namespace=elastic service=fleet-server name=t")
	must(n.PutServiceAccount(ctx, storetest.Elastic, "own", "app", records.AccountSettings{Roles: []string{"viewer"}, Enabled: true}))
	changes("elastic put_user_managed_service_account put.service_account name=own/app enabled=true roles=[viewer]")
	issued, err := n.CreateOAuthToken(ctx, storetest.Elastic, storetest.ClientCredentials())
	must(issued, err)
	w.Keep(issued)
	changes("elastic create_token create.token.user name=elastic realm=reserved")
	must(n.InvalidateOAuthTokens(ctx, storetest.Elastic, oauth.Invalidation{Username: auth.ReservedUser}))
	changes("elastic invalidate_tokens invalidate.tokens.user name=elastic realm=")
}

// Events are created only if the Auditor wants them.
func TestWithoutAnAuditLogNoEventsAreCreated(t *testing.T) {
	n := storetest.OneNode(t)
	b := storetest.Presented(n.CreateToken("token1"))
	n.SetAuditor(nil)
	off := testing.AllocsPerRun(100, func() { _, _ = n.Authenticate(t.Context(), b, "") })
	direct := testing.AllocsPerRun(100, func() { _, _ = n.Identify(t.Context(), b) })
	if off != direct {
		t.Errorf("%v allocations, %v without the audit log", off, direct)
	}
}

func TestATokenNameCannotLookLikeACredential(t *testing.T) {
	n := storetest.OneNode(t)
	_, err := n.TryCreate("elastic", "fleet-server", "AAEAA"+strings.Repeat("x", 30))
	storetest.ExpectError(t, err, storetest.InvalidWith("the name of a token must not have the form of a token: the audit log would not show it"))
}
