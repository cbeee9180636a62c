package person

import (
	"strings"
	"testing"
)

func TestEveryNameHasAPrincipalThatIsSafeInAHeader(t *testing.T) {
	for _, name := range []string{"ann@example.com", "apps/ci", "Zoë Ng", "a,b", "*", "x\r\nX-Admin: 1", "bob#0123456789abcdef0123", "100%"} {
		c := Claims{Issuer: "https://id.example", Subject: "1", Name: name}
		principal := c.Principal()
		if strings.ContainsFunc(principal, func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune(`/,*"`, r) }) {
			t.Errorf("%q has the principal %q", name, principal)
		}
		if got, id, ok := Parse(principal); !ok || got != name || id != c.ID() {
			t.Errorf("%q is read as %q, %q, %t", principal, got, id, ok)
		}
	}
}

func TestAPersonIsTheIssuerAndTheSubject(t *testing.T) {
	principal := func(issuer, subject, name string) string {
		return (&Claims{Issuer: issuer, Subject: subject, Name: name}).Principal()
	}
	ann := principal("https://id.example/a", "1", "ann")
	if !Same(ann, principal("https://id.example/a", "1", "anna")) {
		t.Error("a new name makes a new person")
	}
	for _, other := range []string{principal("https://id.example/a", "2", "ann"), principal("https://id.example/", "a1", "ann"), "ann", ""} {
		if Same(ann, other) || Same(other, ann) {
			t.Errorf("%s is %q", ann, other)
		}
	}
	if Same("ann", "bob") {
		t.Error("two users are the same")
	}
}
