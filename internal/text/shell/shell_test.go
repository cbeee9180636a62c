package shell

import (
	"os/exec"
	"strings"
	"testing"
)

func TestAShellReadsEveryWordAsItWasGiven(t *testing.T) {
	words := []string{
		"", "plain", "read only", "it's", `"`, `\`, "$HOME", "`id`", "$(id)", "*", "?", "#", "~", "a;b", "!!", "{a,b}", "=ls",
		`a\\b`, `a\'b`, "-h", "100%", "größe", "\x1b[31m", "-\u202e%s'\\", "\u009b1", "a\nb", "a\n\n", "\n", "\xff",
	}
	for _, name := range []string{"sh", "bash", "zsh", "fish"} {
		if _, err := exec.LookPath(name); err != nil {
			continue
		}
		line := `printf '%s\0'`
		for _, word := range words {
			line += " " + Quote(word)
		}
		if strings.ContainsAny(line, "\x1b\u202e\u009b") {
			t.Errorf("%q has characters that a terminal would act on", line)
		}
		got, err := exec.Command(name, "-c", line).Output()
		if want := strings.Join(words, "\x00") + "\x00"; err != nil || string(got) != want {
			t.Errorf("%s read %q (%v), want %q", name, got, err, want)
		}
	}
}

func TestOperandsAreNeverTakenForFlags(t *testing.T) {
	for got, want := range map[string]string{
		Command("jeton role create", "read only"):                  "jeton role create 'read only'",
		Command("jeton token revoke", "acme/ci", "-h"):             "jeton token revoke -- acme/ci -h",
		CommandWithFlags("jeton account delete", "--force", "a/b"): "jeton account delete a/b --force",
		CommandWithFlags("jeton account delete", "--force", "-/b"): "jeton account delete --force -- -/b",
	} {
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestPowerShellQuotesDoubleEveryKindOfSingleQuote(t *testing.T) {
	for word, want := range map[string]string{"": "''", `C:\$a "b"`: `'C:\$a "b"'`, "it's": "'it''s'", "Ann’s ‘PC": "'Ann’’s ‘‘PC'"} {
		if got := QuotePowerShell(word); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
