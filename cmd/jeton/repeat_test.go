package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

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
func newCatalog(t *testing.T) owner {
	w := newOwner(newOperator(t), "shop/catalog", "shop/web")
	w.prints(w.apply(catalogFile), 0)
	return w
}

// loseGuard lets a guard of shop/catalog take a lease, and leave without giving up its callers.
func (w owner) loseGuard() {
	send := func(message string) nodetest.Answer {
		return w.node.Do(http.MethodPost, "/_jeton/service/shop/catalog/_lease", `{"level":5,"floor":0`+message+`}`, nodetest.Bearer(w.tokens["shop/catalog"]))
	}
	session := fmt.Sprintf(`,"session":%q`, send("").JSON(w.t)["session"])
	testkit.Eventually(w.t, "the guard has outage time", func() bool { return send(session).JSON(w.t)["outage"] != nil })
	send(session + `,"end":true`)
}

func (w owner) holdsEverywhere(o outcome) {
	w.t.Helper()
	if o.code != 0 || strings.Contains(o.stderr, "unreachable") || strings.Contains(o.stdout, `"pending"`) {
		w.t.Errorf("expected no warning: %+v", o)
	}
}

func TestACommandThatFindsNothingToRevokeStillWarns(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := newCatalog(t)
		const web, mall = "accounts: {shop/web: {enabled: false}}\n", "accounts: {mall/a: {}}\n"
		w.must("account", "create", "mall/a")
		w.holdsEverywhere(w.apply(catalogFile, "--prune", "--yes", "-o", "json"))
		w.loseGuard()

		w.prints(w.apply(web), 0, catalogWarning)
		w.prints(w.apply(web), 0, "No changes", catalogWarning)
		w.prints(w.apply("accounts: {shop/web: {enabled: false, description: stolen}}\n"), 0, "Applied", catalogWarning)
		w.prints(w.apply(web+"roles: {new: {}}\n"), 0, "Applied", catalogWarning)
		w.holdsEverywhere(w.apply(catalogFile)) // the guard has these rules
		w.prints(w.apply(narrowedFile), 0, "Applied", catalogWarning)
		w.prints(w.apply(narrowedFile), 0, "No changes", catalogWarning)
		w.holdsEverywhere(w.apply(web, "--dry-run"))
		w.holdsEverywhere(w.apply(web, "--check"))

		// Only a pruned record concerns the lost guard.
		const other = "services: {shop/other: {allow: {}}}\n"
		w.holdsEverywhere(w.apply(other))
		w.holdsEverywhere(w.apply(other))
		w.prints(w.apply(mall, "--prune", "--yes"), 0, "No changes", catalogWarning)
		w.prints(w.apply(other, "--prune", "--yes"), 0, "Applied", catalogWarning)
		w.prints(w.apply(other, "--prune", "--yes"), 0, "No changes", catalogWarning)

		for _, line := range []string{
			"service create shop/catalog --replace --remove-rule web", "service delete shop/catalog",
			"account disable mall/gone", "account delete mall/gone", "account delete mall/gone --force",
			"token rotate shop/web gone", "token rotate mall/gone t", "trust delete shop/web gone",
			"issuer refresh gone", "issuer delete gone", "role delete gone",
		} {
			w.prints(w.do(line), 1, catalogWarning)
		}
	})
}

func TestATeamsRepeatedApplyIgnoresAGuardThatCannotAdmitItsAccounts(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := newCatalog(t)
		w.node.Do(http.MethodPut, "/_security/role/team", `{"global":{"service_account":{"manage":{"names":["bank/*","mall/*"],"roles":["none"]}}}}`)
		w.node.Do(http.MethodPut, "/_security/user/kim", `{"password":"`+nodetest.Password+`","roles":["team"]}`)
		w.loseGuard()
		w.env = append(w.env, "JETON_USER=kim")
		for _, count := range []int{1, 150} { // a large file is judged by its namespaces
			file := "services: {bank/vault: {allow: {}}}\naccounts:\n"
			for i := range count {
				file += fmt.Sprintf("  bank/a%d: {}\n", i)
			}
			w.holdsEverywhere(w.apply(file))
			w.holdsEverywhere(w.apply(file))
			w.holdsEverywhere(w.apply(file, "--prune", "--yes"))
			w.holdsEverywhere(w.apply(file + "  mall/a: {}\n"))
			w.prints(w.apply(file+"  mall/a: {}\n"), 0, "No changes", " is unreachable")
			w.must("account", "delete", "mall/a")
		}
	})
}

func TestARepeatedApplyWaitsForTheLeasesOfARevocationThatTimedOut(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		cluster := nodetest.StartWith(t, 3, nodetest.Options{Gates: true})
		w, behind := newOwner(operatorAt(t, cluster.Leader()), "shop/web"), cluster.Follower()
		admits := func() bool {
			return behind.Do(http.MethodGet, "/_jeton/auth?account=shop/web", "", nodetest.Bearer(w.tokens["shop/web"])).Status == http.StatusOK
		}
		testkit.Eventually(t, "the follower admits the token", admits)
		cluster.CutOff(behind)
		defer cluster.Heal()
		if a := w.node.Do(http.MethodPut, "/_security/service/shop/web?timeout=300ms", `{"roles":[],"enabled":false}`); a.Status != http.StatusInternalServerError || !admits() {
			t.Fatalf("the revocation did not time out during the follower's lease: %d %s", a.Status, a.Body)
		}
		if w.prints(w.apply("accounts: {shop/web: {enabled: false}}\n"), 0, "No changes"); admits() {
			t.Error("a node admits the account after the repeated apply")
		}
	})
}

func TestJSONOutputHasTheWarning(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := newCatalog(t)
		w.loseGuard()
		for _, o := range []outcome{
			w.apply(narrowedFile, "-o", "json"), w.do("token rotate shop/web t -o json"), w.do("token revoke shop/web t -o json"),
		} {
			var result struct {
				Pending []struct {
					Service string
					Until   int64
				}
			}
			err := json.Unmarshal([]byte(w.prints(o, 0, catalogWarning).stdout), &result)
			if p := result.Pending; err != nil || len(p) != 1 || p[0].Service != "shop/catalog" || time.Until(time.UnixMilli(p[0].Until)).Round(time.Hour) != time.Hour {
				t.Errorf("%v: the output is\n%s", err, o.stdout)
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
		w.must("issuer", "create", "ci", "--issuer-url", platform.URL, "--ca-file", ca, "--allow-private-addresses")
		w.holdsEverywhere(w.do("issuer refresh ci"))
		w.loseGuard()
		for _, request := range [][3]string{
			{http.MethodPost, "/_refresh"},
			{http.MethodPut, "", fmt.Sprintf(`{"url":%q,"ca":%q,"allow_private_addresses":true}`, platform.URL, platform.CA())},
		} {
			platform.Rotate()
			platform.WithdrawOld()
			fetches := platform.Fetches()
			a := w.node.Do(request[0], "/_jeton/issuer/ci"+request[1], request[2])
			if !strings.HasPrefix(a.Header.Get("X-Jeton-Pending"), "shop/catalog;") || platform.Fetches() == fetches {
				t.Errorf("%s has not waited and warned: %d %v", request[0], a.Status, a.Header)
			}
			w.prints(w.do("issuer show ci"), 0, "key ids "+platform.KeyID()+" ")
		}
		w.prints(w.do("issuer refresh ci"), 0, "ci was refreshed", catalogWarning) // it finds nothing new

		platform.SetDown(true)
		w.prints(w.do("issuer refresh ci"), 1, "the leader cannot get the keys of ci", catalogWarning)
		if o := w.do("issuer create ci --replace"); o.code != 0 || strings.Count(o.stderr, "the leader cannot get the keys of ci") != 1 {
			t.Errorf("expected one warning about the fetch: %+v", o)
		}
	})
}
