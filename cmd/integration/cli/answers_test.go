package cli_test

import (
	"encoding/json"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// foreignJWT has the algorithm RS256, the issuer https://absent.example, and a wrong signature.
const foreignJWT = "eyJhbGciOiJSUzI1NiJ9.eyJpc3MiOiJodHRwczovL2Fic2VudC5leGFtcGxlIn0.e30"

func TestOnlyARefusalIsTheAnswerNo(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t).WithAccounts("shop/web", "shop/cart")
		admin.Must("service", "create", "shop/orders", "--rule", "web: accounts=shop/web")
		admin.Succeeds("service explain shop/orders --account shop/web" + detailed)
		wantOutcome(admin.Terminal, "service explain shop/orders --account shop/cart", exit.No)
		wantOutcome(admin.Terminal, "service explain shop/orders", exit.No)
		wantOutcome(admin.Terminal, "service explain shop/ordres --account shop/cart", exit.NotFound)
		wantOutcome(admin.Terminal, "service explain shop/orders --account shop/catr", exit.NotFound)
		wantOutcome(admin.Input(foreignJWT), "trust explain", exit.No)
		admin.Has(admin.Do("service explain shop/orders --account", ""), exit.Usage, "--account is empty")
		admin.Exits(exit.No, detailed+" service explain shop/orders")
	})
}

func TestStatusAndHealthAnswerNoWithoutAMajority(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 3)
		admin := commandtest.OperatorAt(t, c.Leader())
		admin.Succeeds("status" + detailed)
		admin.Succeeds("health" + detailed)
		admin.Exits(exit.No, "health --wait-for-nodes 4 --timeout 2s"+detailed)
		admin.Succeeds("settings set auth.consistency=available")
		for _, n := range c.Nodes {
			if n != admin.Node {
				n.Drop()
			}
		}
		testkit.Eventually(t, "a red cluster", func() bool { return admin.Do("health"+detailed).Code == exit.No })
		admin.Exits(exit.No, "status"+detailed, "critical")
		admin.Exits(exit.Failed, "status", "critical")
		admin.Exits(exit.Failed, "health", "red")
	})
}

func TestWhatLacksTheReportOfANodeIsIncomplete(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 3, nodetest.Options{Settings: []string{"xpack.security.audit.enabled=true"}})
		admin := commandtest.OperatorAt(t, c.Leader()).WithAccounts("shop/web")
		admin.Must("service", "create", "shop/orders", "--rule", "web: accounts=shop/web")
		c.Follower().Stop()
		for _, list := range []string{"audit", "fleet list", "service list", "service callers shop/orders", "service rules shop", "service suggest shop/orders",
			"token inspect shop/web --all-nodes", "token list --imported"} {
			admin.Exits(exit.Failed, list)
			admin.Exits(exit.Uncertain, list+detailed)
		}
		for _, record := range []string{"account show shop/web", "service show shop/orders"} { // scripts test with them whether it exists
			admin.Succeeds(record)
			admin.Exits(exit.Uncertain, record+detailed)
		}
	})
}

func TestAFailureAfterAChangeIsAPartialOutcome(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t).WithAccounts("shop/web")
		// refusing lets the node answer, but then replaces the response to some requests.
		refusing := func(method string, status int) commandtest.Terminal {
			return admin.Through(admin.Node.URL(), testkit.Transport(t), func(r *http.Response, body string) string {
				if r.Request.Method != method {
					return body
				}
				r.StatusCode = status
				return "{}"
			})
		}
		refusing(http.MethodGet, http.StatusForbidden).Exits(exit.Uncertain, "account delete shop/web --force"+detailed, "some of them may be left")
		refusing(http.MethodPut, http.StatusBadGateway).Input("accounts: {shop/a: {}}").Exits(exit.Uncertain, "apply -f -"+detailed, "1 unknown")
		refusing(http.MethodPut, http.StatusForbidden).Input("accounts: {shop/b: {}}").Exits(exit.Denied, "apply -f -"+detailed, "1 failed")
		refusing(http.MethodDelete, http.StatusBadGateway).Exits(exit.Uncertain, "role delete absent --ignore-not-found"+detailed)

		refusing(http.MethodPost, http.StatusBadGateway).Input("shop/a/t").Exits(exit.Unavailable, "token revoke --names-file -"+detailed, "nothing was revoked")

		// Package client retries these changes like reads.
		lost := refusing(http.MethodPost, http.StatusBadGateway)
		lost.Exits(exit.Uncertain, "node confirm-time "+time.Now().Format(time.DateOnly)+detailed)
		admin.Succeeds("account create shop/host")
		machine := lost.Input(admin.Must("token", "create", "shop/host/a", "--enroll", "--expires", "1h"))
		proxyURL := strings.TrimPrefix(lost.Env[len(lost.Env)-1], "JETON_URL=") // the command reads no variable
		machine.Exits(exit.Uncertain, "enroll "+filepath.Join(t.TempDir(), "identity")+" --url "+proxyURL+detailed)

		admin.Succeeds("role create shop-admin --manage shop/*")
		admin.Succeeds("user create ann --role shop-admin --new-password-file -")
		admin.As("ann", "a-new-password").Input("accounts: {billing/api: {}}").Exits(exit.Denied, "apply -f -"+detailed, "nothing was changed")
	})
}

func TestOtherExitCodesStayWhenTheyAreDetailed(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t)
		admin.Input("accounts: {shop/web: {}}").Exits(exit.Drift, "apply --check -f -"+detailed)
		admin.Exits(exit.Usage, "token revoke"+detailed)
		admin.Exits(exit.Config, "users userdel absent --config "+t.TempDir()+detailed)
		admin.Exits(exit.Failed, "account create Shop/web!"+detailed)
	})
}

func TestTheDeletionOfAUserSaysWhatItCannotSee(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t)
		const line = "user delete kim --ignore-not-found" + detailed
		admin.Succeeds("user create kim --new-password-file -")
		admin.Succeeds(line, "kim was deleted")
		admin.Succeeds(line, "ignored")
		withoutPeople := admin.Through(admin.Node.URL(), testkit.Transport(t), func(r *http.Response, body string) string {
			if strings.HasPrefix(r.Request.URL.Path, "/_jeton/pe") {
				r.StatusCode = http.StatusForbidden
			}
			return body
		})
		withoutPeople.Exits(exit.Denied, line, "SSO user")
		withoutPeople.Succeeds(line + " --local")
	})
}

func TestASavedBackupIsDescribedAsInspectDescribesIt(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t).WithAccounts("shop/web")
		file := filepath.Join(t.TempDir(), "saved")
		type description struct {
			File, Made string
			Cluster    string `json:"cluster_uuid"`
			Index      int
			CAKey      bool `json:"ca_key"`
		}
		var saved, inspected description
		outputs := json.NewDecoder(io.MultiReader(
			strings.NewReader(admin.Must("backup", "save", file, "--passphrase-file", "-", "-o", "json")),
			strings.NewReader(admin.Must("backup", "inspect", file, "--passphrase-file", "-", "-o", "json"))))
		if outputs.Decode(&saved) != nil || outputs.Decode(&inspected) != nil || saved != inspected || !saved.CAKey {
			t.Errorf("saved %+v, but inspected %+v", saved, inspected)
		}
		admin.Succeeds("backup save --force -o json "+file, `"bytes": `, `"records": `)
		wantOutcome(admin.Terminal, "backup save "+file, exit.Conflict)
		admin.Exits(exit.Usage, "backup save - -o json")
	})
}
