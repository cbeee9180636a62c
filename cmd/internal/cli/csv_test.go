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

		"\u3000=1":                  "'\u3000=1",
		"a;\u00a0@b":                "a;'\u00a0@b",
		"\u200d=1":                  "?=1",
		"ann\u200d":                 "ann?",
		"é\u200c":                   "é?",
		"क\u200c\u200c":             "क\u200c?",
		"a\u202e\u2028\u009b\u3164": "a????",
	} {
		if got := asText(value); got != want {
			t.Errorf("%q is written as %q, want %q", value, got, want)
		}
	}
}

func TestNamesOfAllLanguagesAreWrittenUnchanged(t *testing.T) {
	for _, name := range []string{
		"山田\u3000太郎", "Jean\u00a0Luc\u202f!", "علی\u200cرضا", "ශ්\u200dරී", "👩🏽\u200d💻", "葛\U000e0100城", "\ue000田", "\U000323b0",
	} {
		if asText(name) != name || Visible(name) != name {
			t.Errorf("%+q is %+q in a CSV file and %+q in a table", name, asText(name), Visible(name))
		}
	}
}
