package security

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"jeton/model/account"
)

func TestAcceptedAndRefusedCredentialsAreAudited(t *testing.T) {
	w := newWorld(t)
	n := w.node(fileLine(w, "on-file", "the secret of the file"))
	n.bootstrap()
	index := n.create("token1")
	n.Audited.Recorded()
	for _, c := range []struct{ header, want string }{
		{basic(ReservedUser, password), "authentication_success elastic at reserved"},
		{presented(index), "authentication_success elastic/fleet-server token token1 at _service_account"},
		{bearer(fleet, "on-file", "the secret of the file"), "authentication_success elastic/fleet-server token on-file at _service_account"},
		{basic(ReservedUser, "a wrong password"), "authentication_failed elastic"},
		{basic("joe", "a password of nobody"), "authentication_failed joe"},
		{bearer(fleet, "token1", "a wrong secret"), "authentication_failed elastic/fleet-server token token1"},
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
	n := oneNode(t)
	n.Audited.Recorded()
	n.Log.Failure = ErrNoLeader
	_, _ = n.Authenticate(t.Context(), bearer(fleet, "token1", "a wrong secret"), "")
	n.Audited.Expect()
	if _, err := n.tryCreate("elastic", "fleet-server", "token1"); err == nil {
		t.Error("created without a leader")
	}
	n.Audited.Expect("access_granted elastic security/service_account/token/create")
}

func TestAChangeWithAnUnknownOutcomeIsAudited(t *testing.T) {
	n := oneNode(t)
	n.Audited.Recorded()
	n.Log.Failure = ErrOutcomeUnknown
	_, _ = n.tryCreate("elastic", "fleet-server", "token1")
	n.Audited.Expect(
		"access_granted elastic security/service_account/token/create",
		"elastic create_service_token create.service_token namespace=elastic service=fleet-server name=token1 unknown",
	)
}

func TestRunAsIsAudited(t *testing.T) {
	n := oneNode(t)
	n.user("bob", "viewer")
	n.Audited.Recorded()
	who, err := n.Authenticate(t.Context(), basic(ReservedUser, password), "bob")
	if err != nil {
		t.Fatal(err)
	}
	_, _ = n.WhoAmI(t.Context(), who)
	n.Audited.Expect(
		"authentication_success elastic at reserved",
		"run_as_granted elastic as bob",
		"access_granted bob run by elastic security/user/authenticate",
	)
	who, _ = n.Authenticate(t.Context(), basic(ReservedUser, password), "nobody")
	_, _ = n.WhoAmI(t.Context(), who)
	n.Audited.Expect("authentication_success elastic at reserved", "run_as_denied elastic as nobody")
}

func TestARequestIsAuditedOncePerAction(t *testing.T) {
	n := oneNode(t)
	n.Audited.Recorded()
	ctx := WithRequest(t.Context(), &Request{ID: "r1"})
	for range 3 {
		_ = n.Authorize(ctx, elastic, account.ActionHealth)
	}
	n.Audited.Expect("access_granted elastic cluster:monitor/health")
}

func TestEveryKindOfChangeIsAuditedWithItsUser(t *testing.T) {
	n := oneNode(t)
	w := n.world
	n.Audited.Expect(
		" found_cluster create.cluster name=the-cluster uuid=the-uuid",
		fmt.Sprintf(" raise_level change.feature_level level=%d", n.state.Level()),
	)
	ctx := WithRequest(t.Context(), &Request{ID: "r1"})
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
	must(n.PutUser(ctx, elastic, w.bob("a password of bob's", "viewer")))
	changes("elastic put_user put.user name=bob enabled=true roles=[viewer] has_password=true")
	must(nil, n.ChangePassword(ctx, elastic, "bob", w.clear("another of bob's")))
	changes("elastic change_password change.password.user name=bob")
	must(nil, n.SetUserEnabled(ctx, elastic, "bob", false))
	changes("elastic change_disable_user change.disable.user name=bob")
	must(n.DeleteUser(ctx, elastic, "bob"))
	changes("elastic delete_user delete.user name=bob")
	must(n.DeleteUser(ctx, elastic, "bob"))
	changes() // there was nobody
	must(n.DeleteServiceToken(ctx, elastic, "elastic", "fleet-server", "absent"))
	changes()
	created, err := n.CreateServiceToken(ctx, elastic, "elastic", "fleet-server", "t", TokenOptions{})
	must(created, err)
	w.bearer(created)
	changes("elastic create_service_token create.service_token namespace=elastic service=fleet-server name=t")
	rotated, err := n.RotateServiceToken(ctx, elastic, "elastic", "fleet-server", "t", nil)
	must(rotated, err)
	w.bearer(rotated)
	changes("elastic rotate_service_token change.service_token namespace=elastic service=fleet-server name=t")
	must(n.PutServiceAccount(ctx, elastic, "own", "app", AccountSettings{Roles: []string{"viewer"}, Enabled: true}))
	changes("elastic put_user_managed_service_account put.service_account name=own/app enabled=true roles=[viewer]")
	issued, err := n.CreateOAuthToken(ctx, elastic, clientCredentials())
	must(issued, err)
	w.keep(issued)
	changes("elastic create_token create.token.user name=elastic realm=reserved")
	must(n.InvalidateOAuthTokens(ctx, elastic, Invalidation{Username: ReservedUser}))
	changes("elastic invalidate_tokens invalidate.tokens.user name=elastic realm=")
}

// Events are created only if the Auditor wants them.
func TestWithoutAnAuditLogNoEventsAreCreated(t *testing.T) {
	n := oneNode(t)
	b := presented(n.create("token1"))
	n.SetAuditor(nil)
	off := testing.AllocsPerRun(100, func() { _, _ = n.Authenticate(t.Context(), b, "") })
	direct := testing.AllocsPerRun(100, func() { _, _ = n.Identify(t.Context(), b) })
	if off != direct {
		t.Errorf("%v allocations, %v without the audit log", off, direct)
	}
}

func TestATokenNameCannotLookLikeACredential(t *testing.T) {
	n := oneNode(t)
	_, err := n.tryCreate("elastic", "fleet-server", "AAEAA"+strings.Repeat("x", 30))
	expectError(t, err, invalidWith("the name of a token must not have the form of a token: the audit log would not show it"))
}
