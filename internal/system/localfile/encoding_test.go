package localfile_test

import (
	"strings"
	"testing"

	"jeton/internal/system/localfile"
	"jeton/internal/testing/testkit"
)

func TestATextIsTheSameHoweverItIsSaved(t *testing.T) {
	for way, save := range testkit.WaysToSave() {
		for _, want := range []string{"a: é\n\nb: 𝄞\n", "\n# first a blank line", "no line end"} {
			if got, err := localfile.Decode([]byte(save(want))); got != want || err != nil {
				t.Errorf("%s: %q is %q, %v", way, want, got, err)
			}
		}
	}
}

func TestUTF16WithoutAMarkNeedNotBeginWithLatinLetters(t *testing.T) {
	for _, way := range []string{"UTF-16LE, CRLF", "UTF-16BE, LF"} {
		if got, err := localfile.Decode([]byte(testkit.WaysToSave()[way]("пароль\n"))); got != "пароль\n" || err != nil {
			t.Errorf("%s: %q, %v", way, got, err)
		}
	}
}

func TestAnotherEncodingIsNamedWithItsLine(t *testing.T) {
	for data, want := range map[string]string{
		"a\r\nb\r\n# caf\xe9\r\n":       "line 3 is not UTF-8 text, but perhaps Windows-1252",
		"\xff\xfe\x00\x00a\x00\x00\x00": "line 1 is UTF-32",
		"\x00\x00\x00a":                 "line 1 is UTF-32",
		"\xff\xfea\x00\n\x00b:c":        "line 2 is not valid UTF-16",
		"\xff\xfea\x00\x00\xd8a\x00":    "line 1 is not valid UTF-16",
		"a:b\nc\x00:\x00d\x00\n\x00":    "line 2 has NUL bytes",
	} {
		if _, err := localfile.Decode([]byte(data)); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%q: %v", data, err)
		}
	}
}
