package localfile_test

import (
	"testing"

	"jeton/internal/localfile"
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
