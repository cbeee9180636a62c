package cli

import "testing"

func TestTextStaysTextInASpreadsheet(t *testing.T) {
	for value, want := range map[string]string{
		"shop/web-2":      "shop/web-2",
		"ann@example.com": "ann@example.com",
		"=1+1":            "'=1+1",
		" +1":             "' +1",
		"-2":              "'-2",
		"@SUM(A1)":        "'@SUM(A1)",
		"a;=1+1":          "a;'=1+1",
		"a\n=1+1":         "a\n'=1+1",
		"\t=1\x1b[2J":     "?=1?[2J",
	} {
		if got := asText(value); got != want {
			t.Errorf("%q is written as %q, want %q", value, got, want)
		}
	}
}
