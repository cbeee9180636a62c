package fsm

import (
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
