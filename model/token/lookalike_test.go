package token

import (
	"net/url"
	"strings"
	"testing"
	"time"
)

func TestANameThatOnlyResemblesATokenIsKept(t *testing.T) {
	for _, name := range []string{
		"apps/AAEAA" + strings.Repeat("x", 30), "AAEAA" + strings.Repeat("A", 30) + "/ci", "AQEA" + strings.Repeat("b", 60),
		"AAEAAWVsYXN0aWMvZmxlZXQtc2VydmVy", "AQIC-sensors-of-the-northern-stations-in-production", "bearer of news", "Basic user",
	} {
		if got := RedactName(name); got != name {
			t.Errorf("%q became %q", name, got)
		}
	}
}

func TestASecretInANameIsReplacedByAHash(t *testing.T) {
	for range 200 {
		pair := NewPair(time.Now())
		for _, secret := range []string{Bearer{"a", "b", "c", NewSecret()}.Encode(), pair.Access.Reveal(), pair.Refresh.Reveal()} {
			for _, name := range []string{
				secret, "apps/" + secret, "AAEAA" + secret, secret + "-old", secret[:len(secret)-3], url.QueryEscape(secret),
				strings.NewReplacer("+", "-", "/", "_").Replace(secret), strings.ReplaceAll(secret, "+", " "),
			} {
				if got := RedactName(name); !strings.HasPrefix(got, Redact(name)+"#") || HasSecret(got) {
					t.Fatalf("%q became %q", name, got)
				}
			}
		}
	}
	if got := RedactName("Basic a2ltOmh1c2g="); got != "Basic [redacted]" {
		t.Errorf("a password became %q", got)
	}
}
