package tokens_test

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/model/token"
	"jeton/node/nodetest"
)

const (
	inspectText = "token inspect --value-file -"
	revokeText  = "token revoke --value-file -"
	leakedKey   = "sk_old_4f9a1c0b7d2e83a65b10"
)

func inBase64(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }

// textsWith returns texts in which even a secret without a prefix is found.
func textsWith(secret string) []string {
	return []string{
		"the token is " + secret + ".",
		"Hi,\n\nuse “" + secret + "” (not the old one)!\n\nAnn",
		"\x93" + secret + "\x94", // curly quotes in Windows-1252
		"**" + secret + "**, or see [this](https://ci.example/?key=" + url.QueryEscape(secret) + "&page=2)",
		`{"line":"TOKEN=` + secret + `\nnext line"}`,
		"data:\n  token: " + inBase64(secret+"\n"),
		"Authorization: Basic " + inBase64("shop/web:"+secret) + "\nHost: shop.example",
		inBase64(`{"auths":{"registry.example":{"auth":"` + inBase64("ci:"+secret) + `"}}}`),
	}
}

// leakyShop returns an administrator, and a valid secret of each kind.
func leakyShop(t *testing.T) (commandtest.Operator, map[token.Kind]string) {
	t.Helper()
	c := nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{"xpack.security.authc.token.enabled=true"}})
	admin := commandtest.OperatorAt(t, c.Nodes[0]).WithAccounts("shop/web")
	admin.Input("account,name,value\nshop/web,old," + leakedKey).Succeeds("token import -")
	var pair struct {
		Access  string `json:"access_token"`
		Refresh string `json:"refresh_token"`
	}
	grant := `{"grant_type":"password","username":"elastic","password":"` + nodetest.Password + `"}`
	story.Decode(t, admin.Node.Do(http.MethodPost, "/_security/oauth2/token", grant).Body, &pair)
	return admin, map[token.Kind]string{
		token.KindService: admin.Tokens["shop/web"], token.KindImported: leakedKey, token.KindAccess: pair.Access, token.KindRefresh: pair.Refresh,
		token.KindJoin: admin.Value("node", "join-token"), token.KindEnrollment: admin.Value("token", "create", "shop/web/host", "--enroll"),
	}
}

func inspected(t *testing.T, admin commandtest.Operator, text string) (f token.Finding) {
	t.Helper()
	o := admin.Jeton("token", "inspect", "--value-file", testkit.TempFile(t, text), "-o", "json")
	if err := json.Unmarshal([]byte(o.Stdout), &f); err != nil {
		t.Errorf("%q: %s", text, o.Stderr)
	}
	return f
}

func TestEveryKindOfSecretIsFoundInTheTextThatLeakedIt(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin, secrets := leakyShop(t)
		for kind, secret := range secrets {
			for _, text := range textsWith(secret) {
				if f := inspected(t, admin, text); f.Kind != kind || !f.Active {
					t.Errorf("%s in %q: %+v", kind, text, f)
				}
			}
		}
	})
}

func TestARevokedSecretHasOneFingerprintInEveryText(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin, secrets := leakyShop(t)
		for kind, secret := range secrets {
			texts := textsWith(secret)
			if kind == token.KindImported { // a key cannot be told from a password in a Basic header
				texts = texts[:3]
			}
			admin.Input(texts[0]).Succeeds(revokeText, "revoked on all nodes")
			bare := inspected(t, admin, secret).Fingerprint
			for _, text := range texts {
				if f := inspected(t, admin, text); f.Active || f.Fingerprint != bare || bare == "" {
					t.Errorf("%s in %q: %+v, want the fingerprint %q", kind, text, f, bare)
				}
			}
		}
	})
}

func TestATextWithoutATokenIsNotCalledRevoked(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t).WithAccounts("shop/web")
		admin.Succeeds("token revoke shop/web/t")
		for _, command := range []string{inspectText, revokeText} {
			admin.Input("The token is in the attachment.\n\nAnn").Exits(exit.Failed, command+detailed, "this text has no token")
			admin.Input("The token is "+admin.Tokens["shop/web"]+".").Exits(exit.NotFound, command+detailed, "already revoked")
			admin.Input(leakedKey).Exits(exit.NotFound, command+detailed, "already revoked")
		}
		testkit.WantIn(t, story.Must(t, admin.Node, http.MethodPost, "/_jeton/token/_revoke", `{"value":"see the attachment"}`).Body, `"no_token":true`)
	})
}

func TestEveryTokenOfATextIsRevoked(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin, secrets := leakyShop(t)
		previous := admin.Value("token", "create", "shop/web/rotated")
		all := []string{previous, admin.Value("token", "rotate", "shop/web/rotated")}
		for _, secret := range secrets {
			all = append(all, secret)
		}
		kept := admin.Value("token", "create", "shop/web/kept")
		leak := admin.Input(strings.Join(all, " ") + "\nand again: " + inBase64(secrets[token.KindService]))
		if o := leak.Succeeds(inspectText); strings.Count(o.Stdout, " valid\n") != len(all) {
			t.Errorf("want %d valid secrets:\n%s", len(all), o.Stdout)
		}
		if o := leak.Succeeds(revokeText); strings.Count(o.Stdout, "revoked on all nodes") != len(all) {
			t.Errorf("want %d revoked secrets:\n%s", len(all), o.Stdout)
		}
		for _, secret := range all {
			if f := inspected(t, admin, secret); f.Active {
				t.Errorf("still valid: %+v", f)
			}
		}
		admin.Input(kept).Succeeds(inspectText, " valid\n")
	})
}

func TestATextIsReportedAsRevokedOnlyIfAllOfItsTokensAre(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t).WithAccounts("shop/web")
		used := admin.Value("token", "create", "shop/web/host", "--enroll")
		story.Must(t, admin.Node, http.MethodPost, "/_jeton/enrollment", fmt.Sprintf(`{"enrollment_string":%q,"hash":%q}`, used, token.HashFast(token.NewSecret()).Text()))
		o := admin.Input(admin.Tokens["shop/web"]+" "+used).Exits(exit.Failed, revokeText+" -o json", "has already enrolled")
		var f token.Finding
		if story.Decode(t, o.Stdout, &f); f.Revoked || inspected(t, admin, admin.Tokens["shop/web"]).Found {
			t.Error(o.Stdout)
		}
	})
}

func TestATeamRevokesItsOwnTokenAlongWithOthers(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t).WithAccounts("shop/ci", "shop/web", "billing/api")
		admin.Succeeds("role create shop-admin --manage shop/*")
		admin.Succeeds("account update shop/ci --role shop-admin")
		team := admin.With("JETON_PASSWORD=", "JETON_TOKEN="+admin.Tokens["shop/ci"])
		text := admin.Tokens["shop/ci"] + "\n" + admin.Tokens["billing/api"] + "\n" + admin.Tokens["shop/web"]
		text += "\n" + admin.Value("token", "create", "shop/ci/second")
		if o := team.Input(text).Exits(exit.Failed, revokeText, "outside your delegation"); strings.Contains(o.Text(), "billing") {
			t.Errorf("the team learns of a different team's account:\n%s", o.Text())
		}
		if o := admin.Input(text).Succeeds(inspectText, "billing/api"); strings.Contains(o.Stdout, "shop/") {
			t.Errorf("a token of the team is left:\n%s", o.Stdout)
		}
	})
}

func TestATextBeyondTheLimitsIsRefusedWhole(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t).WithAccounts("shop/web")
		text := admin.Tokens["shop/web"]
		for range 99 {
			text += "\n" + token.Bearer{Namespace: "shop", Service: "web", Name: "gone", Secret: token.NewSecret()}.Encode()
		}
		oneMore := token.Bearer{Namespace: "shop", Service: "web", Name: "gone", Secret: token.NewSecret()}.Encode()
		admin.Input(text+"\n"+oneMore).Exits(exit.Failed, revokeText, "more than 100 tokens")
		long := admin.Node.Do(http.MethodPost, "/_jeton/token/_revoke", `{"value":"`+admin.Tokens["shop/web"]+strings.Repeat(" ", 64<<10)+`."}`)
		story.WantStatus(t, http.StatusBadRequest, long, "a text of more than 64 KiB")
		admin.Input(text).Succeeds(revokeText, "revoked on all nodes")
	})
}
