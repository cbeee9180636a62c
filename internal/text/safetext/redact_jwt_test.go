package safetext

import "testing"

func TestAJWTIsRedactedEvenIfItWasCutShort(t *testing.T) {
	const jwt = "eyJhbGciOiJFUzI1NiJ9.eyJzdWIiOiJhIn0.c2ln-bmF0_dXJl"
	const indented = "ewogImFsZyI6ICJFUzI1NiIKfQ.ewogInN1YiI6ICJhIgp9.c2ln"
	for _, secret := range []string{jwt, jwt[:30], indented} {
		if got := RedactTokens("unknown account [" + secret + "]"); got != "unknown account ["+Redacted+"]" {
			t.Error(got)
		}
	}
}
