package fsm

import (
	"fmt"
	"slices"
	"testing"
)

func TestRaisingTheLevelRecordsWhatStoredKeysMayBeCopiesOf(t *testing.T) {
	s := *New().Current()
	s.level = originalsLevel - 1
	s.addServiceToken(&ServiceToken{Account: "shop/api", Name: "web", Hash: "native"})
	s.addServiceToken(&ServiceToken{Account: "ads/api", Name: "web", Hash: "of an account without keys"})
	s.addServiceToken(&ServiceToken{Account: "shop/api", Name: "copy", Hash: ImportedHash(KeySum{1}, "id")})
	(&PutIssuer{Issuer: Issuer{Name: "ci", URL: "https://ci.example"}}).apply(&s)
	want(t, "receipts that an older member would lack", s.Counts().UsedJWTs, 0)

	(&RaiseLevel{Level: originalsLevel}).apply(&s)
	(&DeleteServiceToken{Account: "shop/api", Name: "web"}).apply(&s)
	(&DeleteIssuer{Name: "ci"}).apply(&s)
	want(t, "receipts", s.Counts().UsedJWTs, 2)
	if hashes := slices.Collect(s.SecretsAtImports("shop/api", "web")); !slices.Equal(hashes, []Sensitive{"native"}) || !s.HadIssuer("https://ci.example") {
		t.Errorf("%d hashes; the issuer is remembered: %t", len(hashes), s.HadIssuer("https://ci.example"))
	}
}

func TestARestoreRecordsWhatTheKeysOfAnOlderBackupMayBeCopiesOf(t *testing.T) {
	backup, s := atLevel3WithAKey(t).Current(), newStory(t)
	s.mustDo(bootstrap())
	s.mustDo(s.everybody())
	want(t, "restore", s.restoreBackup(backup, true), OK)
	wantOriginals(t, s.Current())
}

func TestARecoveryThatRaisesTheLevelRecordsWhatKeysMayBeCopiesOf(t *testing.T) {
	s := atLevel3WithAKey(t)
	s.mustDo(&RecoverCluster{UUID: "recovered", Member: Member{ID: "r", Name: "node"}, Level: originalsLevel})
	wantOriginals(t, s.Current())
}

func atLevel3WithAKey(t *testing.T) *story {
	s := newStory(t)
	s.mustDo(bootstrap(), &RaiseLevel{Level: 3, Members: []string{"id0"}}, putWorker(), putCI("i"), importOf(importedAs("copy", 1)),
		&CreateServiceToken{Token: ServiceToken{Account: worker, Name: "web", ID: "w", Hash: "native"}, UserManaged: true})
	want(t, "the issuer is remembered at level 3", s.Current().HadIssuer("https://ci.example"), false)
	return s
}

func wantOriginals(t *testing.T, s *State) {
	t.Helper()
	want(t, "the token is remembered", slices.Contains(slices.Collect(s.SecretsAtImports(worker, "web")), "native"), true)
	want(t, "the issuer is remembered", s.HadIssuer("https://ci.example"), true)
}

func TestOriginalsReadsOnlyTheLeavesWithNativeSecrets(t *testing.T) {
	var s State
	for _, account := range []string{"shop/a", "shop/api", "shop/api2"} {
		for i := range 2000 {
			token := ServiceToken{Account: account, Name: fmt.Sprintf("%04d", i), Hash: ImportedHash(KeySum{}, "id")}
			switch i {
			case 0, 1999:
				token.Hash = "native"
			case 700:
				token.Previous = &PreviousSecret{Hash: "native"}
			}
			s.putServiceToken(&token)
		}
	}
	var names []string
	for original := range s.Originals("shop/api") {
		names = append(names, original.Account+"/"+original.Name)
	}
	want(t, "originals", fmt.Sprint(names), "[shop/api/0000 shop/api/0700 shop/api/1999]")
	read := 0
	eachWithAmount(s.tokens, "shop/api/", func(PackedToken) bool { read++; return true })
	want(t, "it reads at most three leaves", read <= 3*maxWidth, true)
}
