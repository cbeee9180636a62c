package account

import (
	"regexp"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"jeton/internal/testing/testkit"
)

func TestARegexMatchesAsInLucene(t *testing.T) {
	for pattern, want := range map[string]struct{ yes, no string }{
		"/~(([.]|ilm-history-).*)/":             {"logs a", ".a . ilm-history-1"},
		"/metrics-(beats|kibana).*/":            {"metrics-beats metrics-kibana-1", "metrics-es xmetrics-beats"},
		`/metrics-.*&~(metrics-endpoint\.x.*)/`: {"metrics- metrics-endpoint", "metrics-endpoint.x1 logs"},
		"/@&~(abc.+)/":                          {"abc b", "abcd"},
		"/logs-[0-9]{2,3}/":                     {"logs-12 logs-123", "logs-1 logs-1234 logs-ab"},
		"/a{2}b{1,}/":                           {"aab aabbb", "aa ab"},
		"/[^a-c]+/":                             {"d xyz", "a da"},
		`/a\.b|c\"d/`:                           {`a.b c"d`, "axb"},
		"/(a.*)&(.*b)/":                         {"ab axb", "a b ba"},
		`/\d\w/`:                                {"1a 1_", "a1 1-"},
		`/[\D]x?/`:                              {"a ax", "1 1x"},
		`/[]a]+[a-z0-9_\-]/`:                    {"]a aa aa-", "] a] -a"},
		"/é?x/":                                 {"x éx", "éé"},
		"/A/":                                   {"A", "a"},
		"/.+/":                                  {"a\nb", ""},
		"/a":                                    {"", "a /a"},
		"/":                                     {"", "/"},
		"/" + strings.Repeat("(", 50) + "a" + strings.Repeat(")", 50) + "/": {"a", "b"},
	} {
		for _, name := range strings.Split(want.yes, " ") {
			if name != "" && !work().matches(pattern, name) {
				t.Errorf("%s does not match %q", pattern, name)
			}
		}
		for _, name := range strings.Split(want.no, " ") {
			if name != "" && work().matches(pattern, name) {
				t.Errorf("%s matches %q", pattern, name)
			}
		}
	}
}

func TestARegexThatIsNotSupportedIsRefusedWithTheReason(t *testing.T) {
	for pattern, want := range map[string]string{
		"/<1-5>/":                  "[<] is not supported",
		"/a#/":                     "[#] is not supported",
		`/"a"/`:                    `["] is not supported`,
		"/^a$/":                    "[^] is not supported",
		"/(a&b)c/":                 "[&] is not supported",
		"/a~(b)/":                  "[~] is not supported",
		"/~a/":                     "[~] is not supported",
		"/~(a)b/":                  "[~] is not supported",
		"/~(a)|b/":                 "[~] is not supported",
		"/~(a~(b))/":               "[~] is not supported",
		"/a|b&c/":                  "[|] is not supported",
		"/a+?/":                    "[+?] is not supported",
		"/a{2}?/":                  "[}?] is not supported",
		"/(?i)a/":                  "[?] is not supported",
		"/*a/":                     "[*] is not supported",
		"/a||b/":                   "[||] is not supported",
		"/a(b/":                    "missing closing )",
		"/a)|(b/":                  "unexpected )",
		"/[z-a]/":                  "invalid character class range",
		"/[[:alpha:]]/":            "is not supported",
		"/[a/":                     "[[] is not supported",
		`/a\/`:                     "trailing backslash",
		`/\bx/`:                    `[\] is not supported`,
		"/a\x00b/":                 "not supported",
		"/\x00/":                   "not supported",
		"/\\\x01/":                 "not supported",
		"/[\x00]/":                 "not supported",
		"/a{3,2}/":                 "invalid repeat count",
		"/(.{40}){40}/":            "invalid repeat count",
		"/.*a.{600}b.{600}/":       "it is too large",
		"/((a{9}b){9}c){12}d/":     "it is too large",
		"/(.{500}|.{400})&.{200}/": "it is too large",
	} {
		if _, err := compileRegex(pattern); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", pattern, err, want)
		}
		if work().regex(pattern) != nil {
			t.Errorf("%s matches something", pattern)
		}
	}
}

// For the syntax that both share, the result must be that of Go's regexp.
func TestARegexAgreesWithGos(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := rapid.StringMatching(`(a|b|\.|\[ab\]|\[\^a\]|\(a\|b\)|\(ab\)){1,6}[*+?]?(a|\(b\|a\))?`).Draw(t, "regex")
		name := rapid.StringOfN(rapid.SampledFrom([]rune("abc")), 0, 8, -1).Draw(t, "name")
		want := regexp.MustCompile("^(" + text + ")$").MatchString(name)
		if got := work().matches("/"+text+"/", name); got != want {
			t.Fatalf("/%s/ matches %q: %v, want %v", text, name, got, want)
		}
	})
}

func TestADeepRegexIsRefusedWithoutAPanic(t *testing.T) {
	testkit.Long(t)
	for depth := 900; depth <= 1100; depth++ {
		_, err := compileRegex("/" + strings.Repeat("(", depth) + "a" + strings.Repeat(")", depth) + "/")
		if depth == 1100 && err == nil {
			t.Error("it was accepted")
		}
	}
}
