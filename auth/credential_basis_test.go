package auth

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
	for _, c := range []struct{ sent, kept Basis }{
		{Basis{Access: "id", Digest: "d", Account: padding, Token: padding, Trust: trust(padding), Audience: padding}, Basis{Access: "id", Digest: "d"}},
		{Basis{Account: "shop/web", Trust: trust(padding), Token: padding, Digest: padding}, Basis{Account: "shop/web", Trust: trust("")}},
		{Basis{Account: "shop/web", Token: "t", Digest: "d", Audience: padding}, Basis{Account: "shop/web", Token: "t", Digest: "d"}},
	} {
		if got := ParseAdmission(Admission{Basis: c.sent}.Encode()).Basis; !reflect.DeepEqual(got, c.kept) {
			t.Errorf("of %+v, the node keeps %+v", c.sent, got)
		}
	}
}
