package security

import (
	"reflect"
	"testing"
)

// A node keeps a basis for each loan, and a guard can edit it before a recheck.
func TestABasisKeepsNothingThatNoRecordConfirms(t *testing.T) {
	const padding = "whatever the guard adds"
	trust := func(subject string) *trustCredential {
		return &trustCredential{account: "shop/web", Name: "pods", ID: "id", Subject: subject, JWT: subject}
	}
	for _, c := range []struct{ sent, kept basis }{
		{basis{Access: "id", Digest: "d", Account: padding, Token: padding, Trust: trust(padding), Audience: padding}, basis{Access: "id", Digest: "d"}},
		{basis{Account: "shop/web", Trust: trust(padding), Token: padding, Digest: padding}, basis{Account: "shop/web", Trust: trust("")}},
		{basis{Account: "shop/web", Token: "t", Digest: "d", Audience: padding}, basis{Account: "shop/web", Token: "t", Digest: "d"}},
	} {
		if got := parseAdmission(admission{basis: c.sent}.encode()).basis; !reflect.DeepEqual(got, c.kept) {
			t.Errorf("of %+v, the node keeps %+v", c.sent, got)
		}
	}
}
