package services_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

const (
	catalogFile    = "services:\n  shop/catalog: {outage: 1h, allow: {web: {accounts: [shop/web, mall/*]}}}\n"
	narrowedFile   = "services:\n  shop/catalog: {outage: 1h, allow: {web: {accounts: [shop/web, mall/*], methods: [GET]}}}\n"
	catalogWarning = "guard of shop/catalog is unreachable, and may still allow the revoked access until "
)

// newCatalog returns the owner of a node with catalogFile.
func newCatalog(t *testing.T) commandtest.Operator {
	w := commandtest.NewOperator(t).WithAccounts("shop/catalog", "shop/web")
	w.Prints(w.Apply(catalogFile), 0)
	return w
}

// loseGuard lets a guard of shop/catalog take a lease, and leave without giving up its callers.
func loseGuard(w commandtest.Operator) {
	send := func(message string) nodetest.Answer {
		return w.Node.Do(http.MethodPost, "/_jeton/service/shop/catalog/_lease", `{"level":5,"floor":0`+message+`}`, nodetest.Bearer(w.Tokens["shop/catalog"]))
	}
	session := fmt.Sprintf(`,"session":%q`, send("").JSON(w.T)["session"])
	testkit.Eventually(w.T, "the guard has outage time", func() bool { return send(session).JSON(w.T)["outage"] != nil })
	send(session + `,"end":true,"leaving":true`)
}

func holdsEverywhere(w commandtest.Operator, o commandtest.Outcome) {
	w.Helper()
	if o.Code != 0 || strings.Contains(o.Stderr, "unreachable") || strings.Contains(o.Stdout, `"pending"`) {
		w.Errorf("expected no warning: %+v", o)
	}
}

func TestARevocationThatMayNotHoldEverywhereNeverPassesForDone(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := newCatalog(t)
		loseGuard(w)
		const revoke = "token revoke shop/web/t --ignore-not-found"
		w.Exits(exit.Uncertain, revoke+" --detailed-exit-codes", "was revoked", catalogWarning)
		w.Exits(exit.Uncertain, revoke+" --detailed-exit-codes", "ignored", catalogWarning)
		w.Exits(exit.Uncertain, "token revoke shop/web/t --detailed-exit-codes", catalogWarning)
		w.Succeeds(revoke+" -o json", `"not_found"`, `"pending"`, catalogWarning)
	})
}

func TestACommandThatFindsNothingToRevokeStillWarns(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := newCatalog(t)
		const web, mall = "accounts: {shop/web: {enabled: false}}\n", "accounts: {mall/a: {}}\n"
		w.Must("account", "create", "mall/a")
		holdsEverywhere(w, w.Apply(catalogFile, "--prune", "--yes", "-o", "json"))
		loseGuard(w)

		w.Prints(w.Apply(web), 0, catalogWarning)
		w.Prints(w.Apply(web), 0, "No changes", catalogWarning)
		w.Prints(w.Apply("accounts: {shop/web: {enabled: false, description: stolen}}\n"), 0, "Applied", catalogWarning)
		w.Prints(w.Apply(web+"roles: {new: {}}\n"), 0, "Applied", catalogWarning)
		holdsEverywhere(w, w.Apply(catalogFile)) // the guard has these rules
		w.Prints(w.Apply(narrowedFile), 0, "Applied", catalogWarning)
		w.Prints(w.Apply(narrowedFile), 0, "No changes", catalogWarning)
		holdsEverywhere(w, w.Apply(web, "--dry-run"))
		holdsEverywhere(w, w.Apply(web, "--check"))

		// Only a pruned record concerns the lost guard.
		const other = "services: {shop/other: {allow: {}}}\n"
		holdsEverywhere(w, w.Apply(other))
		holdsEverywhere(w, w.Apply(other))
		w.Prints(w.Apply(mall, "--prune", "--yes"), 0, "No changes", catalogWarning)
		w.Prints(w.Apply(other, "--prune", "--yes"), 0, "Applied", catalogWarning)
		w.Prints(w.Apply(other, "--prune", "--yes"), 0, "No changes", catalogWarning)

		for _, line := range []string{
			"service update shop/catalog --remove-rule web", "service delete shop/catalog",
			"account disable mall/gone", "account delete mall/gone", "account delete mall/gone --force",
			"token rotate shop/web/gone", "token rotate mall/gone/t", "trust delete shop/web/gone",
			"issuer refresh gone", "issuer delete gone", "role delete gone",
		} {
			w.Prints(w.Do(line), 1, catalogWarning)
		}
	})
}

func TestATeamsRepeatedApplyIgnoresAGuardThatCannotAdmitItsAccounts(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := newCatalog(t)
		w.Node.Do(http.MethodPut, "/_security/role/team", `{"global":{"service_account":{"manage":{"names":["bank/*","mall/*"],"roles":["none"]}}}}`)
		w.Node.Do(http.MethodPut, "/_security/user/kim", `{"password":"`+nodetest.Password+`","roles":["team"]}`)
		loseGuard(w)
		w.Env = append(w.Env, "JETON_USER=kim")
		for _, count := range []int{1, 150} { // a large file is judged by its namespaces
			file := "services: {bank/vault: {allow: {}}}\naccounts:\n"
			for i := range count {
				file += fmt.Sprintf("  bank/a%d: {}\n", i)
			}
			holdsEverywhere(w, w.Apply(file))
			holdsEverywhere(w, w.Apply(file))
			holdsEverywhere(w, w.Apply(file, "--prune", "--yes"))
			holdsEverywhere(w, w.Apply(file+"  mall/a: {}\n"))
			w.Prints(w.Apply(file+"  mall/a: {}\n"), 0, "No changes", " is unreachable")
			w.Must("account", "delete", "mall/a")
		}
	})
}

func TestARepeatedApplyWaitsForTheLeasesOfARevocationThatTimedOut(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		cluster := nodetest.StartWith(t, 3, nodetest.Options{Gates: true})
		w, behind := commandtest.OperatorAt(t, cluster.Leader()).WithAccounts("shop/web"), cluster.Follower()
		admits := func() bool {
			return behind.Do(http.MethodGet, "/_jeton/auth?account=shop/web", "", nodetest.Bearer(w.Tokens["shop/web"])).Status == http.StatusOK
		}
		testkit.Eventually(t, "the follower admits the token", admits)
		cluster.CutOff(behind)
		defer cluster.Heal()
		if a := w.Node.Do(http.MethodPut, "/_security/service/shop/web?timeout=300ms", `{"roles":[],"enabled":false}`); a.Status != http.StatusInternalServerError || !admits() {
			t.Fatalf("the revocation did not time out during the follower's lease: %d %s", a.Status, a.Body)
		}
		if w.Prints(w.Apply("accounts: {shop/web: {enabled: false}}\n"), 0, "No changes"); admits() {
			t.Error("a node admits the account after the repeated apply")
		}
	})
}

func TestJSONOutputHasTheWarning(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := newCatalog(t)
		loseGuard(w)
		for _, o := range []commandtest.Outcome{
			w.Apply(narrowedFile, "-o", "json"), w.Do("token rotate shop/web/t -o json"), w.Do("token revoke shop/web t -o json"),
		} {
			var result struct {
				Pending []struct {
					Service string
					Until   int64
				}
			}
			err := json.Unmarshal([]byte(w.Prints(o, 0, catalogWarning).Stdout), &result)
			if p := result.Pending; err != nil || len(p) != 1 || p[0].Service != "shop/catalog" || time.Until(time.UnixMilli(p[0].Until)).Round(time.Hour) != time.Hour {
				t.Errorf("%v: the output is\n%s", err, o.Stdout)
			}
		}
	})
}

func TestARefreshOfKeysIsARevocation(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w, platform, ca := newCatalog(t), testissuer.New(t), filepath.Join(t.TempDir(), "ca.crt")
		if err := os.WriteFile(ca, []byte(platform.CA()), 0o600); err != nil {
			t.Fatal(err)
		}
		w.Must("issuer", "create", "ci", "--issuer-url", platform.URL, "--ca-file", ca, "--allow-private-addresses")
		holdsEverywhere(w, w.Do("issuer refresh ci"))
		loseGuard(w)
		for _, request := range [][3]string{
			{http.MethodPost, "/_refresh"},
			{http.MethodPut, "", fmt.Sprintf(`{"url":%q,"ca":%q,"allow_private_addresses":true}`, platform.URL, platform.CA())},
		} {
			platform.Rotate()
			platform.WithdrawOld()
			fetches := platform.Fetches()
			a := w.Node.Do(request[0], "/_jeton/issuer/ci"+request[1], request[2])
			if !strings.HasPrefix(a.Header.Get("X-Jeton-Pending"), "shop/catalog;") || platform.Fetches() == fetches {
				t.Errorf("%s has not waited and warned: %d %v", request[0], a.Status, a.Header)
			}
			w.Prints(w.Do("issuer show ci"), 0, "key ids "+platform.KeyID()+" ")
		}
		w.Prints(w.Do("issuer refresh ci"), 0, "ci was refreshed", catalogWarning) // it finds nothing new

		platform.SetDown(true)
		w.Prints(w.Do("issuer refresh ci"), 1, "the leader cannot get the keys of ci", catalogWarning)
		if o := w.Do("issuer update ci --allow-private-addresses"); o.Code != 0 || strings.Count(o.Stderr, "the leader cannot get the keys of ci") != 1 {
			t.Errorf("expected one warning about the fetch: %+v", o)
		}
	})
}
