package localfile_test

import (
	"slices"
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

func TestTheCtrlZOfWindowsCopyIsDropped(t *testing.T) {
	for way, save := range testkit.WaysToSave() {
		for _, data := range []string{save("пароль\n\x1a"), save("пароль\n") + "\x1a"} {
			if got, err := localfile.Secret([]byte(data)); got != "пароль" || err != nil {
				t.Errorf("%s: %q, %v", way, got, err)
			}
		}
	}
}

func TestAByteAfterUTF16IsNoPartOfAPassword(t *testing.T) {
	_, err := localfile.Secret([]byte("\xff\xfep\x00w\x00\n"))
	testkit.WantError(t, err, "line 1 is not valid UTF-16")
}

func TestEveryReaderNamesUTF16WithoutAMark(t *testing.T) {
	const cause = "UTF-16 without a byte order mark"
	for _, way := range []string{"UTF-16LE with BOM, CRLF", "UTF-16BE with BOM, LF"} {
		data := []byte(testkit.WaysToSave()[way]("admins:ann\n"))[2:]
		_, err := localfile.Secret(data)
		testkit.WantError(t, err, cause)
		_, err = localfile.Token(data)
		testkit.WantError(t, err, cause)
		_, err = localfile.PEM(data)
		testkit.WantError(t, err, cause)
		testkit.WantError(t, slices.Collect(localfile.NewLines(data).All())[0].Err, cause)
	}
}

func TestAnotherEncodingIsNamedWithItsLine(t *testing.T) {
	for data, want := range map[string]string{
		"a\r\nb\r\n# caf\xe9\r\n":       "line 3 is not UTF-8 text, but perhaps Windows-1252",
		"\xff\xfe\x00\x00a\x00\x00\x00": "line 1 has NUL bytes, so it may be UTF-16 without a byte order mark, UTF-32",
		"a:b\nc\x00:\x00d\x00\n\x00":    "line 2 has NUL bytes",
	} {
		if _, err := localfile.Decode([]byte(data)); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%q: %v", data, err)
		}
	}
}
