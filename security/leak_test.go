package security

import (
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/model/token"
)

func (n *node) revokeValue(who Identity, pasted string) token.Finding {
	n.world.T.Helper()
	f, err := n.RevokeValue(n.world.T.Context(), who, token.SecretFrom(pasted))
	if err != nil {
		n.world.T.Fatal(err)
	}
	return f
}

func TestAValueIsFoundInTheLineThatLeakedIt(t *testing.T) {
	n := withAccounts(t, "shop/api")
	native, err := n.CreateServiceToken(t.Context(), elastic, "shop", "api", "native", TokenOptions{})
	expectPermitted(t, err)
	const padded, quoted = "c2tfb2xk+zRmOWExYzBi/2QyZTgzYQ==", oldKey + "'"
	expectImport(t, n, elastic, "2 0 0", keyOf("shop/api", "padded", padded), keyOf("shop/api", "quoted", quoted))
	expectFound := func(line, name string) {
		t.Helper()
		if f, err := n.InspectValue(t.Context(), elastic, token.SecretFrom(line)); err != nil || f.Name != name {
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
	expectFound("SHOP="+oldKey, "")
}

func TestRevokingAValueRevokesEveryReadingOfIt(t *testing.T) {
	n := withAccounts(t, "shop/api", "billing/api")
	n.putRole("shop-admin", delegating(`"shop/*"`, `"shop-*"`))
	twice := func(name string) (line, value string) {
		native, err := n.CreateServiceToken(t.Context(), elastic, "shop", "api", name, TokenOptions{})
		expectPermitted(t, err)
		expectImport(t, n, elastic, "1 0 0", keyOf("billing/api", name, "SHOP="+native.Value))
		return "SHOP=" + native.Value, native.Value
	}
	line, value := twice("a")
	if f := n.revokeValue(elastic, line); !f.Revoked {
		t.Errorf("%+v", f)
	}
	expectUnknownKey(t, n, "Bearer "+line)
	expectUnknownKey(t, n, "Bearer "+value)

	line, _ = twice("b")
	if f := n.revokeValue(n.user("ann", "shop-admin"), line); f.Revoked || !f.Active || f.Advice == "" || strings.Contains(f.Advice, "billing") {
		t.Errorf("a team is told %+v", f)
	}
}

func TestATeamFindsItsJWTWhateverOtherTrustsMatchIt(t *testing.T) {
	p := github(t)
	p.account("ads/api", false)
	p.n.putRole("apps-admin", delegating(`"apps/*"`, `"read","write"`))
	p.trust(fsm.Trust{Account: "ads/api", Name: "broad"}, "repository_owner_id=7")
	p.trust(fsm.Trust{}, "repository_owner_id=7", "repository_id=42")
	for _, who := range []Identity{p.n.user("ann", "apps-admin"), elastic} {
		if f, err := p.n.InspectValue(t.Context(), who, token.SecretFrom(p.sign(p.job()))); err != nil || f.Owner != "apps/deploy" || !f.Active {
			t.Errorf("%s: %+v, %v", who.Username, f, err)
		}
	}
}

func TestInspectingAValueShowsAUseThatAnotherNodeHasJustSeen(t *testing.T) {
	n := withAccounts(t, "shop/api")
	other := n.world.node()
	expectImport(t, n, elastic, "1 0 0", keyOf("shop/api", "a", oldKey))
	other.expectAccepted("Bearer " + oldKey)
	if f, err := n.InspectValue(t.Context(), elastic, token.SecretFrom(oldKey)); err != nil || f.LastUsed == 0 {
		t.Errorf("%+v, %v", f, err)
	}
}

func TestANodeThatDoesNotAnswerMayHaveAnImportedKeyInItsFile(t *testing.T) {
	n := withAccounts(t, "shop/api")
	other := n.world.node()
	value := token.Bearer{Namespace: "elastic", Service: "kibana", Name: "k", Secret: token.NewSecret()}.Encode()
	expectImport(t, n, elastic, "1 0 0", keyOf("shop/api", "a", value))
	other.Dead = true
	if f := n.revokeValue(elastic, value); f.Revoked || !slices.Equal(f.Unanswered, []string{other.Member.Name}) {
		t.Errorf("%+v", f)
	}
}

func TestANodeWhoseLatestUsesAreUnknownIsNamed(t *testing.T) {
	n := withAccounts(t, "shop/api")
	other := n.world.node()
	expectImport(t, n, elastic, "1 0 0", keyOf("shop/api", "a", oldKey))
	other.Dead = true
	f, err := n.InspectValue(t.Context(), elastic, token.SecretFrom(oldKey))
	list, listErr := n.ListTokens(t.Context(), elastic, TokenFilter{Imported: true})
	expectPermitted(t, err, listErr)
	if want := []string{other.Member.Name}; !slices.Equal(f.UsesMissingFrom, want) || !slices.Equal(list.UsesMissingFrom, want) {
		t.Errorf("%v and %v, want %v", f.UsesMissingFrom, list.UsesMissingFrom, want)
	}
}

func TestALeakedJWTNamesItsTrustAndIsNotReportedAsRevoked(t *testing.T) {
	p := github(t)
	claims := p.job()
	p.trust(fsm.Trust{}, "sub="+claims["sub"].(string))
	jwt := p.sign(claims)
	f := p.n.revokeValue(elastic, "Authorization: Bearer "+jwt)
	if f.Kind != token.KindJWT || !f.Active || f.Revoked || !strings.Contains(f.Advice, "jeton trust delete apps/deploy/main") {
		t.Errorf("%+v", f)
	}
	if f := p.n.revokeValue(elastic, jwt[:len(jwt)-8]+"AAAAAAAA"); f.Found {
		t.Errorf("with a wrong signature: %+v", f)
	}
	p.n.world.Later(24 * time.Hour)
	if f := p.n.revokeValue(elastic, jwt); !f.Found || f.Active {
		t.Errorf("after it has expired: %+v", f)
	}
}

func TestAUsedJoinTokenNamesTheNodeThatItAdmitted(t *testing.T) {
	n, secret := oneNode(t), token.NewSecret()
	now := n.world.Now.UnixMilli()
	n.propose(&fsm.CreateJoinToken{Now: now, Token: fsm.JoinToken{ID: "j1", Hash: fsm.Sensitive(token.HashFast(secret).Text()), Expires: now + 1000}})
	n.propose(&fsm.AdmitMember{Now: now, TokenID: "j1", Member: fsm.Member{ID: "id of stranger", Name: "stranger"}})
	value := peer.JoinToken{CA: "5e", Addresses: []string{"node0:9300"}, ID: "j1", Secret: secret.Reveal()}
	if f := n.revokeValue(elastic, value.Encode()); f.Kind != token.KindJoin || f.Revoked || !strings.Contains(f.Advice, "node stranger") {
		t.Errorf("%+v", f)
	}
	value.Secret = token.NewSecret().Reveal()
	if f := n.revokeValue(elastic, value.Encode()); f.Found {
		t.Errorf("with a wrong secret: %+v", f)
	}
}
