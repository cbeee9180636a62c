package token

import (
	"encoding/base64"
	"net/url"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"
)

func encoded(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }

func wrapped(text, lineBreak string) string {
	var lines []string
	for line := range slices.Chunk([]byte(text), 38) {
		lines = append(lines, string(line))
	}
	return strings.Join(lines, lineBreak)
}

func (l Leak) has(secret string) bool {
	return slices.ContainsFunc(l.Readings, func(s Secret) bool { return s.Reveal() == secret })
}

func TestATokenIsFoundByItsPrefixWhateverTouchesIt(t *testing.T) {
	pair := NewPair(time.Date(2026, 5, 4, 12, 0, 0, 0, time.UTC))
	secrets := []string{
		pair.Access.Reveal(), pair.Refresh.Reveal(), "jeton1.eyJjYSI6IjAxMjM0NTY3ODkiLCJzZWNyZXQiOiJodXNoIn0",
		Enrollment{Bearer: Bearer{"shop", "web", "a", NewSecret()}, URLs: []string{"https://jeton.example"}}.Encode(),
	}
	for _, name := range []string{"a", "ab", "abc"} { // base64 ends in three ways
		secrets = append(secrets, Bearer{"shop", "web", name, NewSecret()}.Encode())
	}
	for _, secret := range secrets {
		for _, text := range []string{
			"is" + secret + "and", "_" + secret + "_", "https://ci.example/hooks/" + secret + "/run", "令牌是" + secret + "。",
			"\x1b[1m" + secret[:9] + "\x1b[m" + secret[9:], "Bearer%20" + url.QueryEscape(secret),
			strings.NewReplacer("/", `\/`, "+", `\u002b`).Replace(secret), strings.ReplaceAll(secret, "+", "&#43;"),
			"q=" + strings.ReplaceAll(secret, "+", " "), "> " + wrapped(secret, "\r\n> ") + "\n> Regards",
			"token: |\n  " + wrapped(encoded("TOKEN="+secret), "\n  ") + "\nnext: 1",
			"/a/" + base64.RawURLEncoding.EncodeToString([]byte(secret)), encoded(encoded("u:" + secret)),
		} {
			if leak := Search(SecretFrom(text)); !leak.has(secret) || !leak.Recognized {
				t.Errorf("%s is not found in %q", secret, text)
			}
		}
	}
}

// Decoding a form turns plus signs into spaces, and whoever reads the text trims the final ones.
func TestATokenIsFoundWithoutItsFinalPlusSign(t *testing.T) {
	const secret = "AQIBnfLcCgCx0GdeVvH+Aiuz5Oo5dBqkDaEqUGGVrvgyadHA/5O6keV+"
	for _, end := range []string{"", " ", " \n", " \nnext"} {
		if text := "q=" + strings.TrimSpace(strings.ReplaceAll(secret, "+", " ")) + end; !Search(SecretFrom(text)).has(secret) {
			t.Errorf("it is not found in %q", text)
		}
	}
}

func TestASecretOfUnknownLengthIsFoundBetweenPunctuation(t *testing.T) {
	for _, secret := range []string{
		"eyJhbGciOiJSUzI1NiJ9.eyJpc3MiOiJodHRwczovL2EuZXhhbXBsZSJ9.c2lnbmF0dXJl",
		Bearer{"elastic", "kibana", "short", SecretFrom("0123456789")}.Encode(),
		Bearer{"elastic", "kibana", "long", SecretFrom(strings.Repeat("0123456789", 4))}.Encode(),
		"c2tfb2xk+zRmOWExYzBi/2QyZTgzYQ==", "id-4f9a1c0b:7d2e83a65b10", "-4f9a1c0b7d2e83a65b10-",
	} {
		for _, form := range []string{"%", "it is %.", "„%“", "(%),", "_%_", "KEY=%;", "<td>%</td>", `{"key":"%"}`} {
			text := strings.Replace(form, "%", secret, 1)
			if !Search(SecretFrom(text)).has(secret) || !Search(SecretFrom("Basic "+encoded("ci: "+text))).has(secret) {
				t.Errorf("%s is not found in %q, or in its base64", secret, text)
			}
		}
	}
}

func TestATextWithoutATokenIsToldFromOneWithADamagedToken(t *testing.T) {
	service := Bearer{"shop", "web", "a", NewSecret()}.Encode()
	for text, want := range map[string]bool{
		"it is " + service[:35] + "…": true, "sk_old_4f9a1c0b7d2e83a65b10": true,
		"hello": false, "see https://jeton1.example/a/rather/long/path": false, "Authorization: Basic " + encoded("kim:summer2030"): false,
	} {
		if got := Search(SecretFrom(text)).Recognized; got != want {
			t.Errorf("%q: %t", text, got)
		}
	}
}

// Allocated bytes stand in for time, which a busy machine would distort.
func TestTheCostOfASearchIsLinear(t *testing.T) {
	cost := func(piece string, size int) uint64 {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		Search(SecretFrom(strings.Repeat(piece, size/len(piece))))
		runtime.ReadMemStats(&after)
		return after.TotalAlloc - before.TotalAlloc
	}
	for _, piece := range []string{"AAEAA", "AAEAAXNob3Avd2Vi", "AQEB", "jeton1.eyJ", "eyJ", "a=", "%41", " ", "x\n", encoded(encoded("abcdefghi"))} {
		if small, large := cost(piece, MaxLeak/8), cost(piece, MaxLeak); large > 16*small+1<<20 {
			t.Errorf("%q: %d bytes, but %d for an eighth of the text", piece, large, small)
		}
	}
}

func BenchmarkSearch(b *testing.B) {
	for name, piece := range map[string]string{"prose": "the token is not here\n", "base64": encoded(encoded("abcdefghi")) + "\n", "prefixes": "AAEAAXNob3Avd2Vi"} {
		text := SecretFrom(strings.Repeat(piece, MaxLeak/len(piece)))
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				Search(text)
			}
		})
	}
}
