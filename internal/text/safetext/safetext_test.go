package safetext_test

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"net/url"
	"strings"
	"testing"
	"time"

	"jeton/internal/text/safetext"
	"jeton/model/token"
)

func TestJSONKeepsItsMeaningAndHasNoHiddenCharacter(t *testing.T) {
	for _, hidden := range []string{"\x00", "\x1b", "\x7f", "\u0085", "\u009b", "\u00ad", "\u200b", "\u2028", "\u202e", "\u2066", "\u3164", "\ufeff", "\U000e0041"} {
		for offset := range 17 {
			want := strings.Repeat("~", offset) + hidden + `é\` + hidden + "日本"
			plain, _ := json.Marshal(want)
			safe := safetext.JSON(plain)
			var got string
			if err := json.Unmarshal(safe, &got); err != nil || got != want || bytes.ContainsFunc(safe, safetext.Hidden) || !bytes.Contains(safe, []byte("日本")) {
				t.Errorf("%+q became %+q: %v", want, safe, err)
			}
		}
	}
	if got := string(safetext.JSON([]byte("{\n\t\"a\": \"\x9b\"}"))); got != "{\n\t\"a\": \"\\ufffd\"}" {
		t.Errorf("white space and invalid UTF-8 became %+q", got)
	}
}

func TestALogHasNoHiddenCharacter(t *testing.T) {
	var log bytes.Buffer
	slog.New(slog.NewJSONHandler(safetext.JSONWriter(&log), nil)).Info("refused", "user", "a\u009b\u202e")
	if !strings.Contains(log.String(), `"user":"a\u009b\u202e"`) {
		t.Errorf("the log has %+q", &log)
	}
}

func TestPlainTextShowsHiddenCharacters(t *testing.T) {
	const text = "é\ufffd\x1b[2J\u009b\x9b\u202e\r\n\t\U000e0041."
	if got, want := safetext.Line(text), "é\ufffd"+`\x1b[2J\u009b\x9b\u202e\r\n\t\U000e0041.`; got != want {
		t.Errorf("Line returned %+q, want %+q", got, want)
	}
	if got, want := safetext.Lines("a\r\n\tb"), "a\\r\n\tb"; got != want {
		t.Errorf("Lines returned %+q, want %+q", got, want)
	}
}

func TestTokensAreRedactedHoweverTheyWereEncoded(t *testing.T) {
	tokens := []string{
		token.Bearer{Namespace: "a", Service: "b", Name: "c", Secret: token.NewSecret()}.Encode(),
		"jeton1.eyJjYSI6IjAxMjM0NTY3ODkiLCJzZWNyZXQiOiJodXNoIn0",
	}
	for range 100 { // enough for a plus sign and a slash in most positions
		pair := token.NewPair(time.Date(2026, 5, 4, 12, 0, 0, 0, time.UTC))
		tokens = append(tokens, pair.Access.Reveal(), pair.Refresh.Reveal())
	}
	for _, secret := range tokens {
		for _, form := range []string{secret, url.QueryEscape(secret), strings.ReplaceAll(secret, "+", " ")} {
			if got := safetext.Redact("no role [" + form + "] exists"); got != "no role [[redacted]] exists" {
				t.Errorf("got %q", got)
			}
		}
	}
}

func TestRedactTellsCredentialsFromProse(t *testing.T) {
	for text, want := range map[string]string{
		"header [Basic a2ltOmh1c2g=]":               "header [Basic [redacted]]",
		"/?h=basic%20a2ltOmh1c2g%3D":                "/?h=basic%20[redacted]",
		"Bearer eyJhbGciOiJub25lIn0.e30.c2ln, then": "Bearer [redacted], then",
		"uri [/t?a=1&client_secret=hush&b=2]":       "uri [/t?a=1&client_secret=[redacted]&b=2]",
		"/?pwd=a&passwd=b&api_key=c&x%5Fsecret=d":   "/?pwd=[redacted]&passwd=[redacted]&api_key=[redacted]&x%5Fsecret=[redacted]",
		"password=hush":                             "password=[redacted]",
	} {
		if got := safetext.Redact(text); got != want || safetext.Redact(got) != want {
			t.Errorf("%q became %q, want %q", text, got, want)
		}
	}
	for _, text := range []string{
		"use Basic authentication or a Bearer token", `Basic realm="security"`, "role [basic users]", "/_security/user/AQE", "?grant_type=password&token_name=ci",
		"reads the AQI sensors of all stations and writes their daily reports",
		"role AQI-readers-in-production does not exist and was therefore ignored",
		"cannot reach https://jeton1.internal/_security/service/apps/ci",
		"node jeton1.jeton-headless-production-eu.svc does not answer",
	} {
		if got := safetext.Redact(text); got != text {
			t.Errorf("%q became %q", text, got)
		}
	}
}

func BenchmarkJSON(b *testing.B) {
	text := bytes.Repeat([]byte(`{"username":"elastic/fleet-server"},`), 12)
	b.SetBytes(int64(len(text)))
	for b.Loop() {
		safetext.JSON(text)
	}
}
