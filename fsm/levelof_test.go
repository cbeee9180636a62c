package fsm

import "testing"

func TestARecordHasTheSameLevelInEveryCommand(t *testing.T) {
	renewable, confined, writers := ServiceToken{Renewal: new(Renewal)}, OAuthToken{Service: "shop/orders"}, Writers{{Principal: "ann"}}
	for _, c := range []struct {
		command Command
		record  Restorable
		level   int
	}{
		{&CreateServiceToken{Token: renewable}, Restorable{ServiceToken: &renewable}, renewalLevel},
		{&ImportServiceTokens{Tokens: []ServiceToken{{}, renewable}}, Restorable{ServiceToken: &renewable}, renewalLevel},
		{&CreateOAuthToken{Token: confined}, Restorable{OAuthToken: &confined}, renewalLevel},
		{&RefreshOAuthToken{New: confined}, Restorable{OAuthToken: &confined}, renewalLevel},
		{&PutUser{User: User{Writers: writers}}, Restorable{User: &User{Writers: writers}}, ClaimsLevel},
		{&PutIssuer{Issuer: Issuer{Writers: writers}, Limit: 1}, Restorable{Issuer: &Issuer{Writers: writers}}, ClaimsLevel},
		{&PutTrust{Trust: Trust{Writers: writers}}, Restorable{Trust: &Trust{Writers: writers}}, ClaimsLevel},
		{&PutRecord{Record: Record{Writers: writers}}, Restorable{Record: &Record{Writers: writers}}, ClaimsLevel},
	} {
		if own, restored := LevelOf(c.command), LevelOf(&StageRestore{Records: []Restorable{c.record}}); own != c.level || restored != c.level {
			t.Errorf("%s has level %d, and the restore of its record %d, want %d", NameOf(c.command), own, restored, c.level)
		}
	}
}
