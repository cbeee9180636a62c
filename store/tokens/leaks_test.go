package tokens_test

import (
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/auth"
	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/internal/testing/storetest"
	"jeton/model/token"
	"jeton/store/tokens"
)

func revokeValue(n *storetest.Node, who auth.Identity, pasted string) token.Finding {
	n.World.T.Helper()
	f, err := n.RevokeValue(n.World.T.Context(), who, token.SecretFrom(pasted))
	if err != nil {
		n.World.T.Fatal(err)
	}
	return f
}

func TestAValueIsFoundInTheLineThatLeakedIt(t *testing.T) {
	n := storetest.WithAccounts(t, "shop/api")
	native, err := n.CreateServiceToken(t.Context(), storetest.Elastic, "shop", "api", "native", tokens.TokenOptions{})
	storetest.ExpectPermitted(t, err)
	const padded, quoted = "c2tfb2xk+zRmOWExYzBi/2QyZTgzYQ==", storetest.OldKey + "'"
	storetest.ExpectImport(t, n, storetest.Elastic, "2 0 0", storetest.KeyOf("shop/api", "padded", padded), storetest.KeyOf("shop/api", "quoted", quoted))
	expectFound := func(line, name string) {
		t.Helper()
		if f, err := n.InspectValue(t.Context(), storetest.Elastic, token.SecretFrom(line)); err != nil || f.Name != name {
			t.Errorf("%s: %+v, %v", line, f, err)
		}
	}
	for name, value := range map[string]string{"native": native.Value, "padded": padded} {
		for _, line := range []string{"SHOP=%", `export SHOP="%";`, `  "token": "%",`, `{"value":"%"}`, "X-API-Key:%", "-H 'Authorization: Bearer %'"} {
			expectFound(strings.Replace(line, "%", value, 1), name)
		}
		expectFound("https://ci:"+url.QueryEscape(value)+"@git.example/repo.git", name)
	}
	expectFound("curl -H 'Authorization: Bearer "+native.Value+"' https://shop.example", "native")
	expectFound(quoted, "quoted")
	expectFound("SHOP="+storetest.OldKey, "")
}

func TestRevokingAValueRevokesEveryReadingOfIt(t *testing.T) {
	n := storetest.WithAccounts(t, "shop/api", "billing/api")
	n.StoreRole("shop-admin", storetest.Delegating(`"shop/*"`, `"shop-*"`))
	twice := func(name string) (line, value string) {
		native, err := n.CreateServiceToken(t.Context(), storetest.Elastic, "shop", "api", name, tokens.TokenOptions{})
		storetest.ExpectPermitted(t, err)
		storetest.ExpectImport(t, n, storetest.Elastic, "1 0 0", storetest.KeyOf("billing/api", name, "SHOP="+native.Value))
		return "SHOP=" + native.Value, native.Value
	}
	line, value := twice("a")
	if f := revokeValue(n, storetest.Elastic, line); !f.Revoked {
		t.Errorf("%+v", f)
	}
	expectUnknownKey(t, n, "Bearer "+line)
	expectUnknownKey(t, n, "Bearer "+value)

	line, _ = twice("b")
	if f := revokeValue(n, n.User("ann", "shop-admin"), line); f.Revoked || !f.Active || f.Advice == "" || strings.Contains(f.Advice, "billing") {
		t.Errorf("a team is told %+v", f)
	}
}

func TestATeamFindsItsJWTWhateverOtherTrustsMatchIt(t *testing.T) {
	p := storetest.GitHub(t)
	p.Account("ads/api", false)
	p.Node.StoreRole("apps-admin", storetest.Delegating(`"apps/*"`, `"read","write"`))
	p.Trust(fsm.Trust{Account: "ads/api", Name: "broad"}, "repository_owner_id=7")
	p.Trust(fsm.Trust{}, "repository_owner_id=7", "repository_id=42")
	for _, who := range []auth.Identity{p.Node.User("ann", "apps-admin"), storetest.Elastic} {
		if f, err := p.Node.InspectValue(t.Context(), who, token.SecretFrom(p.SignNow(p.Job()))); err != nil || f.Owner != "apps/deploy" || !f.Active {
			t.Errorf("%s: %+v, %v", who.Username, f, err)
		}
	}
}

func TestInspectingAValueShowsAUseThatAnotherNodeHasJustSeen(t *testing.T) {
	n := storetest.WithAccounts(t, "shop/api")
	other := n.World.AddNode()
	storetest.ExpectImport(t, n, storetest.Elastic, "1 0 0", storetest.KeyOf("shop/api", "a", storetest.OldKey))
	other.ExpectAccepted("Bearer " + storetest.OldKey)
	if f, err := n.InspectValue(t.Context(), storetest.Elastic, token.SecretFrom(storetest.OldKey)); err != nil || f.LastUsed == 0 {
		t.Errorf("%+v, %v", f, err)
	}
}

func TestANodeThatDoesNotAnswerMayHaveAnImportedKeyInItsFile(t *testing.T) {
	n := storetest.WithAccounts(t, "shop/api")
	other := n.World.AddNode()
	value := token.Bearer{Namespace: "elastic", Service: "kibana", Name: "k", Secret: token.NewSecret()}.Encode()
	storetest.ExpectImport(t, n, storetest.Elastic, "1 0 0", storetest.KeyOf("shop/api", "a", value))
	other.Dead = true
	if f := revokeValue(n, storetest.Elastic, value); f.Revoked || !slices.Equal(f.Unanswered, []string{other.Member.Name}) {
		t.Errorf("%+v", f)
	}
}

func TestANodeWhoseLatestUsesAreUnknownIsNamed(t *testing.T) {
	n := storetest.WithAccounts(t, "shop/api")
	other := n.World.AddNode()
	storetest.ExpectImport(t, n, storetest.Elastic, "1 0 0", storetest.KeyOf("shop/api", "a", storetest.OldKey))
	other.Dead = true
	f, err := n.InspectValue(t.Context(), storetest.Elastic, token.SecretFrom(storetest.OldKey))
	list, listErr := n.ListTokens(t.Context(), storetest.Elastic, tokens.TokenFilter{Imported: true})
	storetest.ExpectPermitted(t, err, listErr)
	if want := []string{other.Member.Name}; !slices.Equal(f.UsesMissingFrom, want) || !slices.Equal(list.UsesMissingFrom, want) {
		t.Errorf("%v and %v, want %v", f.UsesMissingFrom, list.UsesMissingFrom, want)
	}
}

func TestALeakedJWTNamesItsTrustAndIsNotReportedAsRevoked(t *testing.T) {
	p := storetest.GitHub(t)
	claims := p.Job()
	p.Trust(fsm.Trust{}, "sub="+claims["sub"].(string))
	jwt := p.SignNow(claims)
	f := revokeValue(p.Node, storetest.Elastic, "Authorization: Bearer "+jwt)
	if f.Kind != token.KindJWT || !f.Active || f.Revoked || !strings.Contains(f.Advice, "jeton trust delete apps/deploy/main") {
		t.Errorf("%+v", f)
	}
	if f := revokeValue(p.Node, storetest.Elastic, jwt[:len(jwt)-8]+"AAAAAAAA"); f.Found {
		t.Errorf("with a wrong signature: %+v", f)
	}
	p.Node.World.Later(24 * time.Hour)
	if f := revokeValue(p.Node, storetest.Elastic, jwt); !f.Found || f.Active {
		t.Errorf("after it has expired: %+v", f)
	}
}

func TestAUsedJoinTokenNamesTheNodeThatItAdmitted(t *testing.T) {
	n, secret := storetest.OneNode(t), token.NewSecret()
	now := n.World.Now.UnixMilli()
	n.Propose(&fsm.CreateJoinToken{Now: now, Token: fsm.JoinToken{ID: "j1", Hash: fsm.Sensitive(token.HashFast(secret).Text()), Expires: now + 1000}})
	n.Propose(&fsm.AdmitMember{Now: now, TokenID: "j1", Member: fsm.Member{ID: "id of stranger", Name: "stranger"}})
	value := peer.JoinToken{CA: "5e", Addresses: []string{"node0:9300"}, ID: "j1", Secret: secret.Reveal()}
	if f := revokeValue(n, storetest.Elastic, value.Encode()); f.Kind != token.KindJoin || f.Revoked || !strings.Contains(f.Advice, "node stranger") {
		t.Errorf("%+v", f)
	}
	value.Secret = token.NewSecret().Reveal()
	if f := revokeValue(n, storetest.Elastic, value.Encode()); f.Found {
		t.Errorf("with a wrong secret: %+v", f)
	}
}
