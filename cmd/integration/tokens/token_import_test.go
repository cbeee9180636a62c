package tokens_test

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"jeton/auth/files"
	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/model/token"
	"jeton/node/nodetest"
)

func TestOldKeysMoveInAndAreRotatedAway(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		o := commandtest.OperatorAt(t, n)
		gateway := func(query, authorization string, want int) {
			t.Helper()
			if got := n.Do(http.MethodGet, "/_jeton/auth?account=shop/*"+query, "", nodetest.Header("Authorization", authorization)).Status; got != want {
				t.Errorf("%s: status %d, want %d", authorization, got, want)
			}
		}
		basic := func(text string) string { return "Basic " + base64.StdEncoding.EncodeToString([]byte(text)) }
		o.Must("account", "create", "shop/api")
		const key = "sk_old_4f9a1c0b7d2e83a65b_"
		file := "\ufeffAccount;Name;Value\r\n"
		for i := range 600 {
			file += fmt.Sprintf("shop/api;k%d;%s%d\r\n", i, key, i)
		}
		o.Jeton("token", "import", testkit.TempFile(t, file+"shop/gone;a;"+key)).Expect(t, exit.Failed, "", "row 602: the account does not exist")
		gateway("", "Bearer "+key+"0", http.StatusUnauthorized)

		o.Jeton("token", "import", testkit.TempFile(t, file)).Expect(t, exit.OK, "600 imported, 0 unchanged, 0 skipped\n", "")
		for _, sent := range []string{"Bearer " + key + "1", key + "2", "Token " + key + "3", basic("ci:" + key + "4"), basic(key + "5:")} {
			gateway("", sent, http.StatusOK)
			gateway("&users=true", sent, http.StatusOK)
		}
		o.Must("token", "rotate", "shop/api/k1")
		o.Must("token", "rotate", "shop/api/k2", "--grace", "0")
		o.Must("token", "revoke", "shop/api", "k3")
		if list := o.Must("token", "list", "--imported"); strings.Count(list, "shop/api/") != 598 || !strings.Contains(list, "shop/api/k1 ") {
			t.Error(list)
		}
		o.Jeton("token", "import", testkit.TempFile(t, file)).Expect(t, exit.OK, "0 imported, 598 unchanged, 2 skipped\n", "--revive")
		gateway("", "Bearer "+key+"1", http.StatusOK)
		gateway("", "Bearer "+key+"3", http.StatusUnauthorized)
	})
}

func TestALeakedValueIsEnoughToFindAndRevokeIt(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 2, nodetest.Options{Settings: []string{"xpack.security.authc.token.enabled=true"}})
		n := c.Nodes[0]
		o := commandtest.OperatorAt(t, n)
		o.Must("account", "create", "shop/api")
		previous, current := o.Must("token", "create", "shop/api/a"), o.Must("token", "rotate", "shop/api/a")
		var pair struct {
			Access  string `json:"access_token"`
			Refresh string `json:"refresh_token"`
		}
		grant := `{"grant_type":"password","username":"elastic","password":"` + nodetest.Password + `"}`
		story.Decode(t, n.Do(http.MethodPost, "/_security/oauth2/token", grant).Body, &pair)
		find := func(verb, value string) (f token.Finding, got commandtest.Outcome) {
			got = o.Jeton("token", verb, "--value-file", testkit.TempFile(t, value), "-o", "json")
			if err := json.Unmarshal([]byte(got.Stdout), &f); err != nil {
				t.Fatal(err, got.Stderr)
			}
			return f, got
		}
		for _, leak := range []struct{ value, want string }{
			{previous, "service_token shop/api true"},
			{"Authorization: Bearer " + current, "service_token shop/api false"},
			{pair.Access, "access_token elastic false"},
			{pair.Refresh, "refresh_token elastic false"},
			{o.Must("node", "join-token"), "join_token elastic false"},
		} {
			if f, _ := find("inspect", leak.value); fmt.Sprintf("%s %s %t", f.Kind, f.Owner, f.Previous) != leak.want || !f.Active {
				t.Errorf("want %s: %+v", leak.want, f)
			}
			if text := o.Must("token", "revoke", "--value-file", testkit.TempFile(t, leak.value)); !strings.Contains(text, "revoked on all nodes") {
				t.Error(text)
			}
			if f, _ := find("inspect", leak.value); f.Active {
				t.Errorf("still valid: %+v", f)
			}
		}
		o.Jeton("token", "revoke", "--value-file", testkit.TempFile(t, current)).Expect(t, exit.Failed, "", "no token that you may see")
		o.Jeton("token", "inspect", strings.TrimSpace(current)).Expect(t, exit.Usage, "", "--value-file")

		b := token.Bearer{Namespace: "elastic", Service: "kibana", Name: "k", Secret: token.NewSecret()}
		if _, err := files.CreateToken(c.Nodes[1].ServiceTokens(), b.Account(), b.Name, token.HashFast(b.Secret)); err != nil {
			t.Fatal(err)
		}
		c.Eventually("the other node's file token is found", func() error {
			if f, got := find("revoke", b.Encode()); f.Revoked || got.Code != exit.Failed || !strings.Contains(got.Stderr, "service-tokens delete elastic/kibana k` on node1") {
				return fmt.Errorf("%+v: %s", f, got.Stderr)
			}
			return nil
		})
	})
}

func TestAnImportIgnoresOnlyTheColumnsThatItIsToldTo(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o := commandtest.OperatorAt(t, nodetest.Start(t, 1).Nodes[0])
		o.Must("account", "create", "shop/api")
		const row = "shop/api;a;sk_old_4f9a1c0b7d2e83a65b10;"
		file := testkit.TempFile(t, "account;name;value;roles;owner;estado\r\n"+row+"shop-read;Ren\xe9e;revocada\r\n")
		o.Jeton("token", "import", file).Expect(t, exit.Failed, "", "row 1: column 5 (owner) is unknown")
		o.Jeton("token", "import", file, "--ignore-column", "owner").Expect(t, exit.Failed, "", "add --ignore-column estado")
		got := o.Jeton("token", "import", file, "--ignore-column", "owner,estado")
		got.Expect(t, exit.OK, "1 imported, 0 unchanged, 0 skipped\n", "shop/api does not have the role shop-read")

		o.Jeton("token", "import", testkit.TempFile(t, "account;name;value\n"+row)).Expect(t, exit.OK, "0 imported, 1 unchanged, 0 skipped\n", "warning: row 2: the key keeps the fewer roles")
		o.Jeton("token", "import", testkit.TempFile(t, "account;name;value;expires\n"+row+"2030-01-01")).Expect(t, exit.Failed, "", "row 2: the key is already imported, but expires later")
	})
}

func TestAKeyThatWasJustUsedNeverLooksUnused(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		o := commandtest.OperatorAt(t, n)
		const key = "sk_old_4f9a1c0b7d2e83a65b"
		o.Must("account", "create", "shop/api")
		o.Must("token", "import", testkit.TempFile(t, "account,name,value\nshop/api,old,"+key))
		n.Do(http.MethodGet, "/_security/_authenticate", "", nodetest.Bearer(key))
		o.Must("token", "rotate", "shop/api/old")
		if list := o.Must("token", "list", "--imported"); !strings.Contains(list, " or earlier (not since the rotation)") {
			t.Errorf("the imported keys:\n%s", list)
		}
		for _, format := range []string{"json", "csv"} {
			if got := o.Jeton("token", "list", "--imported", "-o", format); !strings.Contains(got.Stderr, "as late as last_used") {
				t.Errorf("the note for %s is %q", format, got.Stderr)
			}
		}

		n.Do(http.MethodGet, "/_security/_authenticate", "", nodetest.Bearer(key))
		if list := o.Must("token", "list", "--imported"); strings.Contains(list, "not since") {
			t.Errorf("after another use:\n%s", list)
		}
	})
}

func TestAListOfUnusedTokensNamesTheNodesThatItMisses(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 3)
		w, stopped := commandtest.OperatorAt(t, c.Leader()).WithAccounts("shop/web"), c.Follower()
		stopped.Stop()
		for _, filter := range []string{"", "shop/web", "--created-by elastic", "--imported"} {
			if got := w.Do("token list --unused 1h " + filter); got.Code != exit.Failed || strings.Count(got.Stderr, "no answer from "+stopped.Name) != 1 {
				t.Errorf("%s: %+v", filter, got)
			}
		}
	})
}

func TestKeysWithManyRolesAreImportedInSmallerBatches(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o := commandtest.OperatorAt(t, nodetest.Start(t, 1).Nodes[0])
		o.Must("account", "create", "shop/api")
		var roles []string
		for i := range 80 {
			roles = append(roles, fmt.Sprint("orders-reader-in-region-", i))
		}
		rows := []string{"account,name,value,roles"}
		for i := range 500 {
			rows = append(rows, fmt.Sprintf("shop/api,k%d,sk_old_4f9a1c0b7d2e83a65b_%d,%q", i, i, strings.Join(roles, ",")))
		}
		if got := o.Must("token", "import", testkit.TempFile(t, strings.Join(rows, "\n"))); !strings.HasPrefix(got, "500 imported") {
			t.Error(got)
		}
	})
}
