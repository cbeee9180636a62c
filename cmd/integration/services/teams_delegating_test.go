package services_test

import (
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
)

// delegateShop delegates a namespace as the manual does. The pattern shop-* matches the delegation's own role.
func delegateShop(t *testing.T) (admin commandtest.Operator, ann commandtest.Terminal) {
	t.Helper()
	admin = commandtest.NewOperator(t)
	admin.Succeeds("role create shop-read")
	admin.Succeeds("role create shop-admin --manage shop/* --may-grant shop-*")
	admin.Succeeds("user create ann --role shop-admin")
	return admin, admin.As("ann", "a-new-password")
}

func TestATeamCannotKeepItsDelegationInAnAccount(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		const refusal = "may not grant the role [shop-admin]"
		admin, ann := delegateShop(t)
		ann.Succeeds("account create shop/api --role shop-read")
		ann.Exits(exit.Failed, "account create shop/spare --role shop-admin", refusal)
		ann.Exits(exit.Failed, "account update shop/api --role shop-read --role shop-admin", refusal)
		ann.Has(ann.Apply("accounts: {shop/spare: {roles: [shop-admin]}}"), exit.Failed, refusal)

		admin.Succeeds("account create shop/ci --role shop-read --role shop-admin")
		admin.Succeeds("token create shop/ci/build")
		for _, command := range []string{"token create shop/ci/mine", "token create shop/ci/mine --enroll", "token rotate shop/ci/build"} {
			ann.Exits(exit.Failed, command, refusal, "an administrator must issue its credentials")
		}

		ann.Succeeds("token revoke shop/ci/build")
		ann.Succeeds("account disable shop/ci")
		ann.Exits(exit.Failed, "account enable shop/ci", refusal)
		ann.Succeeds("account update shop/ci --role shop-admin --yes")
		ann.Succeeds("account update shop/ci --role shop-read --yes")
		admin.Succeeds("account update shop/ci --role shop-admin --yes")
		ann.Succeeds("account delete shop/ci")
	})
}

func TestStatusNamesAnAccountThroughWhichATeamHasADelegation(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		const finding = "that no current administrator issued: "
		admin, ann := delegateShop(t)
		admin.Succeeds("account create shop/ci --role shop-admin")
		admin.Succeeds("token create shop/ci/build")
		ann.Succeeds("account create shop/api --role shop-read --role shop-later")
		ann.Succeeds("token create shop/api/web")
		ann.Succeeds("token create shop/api/narrow --role shop-read")
		expectNoFinding := func() {
			t.Helper()
			if status := admin.Status("--all"); strings.Contains(status, finding) {
				t.Error(status)
			}
		}
		expectNoFinding()

		admin.Succeeds("role create shop-later --manage shop/*")
		testkit.WantIn(t, admin.Status("--all"), finding+"shop/api\n")
		admin.Succeeds("user delete ann")
		testkit.WantIn(t, admin.Status("--all"), finding+"shop/api\n")

		admin.Succeeds("token rotate shop/api/web --grace 0")
		expectNoFinding()
	})
}
