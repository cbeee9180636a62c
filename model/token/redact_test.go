package token

import (
	"crypto/rand"
	"strings"
	"testing"
	"time"
)

func TestCredentialsAreRedactedAnywhereInAText(t *testing.T) {
	service := Bearer{Namespace: "elastic", Service: "fleet-server", Name: "t", Secret: NewSecret()}.Encode()
	pair := NewPair(time.Date(2026, 5, 4, 12, 0, 0, 0, time.UTC))
	join := "jeton1.eyJjYSI6IjAxMjM0NTY3ODkiLCJzZWNyZXQiOiJodXNoIn0"
	for _, secret := range []string{service, pair.Access.Reveal(), pair.Refresh.Reveal(), join} {
		for _, text := range []string{"%", "job 7 %", "token=%", "Bearer %", "a,%,b", `{"token":"%"}`, "%==", "x/%"} {
			want := strings.ReplaceAll(strings.Replace(text, "%", "[redacted]", 1), "==", "")
			if got := Redact(strings.Replace(text, "%", secret, 1)); got != want {
				t.Errorf("%q with a secret: %d characters are left, want %q", text, len(got), want)
			}
		}
		if got := Redact(secret[:len(secret)-5]); got != "[redacted]" {
			t.Errorf("a secret that was cut short: %d characters are left", len(got))
		}
	}
	for text, want := range map[string]string{
		"Authorization: Basic dTpw":      "Authorization: Basic [redacted]",
		"apikey VnVhQ2ZHOnVpMmxw, job 7": "apikey [redacted] job 7",
	} {
		if got := Redact(text); got != want {
			t.Errorf("%q became %q", text, got)
		}
	}
}

func TestNamesAndIDsAreNotRedacted(t *testing.T) {
	for _, text := range []string{"", "elastic", "elastic/fleet-server", "job 7", "7f0e8a6c-6c2e-4d9b-8f65-1f3a2b4c5d6e", "AQEAAEAA", "/_security/user/AQE"} {
		if got := Redact(text); got != text {
			t.Errorf("%q became %q", text, got)
		}
	}
	for range 100_000 {
		if id := rand.Text(); Redact(id) != id {
			t.Fatalf("the id %q was redacted", id)
		}
	}
}

func BenchmarkRedact(b *testing.B) {
	for b.Loop() {
		Redact("cluster:admin/xpack/security/user/authenticate")
	}
}
