package tokens_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/testing/storetest"
	"jeton/internal/testing/testissuer"
	"jeton/model/keyfile"
	"jeton/model/token"
	"jeton/store/tokens"
)

func expectUnknownKey(t *testing.T, n *storetest.Node, authorization string) {
	t.Helper()
	if who, err := n.Authenticate(t.Context(), authorization, ""); err == nil {
		t.Errorf("accepted as %s", who.Username)
	}
}

func TestAnImportedKeyOfAnyFormWorksInAnySchemeAndAtOnceOnALaggingNode(t *testing.T) {
	n := storetest.WithAccounts(t, "shop/api")
	other := n.World.AddNode()
	for i, form := range []string{
		storetest.OldKey,
		"eyJhbGciOiJIUzI1NiJ9.eyJzdWIiOiJvbGQifQ.c2lnbmF0dXJl",
		token.Bearer{Namespace: "shop", Service: "api", Name: "t", Secret: token.NewSecret()}.Encode(),
		"AQH" + strings.Repeat("x7", 26) + "q", // a random key that parses as an access token
	} {
		storetest.ExpectImport(t, n, storetest.Elastic, "1 0 0", storetest.KeyOf("shop/api", fmt.Sprint("k", i), form))
		for _, header := range []string{"Bearer " + form, form, "ApiKey " + form, "Token " + form, storetest.Basic("shop/api", form)} {
			if who := other.ExpectAccepted(header); who.Username != "shop/api" || who.Token.Name != fmt.Sprint("k", i) {
				t.Errorf("key %d: %s, %v", i, who.Username, who.Token)
			}
		}
		expectUnknownKey(t, n, storetest.Basic("shop/web", form))
		expectUnknownKey(t, n, "Bearer "+form+"x")
	}
}

func TestAShortKeyIsRefusedEvenIfItsHashWasImported(t *testing.T) {
	n, short := storetest.WithAccounts(t, "shop/api"), storetest.OldKey[:keyfile.MinLength-1]
	storetest.ExpectImport(t, n, storetest.Elastic, "1 0 0", storetest.KeyOf("shop/api", "short", short))
	expectUnknownKey(t, n, "Bearer "+short)
}

func TestImportingAgainRevivesNoKeyUnlessAsked(t *testing.T) {
	n := storetest.WithAccounts(t, "shop/api")
	keys := []keyfile.Key{storetest.KeyOf("shop/api", "revoked", storetest.OldKey), storetest.KeyOf("shop/api", "rotated", storetest.OldKey+"2"), storetest.KeyOf("shop/api", "kept", storetest.OldKey+"3")}
	storetest.ExpectImport(t, n, storetest.Elastic, "does not exist", append(keys[:3:3], storetest.KeyOf("shop/gone", "a", storetest.OldKey+"4"))...)
	storetest.ExpectImport(t, n, storetest.Elastic, "3 0 0", keys...)
	_, err := n.DeleteServiceToken(t.Context(), storetest.Elastic, "shop", "api", "revoked")
	_, err2 := n.RotateServiceToken(t.Context(), storetest.Elastic, "shop", "api", "rotated", new(time.Hour))
	storetest.ExpectPermitted(t, err, err2)
	n.ExpectAccepted("Bearer " + storetest.OldKey + "2")
	storetest.ExpectImport(t, n, storetest.Elastic, "0 2 1", keys...)
	if !n.CredentialsOf("shop/api")["rotated"].Imported {
		t.Error("the key in its grace period is not shown")
	}

	n.World.Later(time.Hour)
	storetest.ExpectImport(t, n, storetest.Elastic, "0 1 2", keys...)
	expectUnknownKey(t, n, "Bearer "+storetest.OldKey)
	expectUnknownKey(t, n, "Bearer "+storetest.OldKey+"2")
	if n.CredentialsOf("shop/api")["rotated"].Imported {
		t.Error("the key is shown after its grace period")
	}
	_, err = n.ImportKeys(t.Context(), storetest.Elastic, keyfile.Request{Keys: keys, Revive: true})
	storetest.ExpectPermitted(t, err)
	n.ExpectAccepted("Bearer " + storetest.OldKey)
}

func TestARevokedKeyDoesNotReviveUnderAnotherName(t *testing.T) {
	n := storetest.WithAccounts(t, "shop/api", "shop/web")
	storetest.ExpectImport(t, n, storetest.Elastic, "1 0 0", storetest.KeyOf("shop/api", "a", storetest.OldKey))
	revokeValue(n, storetest.Elastic, storetest.OldKey)
	storetest.ExpectImport(t, n, storetest.Elastic, "0 0 1", storetest.KeyOf("shop/api", "renamed", storetest.OldKey))
	storetest.ExpectImport(t, n, storetest.Elastic, "0 0 1", storetest.KeyOf("shop/web", "a", storetest.OldKey))
	expectUnknownKey(t, n, "Bearer "+storetest.OldKey)
}

func TestAnImportThatARevocationOvertakesRevivesNothing(t *testing.T) {
	n := storetest.WithAccounts(t, "shop/api")
	r := keyfile.Request{Keys: []keyfile.Key{storetest.KeyOf("shop/api", "a", storetest.OldKey)}}
	slow := n.PlanImport(t.Context(), storetest.Elastic, r)
	storetest.ExpectImport(t, n, storetest.Elastic, "1 0 0", r.Keys...)
	revokeValue(n, storetest.Elastic, storetest.OldKey)
	_, _, err := n.AsNode().Propose(t.Context(), slow)
	storetest.ExpectPermitted(t, err)
	expectUnknownKey(t, n, "Bearer "+storetest.OldKey)
}

// Otherwise a team could import guesses, and see from their last use which one is right.
func TestAUsersPasswordIsNotTakenForAKeyWithTheSameHash(t *testing.T) {
	n := storetest.WithAccounts(t, "shop/annabelle")
	for i, name := range []string{"annabelle-marie", "shop/annabelle"} {
		n.User(name)
		password := "secret of " + name
		storetest.ExpectImport(t, n, storetest.Elastic, "1 0 0", storetest.KeyOf("shop/annabelle", fmt.Sprint("guess", i), password))
		if who, err := n.AuthenticateFor(t.Context(), auth.GatewayRequirement{Users: true}, storetest.Basic(name, password)); err != nil || who.Token != nil {
			t.Errorf("%s: accepted as %s, %v, %v", name, who.Username, who.Token, err)
		}
	}
	storetest.ExpectImport(t, n, storetest.Elastic, "1 0 0", storetest.KeyOf("shop/annabelle", "key", storetest.OldKey))
	if who, err := n.AuthenticateFor(t.Context(), auth.GatewayRequirement{Users: true}, storetest.Basic("annabelle-marie", storetest.OldKey)); err != nil || who.Token == nil {
		t.Errorf("a key under a user's name: %s, %v", who.Username, err)
	}
}

// The error's principal is also the user's name in the audit log.
func TestAKeyThatIsSentAsAUserNameIsNotRepeated(t *testing.T) {
	n := storetest.WithAccounts(t, "shop/api")
	storetest.ExpectImport(t, n, storetest.Elastic, "2 0 0", storetest.KeyOf("shop/api", "valid", storetest.OldKey+"1"), storetest.KeyOf("shop/api", "revoked", storetest.OldKey+"2"))
	revokeValue(n, storetest.Elastic, storetest.OldKey+"2")
	for _, sent := range [][2]string{{storetest.OldKey + "1", "x"}, {storetest.OldKey + "2", "x"}, {storetest.OldKey + "-not-yet-imported", ""}} {
		_, err := n.Authenticate(t.Context(), storetest.Basic(sent[0], sent[1]), "")
		_, formErr := n.AuthenticatePassword(t.Context(), sent[0], token.SecretFrom(sent[1]))
		if err == nil || formErr == nil || strings.Contains(err.Error()+formErr.Error(), storetest.OldKey) {
			t.Errorf("%v; %v", err, formErr)
		}
	}
}

func TestAfterARotationTheListShowsWhoStillUsesTheOldKey(t *testing.T) {
	n := storetest.WithAccounts(t, "shop/api")
	storetest.ExpectImport(t, n, storetest.Elastic, "1 0 0", storetest.KeyOf("shop/api", "a", storetest.OldKey))
	rotated, err := n.RotateServiceToken(t.Context(), storetest.Elastic, "shop", "api", "a", nil)
	storetest.ExpectPermitted(t, err)
	for _, value := range []string{rotated.Value, storetest.OldKey} {
		n.ExpectAccepted("Bearer " + value)
		n.RecordUses()
		if info := n.CredentialsOf("shop/api")["a"]; info.LastUsed == 0 || (info.KeyLastUsed != 0) != (value == storetest.OldKey) {
			t.Errorf("%+v", info)
		}
	}
}

func TestATeamNeitherTakesNorFindsAnotherTeamsKeyOrToken(t *testing.T) {
	n := storetest.WithAccounts(t, "shop/api", "billing/api")
	n.StoreRole("shop-admin", storetest.Delegating(`"shop/*"`, `"shop-*"`))
	ann := n.User("ann", "shop-admin")
	native, err := n.CreateServiceToken(t.Context(), storetest.Elastic, "billing", "api", "native", tokens.TokenOptions{})
	storetest.ExpectPermitted(t, err)
	storetest.ExpectImport(t, n, storetest.Elastic, "1 0 0", storetest.KeyOf("billing/api", "theirs", storetest.OldKey))

	storetest.ExpectImport(t, n, ann, "not delegated", storetest.KeyOf("billing/api", "theirs", storetest.OldKey))
	storetest.ExpectImport(t, n, ann, "cannot be imported", storetest.KeyOf("shop/api", "mine", storetest.OldKey))
	storetest.ExpectImport(t, n, ann, "1 0 0", storetest.KeyOf("shop/api", "mine", native.Value))
	for _, value := range []string{storetest.OldKey, native.Value} {
		if f, err := n.RevokeValue(t.Context(), ann, token.SecretFrom(value)); err != nil || f.Found || f.Owner != "" {
			t.Errorf("%+v, %v", f, err)
		}
		if who := n.ExpectAccepted("Bearer " + value); who.Username != "billing/api" {
			t.Error(who.Username)
		}
	}
	storetest.ExpectImport(t, n, ann, "1 0 0", storetest.KeyOf("shop/api", "own", storetest.OldKey+"2"))
	if f, err := n.RevokeValue(t.Context(), ann, token.SecretFrom(storetest.OldKey+"2")); err != nil || !f.Revoked {
		t.Errorf("%+v, %v", f, err)
	}
}

func TestASessionIsFoundAndRevokedByItsValue(t *testing.T) {
	n := storetest.OneNode(t)
	issued, err := n.StartSession(t.Context(), n.User("ann"))
	storetest.ExpectPermitted(t, err)
	session := token.SecretFrom(issued.AccessToken)
	if f, err := n.RevokeValue(t.Context(), storetest.Elastic, session); err != nil || f.Kind != token.KindSession || f.Owner != "ann" || !f.Revoked {
		t.Errorf("%+v, %v", f, err)
	}
	if _, err := n.AuthenticateSession(t.Context(), session); err == nil {
		t.Error("the session is still accepted")
	}
}

// BenchmarkImportedKey compares a check with that of a native token, among 100,000 imported keys.
func BenchmarkImportedKey(b *testing.B) {
	n := storetest.WithAccounts(b, "shop/api")
	native, err := n.CreateServiceToken(b.Context(), storetest.Elastic, "shop", "api", "native", tokens.TokenOptions{})
	if err != nil {
		b.Fatal(err)
	}
	var keys []keyfile.Key
	for i := range 100_000 {
		if keys = append(keys, storetest.KeyOf("shop/api", fmt.Sprint("k", i), fmt.Sprint(storetest.OldKey, i))); len(keys) == keyfile.MaxBatch {
			storetest.ExpectImport(b, n, storetest.Elastic, fmt.Sprint(len(keys), 0, 0), keys...)
			keys = keys[:0]
		}
	}
	for _, c := range [][2]string{{"native", native.Value}, {"imported", storetest.OldKey + "54321"}} {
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
	n := storetest.WithAccounts(t, "shop/api")
	p := &storetest.Platform{Issuer: testissuer.Offline("https://github.example", "ES256"), Node: n, Name: "github"}
	jwt := p.SignNow(p.Job())
	storetest.ExpectImport(t, n, storetest.Elastic, "1 0 0", storetest.KeyOf("shop/api", "old", jwt))
	n.ExpectAccepted("Bearer " + jwt)
	p.Publish(nil)
	expectUnknownKey(t, n, "Bearer "+jwt)
	p.Apply(&fsm.DeleteIssuer{Name: p.Name})
	expectUnknownKey(t, n, "Bearer "+jwt)
	if f, err := n.InspectValue(t.Context(), storetest.Elastic, token.SecretFrom(jwt)); err != nil || f.Name != "old" || f.Active || !strings.Contains(f.Advice, "never accepted") {
		t.Errorf("%+v, %v", f, err)
	}
}

func TestAnotherClustersTokenOutlivesANativeTokenWithItsName(t *testing.T) {
	n := storetest.WithAccounts(t, "shop/api")
	_, err := n.CreateServiceToken(t.Context(), storetest.Elastic, "shop", "api", "web", tokens.TokenOptions{})
	foreign := token.Bearer{Namespace: "shop", Service: "api", Name: "web", Secret: token.NewSecret()}
	storetest.ExpectImport(t, n, storetest.Elastic, "1 0 0", storetest.KeyOf("shop/api", "old-web", foreign.Encode()))
	n.ExpectAccepted(storetest.Presented(foreign))
	_, deleteErr := n.DeleteServiceToken(t.Context(), storetest.Elastic, "shop", "api", "web")
	storetest.ExpectPermitted(t, err, deleteErr)
	n.ExpectAccepted(storetest.Presented(foreign))
}

func TestAUseThatIsNotYetRecordedKeepsATokenOutOfTheUnused(t *testing.T) {
	n := storetest.WithAccounts(t, "shop/api")
	storetest.ExpectImport(t, n, storetest.Elastic, "2 0 0", storetest.KeyOf("shop/api", "used", storetest.OldKey), storetest.KeyOf("shop/api", "idle", storetest.OldKey+"2"))
	n.World.Now = n.World.Now.Add(3 * time.Hour)
	n.ExpectAccepted("Bearer " + storetest.OldKey)
	if unused, err := n.AllCredentials(t.Context(), storetest.Elastic, time.Hour); err != nil || len(unused) != 1 || unused[0].Name != "idle" {
		t.Errorf("%+v, %v", unused, err)
	}
}
