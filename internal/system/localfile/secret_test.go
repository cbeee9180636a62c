package localfile_test

import (
	"encoding/pem"
	"strings"
	"testing"

	"jeton/internal/system/localfile"
	"jeton/internal/testing/testkit"
)

func TestTextRemovesByteOrderMarksAndLineBreaks(t *testing.T) {
	for raw, want := range map[string]string{
		"":                       "",
		"\r\n":                   "",
		" a b ":                  " a b ",
		"a\n":                    "a",
		"\uFEFFa\r\n\r\n":        "a",
		"\na\r\nb\n":             "\na\r\nb",
		"a\uFEFF":                "a\uFEFF",
		"\uFEFF\uFEFFa":          "\uFEFFa",
		"\xff\x00 of no charset": "\xff\x00 of no charset",
	} {
		if got := localfile.Text(raw); got != want {
			t.Errorf("%q is %q, want %q", raw, got, want)
		}
	}
}

func TestASecretIsTheSameHoweverItIsSaved(t *testing.T) {
	for way, save := range testkit.WaysToSave() {
		for _, want := range []string{"correct horse", " with spaces ", "a # b", "#first", "pässwörd"} {
			if got, err := localfile.Secret([]byte(save(want + "\n"))); got != want || err != nil {
				t.Errorf("%s: %q is %q, %v", way, want, got, err)
			}
		}
	}
}

func TestADoubtfulSecretKeepsItsValueAndIsDescribed(t *testing.T) {
	for secret, want := range map[string]string{
		"secret ":          "ends with a space",
		"secret\u00a0":     "ends with a space",
		"secret\t":         "ends with a tab",
		" secret":          "begins with a space",
		"# mine\r\nsecret": "more than one line",
		"s\xe9cret":        "Windows-1252",
		"sec\u200bret":     "invisible",
	} {
		got, err := localfile.Secret([]byte(secret + "\r\n"))
		if doubt := localfile.Doubt(got); got != secret || err != nil || !strings.Contains(doubt, want) {
			t.Errorf("%q is %q, %v, and %s", secret, got, err, doubt)
		}
	}
	if doubt := localfile.Doubt("sécret # with words"); doubt != "" {
		t.Error(doubt)
	}
}

func TestATokenIsFoundAmongBlanksAndComments(t *testing.T) {
	for way, save := range testkit.WaysToSave() {
		for _, text := range []string{"dG9rZW4=", "dG9rZW4= \n", "\n\t dG9rZW4=\n\n", "# for the build\ndG9rZW4= # until May\n"} {
			if got, err := localfile.Token([]byte(save(text))); got != "dG9rZW4=" || err != nil {
				t.Errorf("%s: %q is %q, %v", way, text, got, err)
			}
		}
	}
	if got, err := localfile.Token([]byte("# caf\xe9\ndG9rZW4= # \x96\n")); got != "dG9rZW4=" || err != nil {
		t.Errorf("with Windows-1252 comments: %q, %v", got, err)
	}
	if _, err := localfile.Token([]byte("\ndG9r\xe9")); err == nil || !strings.Contains(err.Error(), "line 2 is not UTF-8") {
		t.Error(err)
	}
	if _, err := localfile.Token([]byte("dG9r\nZW4=\n")); err == nil || !strings.Contains(err.Error(), "more than one line") {
		t.Error(err)
	}
}

func TestNoPEMBlockIsLost(t *testing.T) {
	one := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: []byte("content")}))
	files := []string{
		"\uFEFF" + one + "\uFEFF" + one,
		strings.TrimSpace(one) + one,
		one + "    " + strings.ReplaceAll(one, "\n", " \n    "),
		"subject=Soci\xe9t\xe9\n" + one + one,
	}
	for _, save := range testkit.WaysToSave() {
		files = append(files, save(one+one))
	}
	for _, file := range files {
		data, err := localfile.PEM([]byte(file))
		_, rest := pem.Decode(data)
		if second, _ := pem.Decode(rest); err != nil || second == nil || string(second.Bytes) != "content" {
			t.Errorf("%q is %q, %v", file, data, err)
		}
	}
	if _, err := localfile.PEM([]byte("\x30\x82\x01\x0a")); err == nil || !strings.Contains(err.Error(), "DER") {
		t.Error(err)
	}
}
