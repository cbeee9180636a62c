package ops

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"jeton/auth"
	"jeton/fsm"
	"jeton/model/account"
	"jeton/ops/backup"
)

func TestTheSettingsOfTokensAreInForceOnEveryNodeUntilTheyAreReset(t *testing.T) {
	n := oneNode(t)
	other := n.world.node()
	n.putSettings("oauth.issuer=https://jeton.example", "oauth.audiences= https://api.example, shop,,shop", "service_token.max_lifetime=2160h", "autopilot.min_quorum=5")
	n.Log.ExpectTrips(1, 0)
	other.expectSettings("autopilot.min_quorum=5", "oauth.audiences=https://api.example,shop", "oauth.issuer=https://jeton.example", "service_token.max_lifetime=90d")
	n.putSettings("oauth.audiences=", "service_token.max_lifetime", "autopilot.min_quorum")
	other.expectSettings("oauth.issuer=https://jeton.example")
}

func TestOnlyAnAdministratorOfSecurityChangesTheSettingsOfTokens(t *testing.T) {
	n := oneNode(t)
	_, err := n.store.Users.PutRole(t.Context(), n.operator, "manager", account.Descriptor{Cluster: []string{"manage"}})
	n.must(err)
	manager := n.user("max", "manager")
	expect := func(allowed bool, changes ...string) {
		t.Helper()
		_, err := n.PutClusterSettings(t.Context(), manager, texts(changes...))
		if _, denied := errors.AsType[*auth.PermissionError](err); allowed && err != nil || !allowed && !denied {
			t.Errorf("%q: %v, but allowed is %t", changes, err, allowed)
		}
	}
	expect(false, "oauth.issuer=https://other.example")
	expect(true, "auth.lease=3s", "oauth.issuer", "service_token.max_lifetime") // as when "*" is reset
	n.putSettings("service_token.max_lifetime=90d")
	expect(false, "service_token.max_lifetime")
	n.expectSettings("auth.lease=3s", "service_token.max_lifetime=90d")
}

func TestAnInvalidSettingOfTokensIsRefused(t *testing.T) {
	n := oneNode(t)
	for change, want := range map[string]string{
		"oauth.issuer=":                                 "an https URL",
		"oauth.issuer=jeton.example":                    "an https URL",
		"oauth.issuer=http://jeton.example":             "an https URL",
		"oauth.issuer=https://jeton.example/":           "without a final slash",
		"oauth.issuer=https://jeton.example?":           "a query",
		"oauth.issuer=https://me@jeton.example":         "without a user",
		"oauth.issuer=https://jeton.example\n":          "the characters of a URI",
		"oauth.audiences=shop,a b":                      "the characters of a URI",
		"oauth.audiences=https://api.example#part":      "without a fragment",
		"oauth.audiences=" + strings.Repeat("a", 1025):  "at most 1024",
		"oauth.audiences=" + strings.Repeat("a,", 1001): "at most 1000 elements",
		"service_token.max_lifetime=59s":                ">= [1m]",
	} {
		if _, err := n.PutClusterSettings(t.Context(), n.operator, texts(change)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.60q: %v, want %q", change, err, want)
		}
	}
	n.Log.ExpectTrips(0, 0)
}

// The first backup with every kind of record that level 3 added. Never change it.
const level3Backup = "testdata/level3.backup"

func openLevel3Backup(t *testing.T) *bytes.Reader {
	text, err := os.ReadFile(level3Backup)
	if err != nil {
		t.Fatal(err)
	}
	return bytes.NewReader(text)
}

func TestABackupOfLevel3IsRestoredIntoANewCluster(t *testing.T) {
	n := oneNode(t)
	report := n.mustRestore(RestoreRequest{Body: openLevel3Backup(t)})
	if c := report.Counts; c.Issuers != 1 || c.Trusts != 1 || c.UsedJWTs != 1 || c.ServiceTokens != 2 {
		t.Errorf("counts %+v", c)
	}
	n.expectSettings("oauth.audiences=https://api.example,shop", "oauth.issuer=https://jeton.example", "service_token.max_lifetime=90d")
	state := n.state.Current()
	if imported, there := state.ImportedToken(fsm.KeySum{1}); !there || imported.Name != "imported" {
		t.Errorf("the imported key leads to %+v", imported)
	}
	if narrow, _ := state.ServiceToken("apps/ci", "narrow"); narrow.Roles == nil {
		t.Error("a token without roles has all of its account's")
	}
	if bound, _ := state.OAuthToken("1"); !slices.Equal(bound.Audiences, []string{"shop"}) || !slices.Equal(bound.Roles, []string{"viewer"}) {
		t.Errorf("the access token is %+v", bound)
	}
	if again, err := backup.Check(strings.NewReader(n.backup(""))); err != nil || again.Meta().ImportedKeys != 1 || again.TokenSettings().Issuer == "" {
		t.Errorf("the next backup lacks something: %v", err)
	}
}

func TestTheFootprintOfARecordCountsItsListsAndMaps(t *testing.T) {
	for want, r := range []fsm.Restorable{
		{Role: &fsm.Role{Descriptor: json.RawMessage(`{"cluster":[]}`)}},
		{User: &fsm.User{Roles: []string{"a"}}},
		{OAuthToken: &fsm.OAuthToken{Roles: []string{"a"}, Audiences: []string{"b"}}},
		{Trust: &fsm.Trust{Roles: []string{"a"}, Claims: map[string]string{"ref": "main"}}},
	} {
		if got := footprintOf(r, 0).names; got != int64(want) {
			t.Errorf("%d names, want %d", got, want)
		}
	}
}
