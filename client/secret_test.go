package client

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestFileReadsATokenAsPeopleSaveIt(t *testing.T) {
	path := filepath.Join(t.TempDir(), "token")
	for content, want := range map[string]string{
		"# for the guard\n\n  a#b  # until May\n": "a#b",
		"\ufeff# caf\xe9\r\nab\u200b\r\n":         "ab",
		"ab\u00a0# pasted\r":                      "ab",
		"ab\r\n\x1a":                              "ab",
		"#\x00\n\x00a\x00b\x00":                   path + " has NUL bytes, so it may be UTF-16 without a byte order mark, UTF-32 or binary data: save it as UTF-8 text",
		"\xfe\xff\x00a\x00b":                      "ab",
		"# only a comment\n":                      "the token is empty",
		"ab\ncd\n":                                "has more than one line: the token must be one line of base64",
		"ab cd\n":                                 "the token must be one line of ASCII without spaces",
		"\"ab\"\n":                                "ab",
		"JETON_TOKEN=ab\n":                        "line 1 begins with \"JETON_TOKEN=\": remove that, so that the file holds only the token",
	} {
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		token, err := File(path)(t.Context())
		got := token.Reveal()
		if err != nil {
			got = strings.TrimPrefix(err.Error(), path+": ")
		}
		if got != want {
			t.Errorf("%q gives %q, want %q", content, got, want)
		}
	}
}
