package security

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"
	"time"

	"jeton/fsm"
	"jeton/internal/testing/testissuer"
	"jeton/model/keyfile"
	"jeton/model/token"
)

const oldKey = "sk_old_4f9a1c0b7d2e83a65b10"

func keyOf(account, name, value string) keyfile.Key {
	return keyfile.Key{Account: account, Name: name, SHA256: fmt.Sprintf("%x", sha256.Sum256([]byte(value)))}
}

// withAccounts returns a node with these accounts, which have no roles.
func withAccounts(t testing.TB, principals ...string) *node {
	n := oneNode(t)
	for _, principal := range principals {
		if err := n.putAs(elastic, principal); err != nil {
			t.Fatal(err)
		}
	}
	return n
}

// expectImport compares the result with "IMPORTED UNCHANGED RETIRED", or with a part of a problem.
func expectImport(t testing.TB, n *node, who Identity, want string, keys ...keyfile.Key) {
	t.Helper()
	r, err := n.ImportKeys(t.Context(), who, keyfile.Request{Keys: keys})
	if got := fmt.Sprint(r.Imported, r.Unchanged, r.Retired, r.Problems); err != nil || !strings.Contains(got, want) {
		t.Fatalf("got %s, %v; want %s", got, err, want)
	}
}

func expectUnknownKey(t *testing.T, n *node, authorization string) {
	t.Helper()
	if who, err := n.Authenticate(t.Context(), authorization, ""); err == nil {
		t.Errorf("accepted as %s", who.Username)
	}
}

func TestAnImportedKeyOfAnyFormWorksInAnySchemeAndAtOnceOnALaggingNode(t *testing.T) {
	n := withAccounts(t, "shop/api")
	other := n.world.node()
	for i, form := range []string{
		oldKey,
		"eyJhbGciOiJIUzI1NiJ9.eyJzdWIiOiJvbGQifQ.c2lnbmF0dXJl",
		token.Bearer{Namespace: "shop", Service: "api", Name: "t", Secret: token.NewSecret()}.Encode(),
		"AQH" + strings.Repeat("x7", 26) + "q", // a random key that parses as an access token
	} {
		expectImport(t, n, elastic, "1 0 0", keyOf("shop/api", fmt.Sprint("k", i), form))
		for _, header := range []string{"Bearer " + form, form, "ApiKey " + form, "Token " + form, basic("shop/api", form)} {
			if who := other.expectAccepted(header); who.Username != "shop/api" || who.Token.Name != fmt.Sprint("k", i) {
				t.Errorf("key %d: %s, %v", i, who.Username, who.Token)
			}
		}
		expectUnknownKey(t, n, basic("shop/web", form))
		expectUnknownKey(t, n, "Bearer "+form+"x")
	}
}

func TestAShortKeyIsRefusedEvenIfItsHashWasImported(t *testing.T) {
	n, short := withAccounts(t, "shop/api"), oldKey[:keyfile.MinLength-1]
	expectImport(t, n, elastic, "1 0 0", keyOf("shop/api", "short", short))
	expectUnknownKey(t, n, "Bearer "+short)
}

func TestImportingAgainRevivesNoKeyUnlessAsked(t *testing.T) {
	n := withAccounts(t, "shop/api")
	keys := []keyfile.Key{keyOf("shop/api", "revoked", oldKey), keyOf("shop/api", "rotated", oldKey+"2"), keyOf("shop/api", "kept", oldKey+"3")}
	expectImport(t, n, elastic, "does not exist", append(keys[:3:3], keyOf("shop/gone", "a", oldKey+"4"))...)
	expectImport(t, n, elastic, "3 0 0", keys...)
	_, err := n.DeleteServiceToken(t.Context(), elastic, "shop", "api", "revoked")
	_, err2 := n.RotateServiceToken(t.Context(), elastic, "shop", "api", "rotated", new(time.Hour))
	expectPermitted(t, err, err2)
	n.expectAccepted("Bearer " + oldKey + "2")
	expectImport(t, n, elastic, "0 2 1", keys...)
	if !n.credentials("shop/api")["rotated"].Imported {
		t.Error("the key in its grace period is not shown")
	}

	n.world.Later(time.Hour)
	expectImport(t, n, elastic, "0 1 2", keys...)
	expectUnknownKey(t, n, "Bearer "+oldKey)
	expectUnknownKey(t, n, "Bearer "+oldKey+"2")
	if n.credentials("shop/api")["rotated"].Imported {
		t.Error("the key is shown after its grace period")
	}
	_, err = n.ImportKeys(t.Context(), elastic, keyfile.Request{Keys: keys, Revive: true})
	expectPermitted(t, err)
	n.expectAccepted("Bearer " + oldKey)
}

func TestARevokedKeyDoesNotReviveUnderAnotherName(t *testing.T) {
	n := withAccounts(t, "shop/api", "shop/web")
	expectImport(t, n, elastic, "1 0 0", keyOf("shop/api", "a", oldKey))
	n.revokeValue(elastic, oldKey)
	expectImport(t, n, elastic, "0 0 1", keyOf("shop/api", "renamed", oldKey))
	expectImport(t, n, elastic, "0 0 1", keyOf("shop/web", "a", oldKey))
	expectUnknownKey(t, n, "Bearer "+oldKey)
}

func TestAnImportThatARevocationOvertakesRevivesNothing(t *testing.T) {
	n := withAccounts(t, "shop/api")
	r := keyfile.Request{Keys: []keyfile.Key{keyOf("shop/api", "a", oldKey)}}
	slow := n.PlanImport(t.Context(), elastic, r)
	expectImport(t, n, elastic, "1 0 0", r.Keys...)
	n.revokeValue(elastic, oldKey)
	_, _, err := n.AsNode().Propose(t.Context(), slow)
	expectPermitted(t, err)
	expectUnknownKey(t, n, "Bearer "+oldKey)
}

// Otherwise a team could import guesses, and see from their last use which one is right.
func TestAUsersPasswordIsNotTakenForAKeyWithTheSameHash(t *testing.T) {
	n := withAccounts(t, "shop/annabelle")
	for i, name := range []string{"annabelle-marie", "shop/annabelle"} {
		n.user(name)
		password := "secret of " + name
		expectImport(t, n, elastic, "1 0 0", keyOf("shop/annabelle", fmt.Sprint("guess", i), password))
		if who, err := n.AuthenticateFor(t.Context(), GatewayRequirement{Users: true}, basic(name, password)); err != nil || who.Token != nil {
			t.Errorf("%s: accepted as %s, %v, %v", name, who.Username, who.Token, err)
		}
	}
	expectImport(t, n, elastic, "1 0 0", keyOf("shop/annabelle", "key", oldKey))
	if who, err := n.AuthenticateFor(t.Context(), GatewayRequirement{Users: true}, basic("annabelle-marie", oldKey)); err != nil || who.Token == nil {
		t.Errorf("a key under a user's name: %s, %v", who.Username, err)
	}
}

// The error's principal is also the user's name in the audit log.
func TestAKeyThatIsSentAsAUserNameIsNotRepeated(t *testing.T) {
	n := withAccounts(t, "shop/api")
	expectImport(t, n, elastic, "2 0 0", keyOf("shop/api", "valid", oldKey+"1"), keyOf("shop/api", "revoked", oldKey+"2"))
	n.revokeValue(elastic, oldKey+"2")
	for _, sent := range [][2]string{{oldKey + "1", "x"}, {oldKey + "2", "x"}, {oldKey + "-not-yet-imported", ""}} {
		_, err := n.Authenticate(t.Context(), basic(sent[0], sent[1]), "")
		_, formErr := n.AuthenticatePassword(t.Context(), sent[0], token.SecretFrom(sent[1]))
		if err == nil || formErr == nil || strings.Contains(err.Error()+formErr.Error(), oldKey) {
			t.Errorf("%v; %v", err, formErr)
		}
	}
}

func TestAfterARotationTheListShowsWhoStillUsesTheOldKey(t *testing.T) {
	n := withAccounts(t, "shop/api")
	expectImport(t, n, elastic, "1 0 0", keyOf("shop/api", "a", oldKey))
	rotated, err := n.RotateServiceToken(t.Context(), elastic, "shop", "api", "a", nil)
	expectPermitted(t, err)
	for _, value := range []string{rotated.Value, oldKey} {
		n.expectAccepted("Bearer " + value)
		n.noteUses()
		if info := n.credentials("shop/api")["a"]; info.LastUsed == 0 || (info.KeyLastUsed != 0) != (value == oldKey) {
			t.Errorf("%+v", info)
		}
	}
}

func TestATeamNeitherTakesNorFindsAnotherTeamsKeyOrToken(t *testing.T) {
	n := withAccounts(t, "shop/api", "billing/api")
	n.putRole("shop-admin", delegating(`"shop/*"`, `"shop-*"`))
	ann := n.user("ann", "shop-admin")
	native, err := n.CreateServiceToken(t.Context(), elastic, "billing", "api", "native", TokenOptions{})
	expectPermitted(t, err)
	expectImport(t, n, elastic, "1 0 0", keyOf("billing/api", "theirs", oldKey))

	expectImport(t, n, ann, "not delegated", keyOf("billing/api", "theirs", oldKey))
	expectImport(t, n, ann, "cannot be imported", keyOf("shop/api", "mine", oldKey))
	expectImport(t, n, ann, "1 0 0", keyOf("shop/api", "mine", native.Value))
	for _, value := range []string{oldKey, native.Value} {
		if f, err := n.RevokeValue(t.Context(), ann, token.SecretFrom(value)); err != nil || f.Found || f.Owner != "" {
			t.Errorf("%+v, %v", f, err)
		}
		if who := n.expectAccepted("Bearer " + value); who.Username != "billing/api" {
			t.Error(who.Username)
		}
	}
	expectImport(t, n, ann, "1 0 0", keyOf("shop/api", "own", oldKey+"2"))
	if f, err := n.RevokeValue(t.Context(), ann, token.SecretFrom(oldKey+"2")); err != nil || !f.Revoked {
		t.Errorf("%+v, %v", f, err)
	}
}

func TestASessionIsFoundAndRevokedByItsValue(t *testing.T) {
	n := oneNode(t)
	issued, err := n.StartSession(t.Context(), n.user("ann"))
	expectPermitted(t, err)
	session := token.SecretFrom(issued.AccessToken)
	if f, err := n.RevokeValue(t.Context(), elastic, session); err != nil || f.Kind != token.KindSession || f.Owner != "ann" || !f.Revoked {
		t.Errorf("%+v, %v", f, err)
	}
	if _, err := n.AuthenticateSession(t.Context(), session); err == nil {
		t.Error("the session is still accepted")
	}
}

// BenchmarkImportedKey compares a check with that of a native token, among 100,000 imported keys.
func BenchmarkImportedKey(b *testing.B) {
	n := withAccounts(b, "shop/api")
	native, err := n.CreateServiceToken(b.Context(), elastic, "shop", "api", "native", TokenOptions{})
	if err != nil {
		b.Fatal(err)
	}
	var keys []keyfile.Key
	for i := range 100_000 {
		if keys = append(keys, keyOf("shop/api", fmt.Sprint("k", i), fmt.Sprint(oldKey, i))); len(keys) == keyfile.MaxBatch {
			expectImport(b, n, elastic, fmt.Sprint(len(keys), 0, 0), keys...)
			keys = keys[:0]
		}
	}
	for _, c := range [][2]string{{"native", native.Value}, {"imported", oldKey + "54321"}} {
		b.Run(c[0], func(b *testing.B) {
			b.ReportAllocs()
			for header := "Bearer " + c[1]; b.Loop(); {
				if _, err := n.Authenticate(b.Context(), header, ""); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

func TestAKeyEndsForGoodWhenItsIssuerIsConfigured(t *testing.T) {
	n := withAccounts(t, "shop/api")
	p := &platform{testissuer.Offline("https://github.example", "ES256"), n, "github"}
	jwt := p.sign(p.job())
	expectImport(t, n, elastic, "1 0 0", keyOf("shop/api", "old", jwt))
	n.expectAccepted("Bearer " + jwt)
	p.publish(nil)
	expectUnknownKey(t, n, "Bearer "+jwt)
	p.apply(&fsm.DeleteIssuer{Name: p.name})
	expectUnknownKey(t, n, "Bearer "+jwt)
	if f, err := n.InspectValue(t.Context(), elastic, token.SecretFrom(jwt)); err != nil || f.Name != "old" || f.Active || !strings.Contains(f.Advice, "never accepted") {
		t.Errorf("%+v, %v", f, err)
	}
}

func TestAnotherClustersTokenOutlivesANativeTokenWithItsName(t *testing.T) {
	n := withAccounts(t, "shop/api")
	_, err := n.CreateServiceToken(t.Context(), elastic, "shop", "api", "web", TokenOptions{})
	foreign := token.Bearer{Namespace: "shop", Service: "api", Name: "web", Secret: token.NewSecret()}
	expectImport(t, n, elastic, "1 0 0", keyOf("shop/api", "old-web", foreign.Encode()))
	n.expectAccepted(presented(foreign))
	_, deleteErr := n.DeleteServiceToken(t.Context(), elastic, "shop", "api", "web")
	expectPermitted(t, err, deleteErr)
	n.expectAccepted(presented(foreign))
}

func TestAUseThatIsNotYetRecordedKeepsATokenOutOfTheUnused(t *testing.T) {
	n := withAccounts(t, "shop/api")
	expectImport(t, n, elastic, "2 0 0", keyOf("shop/api", "used", oldKey), keyOf("shop/api", "idle", oldKey+"2"))
	n.world.Now = n.world.Now.Add(3 * time.Hour)
	n.expectAccepted("Bearer " + oldKey)
	if unused, err := n.AllCredentials(t.Context(), elastic, time.Hour); err != nil || len(unused) != 1 || unused[0].Name != "idle" {
		t.Errorf("%+v, %v", unused, err)
	}
}
