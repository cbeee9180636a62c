package main

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// goTest runs the real go command on a package with these tests, and returns what report makes of it.
func goTest(t *testing.T, tests string) (string, []skip) {
	t.Helper()
	dir := t.TempDir()
	for name, text := range map[string]string{"go.mod": "module sample\n", "a_test.go": "package a\nimport \"testing\"\n" + tests} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	cmd := exec.CommandContext(t.Context(), "go", "test", "-json", "-vet=off", ".")
	cmd.Dir = dir
	events, _ := cmd.Output() // Most samples fail on purpose.
	var printed strings.Builder
	skips, err := printResults(&printed, bytes.NewReader(events))
	if err != nil {
		t.Fatal(err)
	}
	return printed.String(), skips
}

func TestAPassingPackageTakesOneLine(t *testing.T) {
	printed, skips := goTest(t, `
		func TestPasses(t *testing.T) { t.Log("noise") }
		func TestSkips(t *testing.T) {
			t.Run("case", func(t *testing.T) { t.Cleanup(func() { t.Log("stopped") }); t.Skip("only root can") })
		}`)
	if !strings.HasPrefix(printed, "ok  \tsample") || strings.Count(printed, "\n") != 1 {
		t.Errorf("printed %q", printed)
	}
	var listed strings.Builder
	if n := printSkips(&listed, skips, allowed(t)); n != 0 || !strings.Contains(listed.String(), "  only root can\n    sample: TestSkips/case\n") {
		t.Errorf("%d unexpected skips in:\n%s", n, &listed)
	}
}

func TestAFailureIsShownCompletely(t *testing.T) {
	for tests, parts := range map[string][]string{
		`func TestPasses(t *testing.T) { t.Log("noise") }
		func TestPrints(t *testing.T) { println("WARNING: DATA RACE") }
		func TestFails(t *testing.T) { t.Log("before"); t.Run("case", func(t *testing.T) { t.Error("first\nsecond") }) }`: {
			"DATA RACE", "before", "first", "second", "--- FAIL: TestFails/case", "FAIL\tsample",
		},
		`func TestCrashes(t *testing.T) { t.Log("before"); go func() { panic("boom") }(); select {} }`: {"before", "panic: boom", "FAIL\tsample"},
		`func TestDoesNotCompile(t *testing.T) { missing() }`:                                          {"undefined: missing", "[build failed]"},
	} {
		printed, _ := goTest(t, tests)
		for _, part := range parts {
			if !strings.Contains(printed, part) || strings.Contains(printed, "noise") {
				t.Errorf("want %q and no noise in:\n%s", part, printed)
			}
		}
	}
}

func TestOnlyListedSkipsAreExpected(t *testing.T) {
	for _, c := range []struct {
		test, message string
		installed     []string
		unexpected    int
	}{
		{"TestA", "nginx is not installed", []string{"chromium"}, 0},
		{"TestA", "nginx is not installed", []string{"nginx"}, 1},
		{"TestA", "chromium is not installed: get it from the system's packages", []string{"chromium"}, 1},
		{"TestA", "haproxy is not installed", []string{"nginx", "chromium"}, 0},
		{"TestA", "flaky", nil, 1},
		{"TestA", "", nil, 1},
		{"FuzzA/seed#1", "", nil, 0},
	} {
		skips := []skip{{Package: "a", Test: c.test, Messages: []string{c.message}}}
		if got := printSkips(t.Output(), skips, allowed(t, c.installed...)); got != c.unexpected {
			t.Errorf("%+v: got %d", c, got)
		}
	}
}

func TestAMistakeInTheListIsReported(t *testing.T) {
	for _, list := range []string{"pattern\n[a] A", "[a] A\n(", "[b] B"} {
		if _, err := parseGroups(list, []string{"a"}); err == nil {
			t.Errorf("%q is accepted", list)
		}
	}
}

func allowed(t *testing.T, refused ...string) []group {
	t.Helper()
	list, err := os.ReadFile("../skips.txt")
	if err != nil {
		t.Fatal(err)
	}
	groups, err := parseGroups(string(list), refused)
	if err != nil {
		t.Fatal(err)
	}
	return groups
}
