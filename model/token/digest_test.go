package token

import "testing"

func TestVerifyTextAgreesWithParseHashAndAllocatesNothing(t *testing.T) {
	secret := NewSecret()
	hash := HashFast(secret).Text()
	if n := testing.AllocsPerRun(10, func() { VerifyText(hash, secret) }); n != 0 {
		t.Errorf("%v allocations", n)
	}
	for i := range len(hash) + 1 {
		texts := []string{hash[:i]}
		for _, c := range []string{"A", "B", "=", "\n"} {
			texts = append(texts, hash[:i]+c+hash[i:], hash[:i]+c+hash[min(i+1, len(hash)):])
		}
		for _, text := range texts {
			parsed, _ := ParseHash(text)
			if got := VerifyText(text, secret); got != parsed.Verify(secret) || got != (text == hash) || VerifyText(text, NewSecret()) {
				t.Errorf("%q: %t", text, got)
			}
		}
	}
}
