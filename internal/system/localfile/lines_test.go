package localfile_test

import (
	"slices"
	"testing"

	"jeton/internal/system/localfile"
	"jeton/internal/testing/testkit"
)

func TestAnEntryIsALineWithoutBlanksAndComments(t *testing.T) {
	isName := func(name string) bool { return name == "build #2" }
	for text, want := range map[string]string{
		" \t \r\n":              "",
		"# a:b\n":               "",
		"  # a:b\n":             "",
		"\uFEFF# a:b\n":         "",
		"#\xff in a \x00":       "",
		" é:b\t\r\n":            "é:b",
		"a:b # c, d":            "a:b",
		"a:b\t#c":               "a:b",
		"a:b\u00a0# c":          "a:b",
		"a:b, # c":              "a:b,",
		"a: # c":                "a:",
		"a:b # caf\xe9":         "a:b",
		"a#1:b#2":               "a#1:b#2",
		"team #1:b":             "team #1:b",
		"a:build #2":            "a:build #2",
		"a:b, build #2 , c # d": "a:b, build #2 , c",
		"a:build #2 # c, d":     "a:build #2",
		"a:build #3, d":         "a:build",
		"a:b # c, build #2":     "a:b",
	} {
		lines := slices.Collect(localfile.NewLines([]byte(text)).WithNames(isName).All())
		if len(lines) != 1 || lines[0].Entry != want || lines[0].Err != nil {
			t.Errorf("%q is %+v, want %q", text, lines, want)
		}
	}
}

func TestALineThatIsNotTextAffectsNoOther(t *testing.T) {
	for _, bad := range []string{"a\xff", "a\x00b", "a\x1bb", "a\u0085b"} {
		lines := slices.Collect(localfile.NewLines([]byte("a:b\n" + bad + "\nc:d\n")).All())
		if len(lines) != 3 || lines[1].Err == nil || lines[1].Entry != "" || lines[2].Entry != "c:d" || lines[2].Number != 3 {
			t.Errorf("%q: %+v", bad, lines)
		}
	}
}

func TestAnEditWritesUTF8AndKeepsLineEndsAndComments(t *testing.T) {
	changes := map[string]string{"a:1": "a:1", "b:2": "b:two"}
	for way, save := range testkit.WaysToSave() {
		lines := localfile.NewLines([]byte(save("# 𝄞\n a:1 \nb:2  # kept\nc:3\nd:4 # also kept")))
		got := lines.Rewrite(func(entry string) string { return changes[entry] }).Append("e:5").Bytes()
		if want := testkit.InUTF8(way, "# 𝄞\n a:1 \nb:two  # kept\n# also kept\ne:5\n"); string(got) != want {
			t.Errorf("%s: got %q, want %q", way, got, want)
		}
	}
}
