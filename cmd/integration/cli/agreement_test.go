package cli_test

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"jeton/cmd/internal/cli"
	"jeton/cmd/internal/cli/program"
	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
)

// allCommands returns cmd and every command below it that the help shows.
func allCommands(cmd *cobra.Command) []*cobra.Command {
	all := []*cobra.Command{cmd}
	for _, below := range cmd.Commands() {
		if below.IsAvailableCommand() {
			all = append(all, allCommands(below)...)
		}
	}
	return all
}

// placeholders has every word that may stand for a value in the help, so that one idea has one word.
var placeholders = strings.Fields(`ACCOUNT ADDRESS ALERT APPLICATION AUDIENCE CIDR CODE COMMAND DATE DIRECTORY DURATION FILE GROUP HEADER HOST ID
	KEY LEVEL METHOD MODE NAME NAMESPACE NUMBER PAGE PASSWORD PATH PATTERN PLATFORM PORT PRIVILEGE REQUIREMENT ROLE RULE SCHEME SERVICE
	TEXT TIME TOKEN URL VALUE`)

func placeholdersIn(usage string) []string {
	return regexp.MustCompile(`[A-Z]+`).FindAllString(usage, -1)
}

// oneFlag has the flag of each idea that had several, by the names that must not come back.
var oneFlag = map[string]string{"ttl": "expires", "lifetime": "expires", "format": "output", "roles": "role", "assume-yes": "yes"}

func TestTheCommandsAgree(t *testing.T) {
	t.Parallel()
	// These copy the tools of Elasticsearch, with their flags.
	copied := regexp.MustCompile(`^jeton (users|service-tokens|reset-password)\b`)
	type use struct{ command, placeholder, shorthand string }
	first := map[string]use{}
	for _, cmd := range allCommands(program.Root(&cli.Program{})) {
		name := cmd.CommandPath()
		words := placeholdersIn(cmd.Use)
		cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
			if f.Hidden {
				return
			}
			this := use{name, cli.Placeholder(f), f.Shorthand}
			words = append(words, placeholdersIn(this.placeholder)...)
			if copied.MatchString(name) {
				return
			}
			if f.Name == "output" {
				checkOutputFlag(t, name, f)
				return
			}
			if other, seen := first[f.Name]; !seen {
				first[f.Name] = this
			} else if other.placeholder != this.placeholder || other.shorthand != this.shorthand {
				t.Errorf("--%s differs between commands: %+v and %+v", f.Name, other, this)
			}
			if oneFlag[f.Name] != "" {
				t.Errorf("%s has --%s, which other commands call --%s", name, f.Name, oneFlag[f.Name])
			}
			if strings.HasSuffix(f.Name, "-url") && this.placeholder != "URL" {
				t.Errorf("%s: --%s takes %s, want URL", name, f.Name, this.placeholder)
			}
		})
		for _, word := range words {
			if !slices.Contains(placeholders, word) {
				t.Errorf("%s has the placeholder %s: use a known one, and put a flag's in backquotes in its usage", name, word)
			}
		}
		if help := commandtest.Jeton(t, nil, "", append(strings.Fields(name)[1:], "--help")...).Stdout; strings.Contains(help, "[=") || !strings.Contains(help, "--help") {
			t.Errorf("the help of %s is\n%s", name, help)
		}
	}
}

func checkOutputFlag(t *testing.T, command string, f *pflag.Flag) {
	t.Helper()
	if shown := strings.TrimSuffix(cli.Placeholder(f), "|csv"); shown != "text|json" || f.Shorthand != "o" || f.DefValue != "text" {
		t.Errorf("%s has -%s %s with the default %s, want -o text|json", command, f.Shorthand, shown, f.DefValue)
	}
	for _, word := range []string{"json", "text"} {
		if err := f.Value.Set(word); err != nil {
			t.Errorf("%s -o %s: %v", command, word, err)
		}
	}
}

func TestALikelyGuessNamesTheRightCommand(t *testing.T) {
	t.Parallel()
	for guess, want := range map[string]string{
		"token ls":                        "jeton token list",
		"token rm shop/web/host1":         "jeton token revoke",
		"token remove shop/web/host1 -y":  "jeton token revoke",
		"token describe shop/web/host1":   "jeton token show",
		"token inspect shop/web/host1":    "jeton token show",
		"revoke shop/web/host1":           "jeton token revoke",
		"tokn list --help":                "jeton token",
		"tokens list":                     "jeton token",
		"services list":                   "jeton service",
		"service edit shop/web --rule a":  "jeton service update",
		"service allow shop/web shop/api": "jeton service update",
		"account add shop/web":            "jeton account create",
		"backup create jeton.backup":      "jeton backup save",
		"restore jeton.backup":            "jeton backup restore",
		"node status":                     "jeton node list",
		"settings get":                    "jeton settings list",
		"get accounts":                    "jeton account list",
		"describe service shop/orders":    "jeton service show",
		"delete token shop/web/host1":     "jeton token revoke",
		"token lookup shop/web/host1":     "jeton token show",
		"account list --format json":      "--output text|json|csv",
		"-v":                              "--version",
		"guard list":                      "jeton fleet list",
		"server":                          "jeton start",
		"logs":                            "jeton audit",
	} {
		o := commandtest.Jeton(t, nil, "", strings.Fields(guess)...)
		if o.Code != exit.Usage || !strings.Contains(o.Stderr, "did you mean '"+want+"'") || strings.Contains(o.Stderr, "redacted") {
			t.Errorf("jeton %s: %+v, want the advice %s", guess, o, want)
		}
	}
	commandtest.Jeton(t, nil, "", "--version").Expect(t, exit.OK, commandtest.Jeton(t, nil, "", "version").Stdout, "")
}

// commandInPage matches a command in a block or a code span, up to the end of its arguments.
var commandInPage = regexp.MustCompile("(?m)(?:^|[`(]|^\\$ |sudo |[|;&] )jeton ([^ ](?:\\\\\n|[^\n`|;&#)])+)")

func TestTheManualUsesCommandsAndFlagsThatTheHelpShows(t *testing.T) {
	t.Parallel()
	repository, root, checked := os.DirFS("../../.."), program.Root(&cli.Program{}), 0
	pages, _ := fs.Glob(repository, "docs/*/*.md")
	for _, page := range append(pages, "README.md", "examples/README.md") {
		text, err := fs.ReadFile(repository, page)
		if err != nil {
			t.Fatal(err)
		}
		if path.Base(page) == "commands.md" {
			continue
		}
		for _, found := range commandInPage.FindAllStringSubmatch(string(text), -1) {
			checked++
			if mistake := mistakeIn(root, strings.Fields(found[1])); mistake != "" {
				t.Errorf("%s: jeton %s: %s", page, found[1], mistake)
			}
		}
	}
	if checked < 100 {
		t.Errorf("only %d commands were found", checked)
	}
}

// mistakeIn returns what the help does not show of a command line, or "".
func mistakeIn(root *cobra.Command, words []string) string {
	if end := slices.Index(words, "--"); end >= 0 {
		words = words[:end]
	}
	cmd, rest, _ := root.Find(words)
	isName := regexp.MustCompile(`^[a-z][a-z-]*$`).MatchString
	if cmd.Hidden || cmd.HasSubCommands() && len(rest) > 0 && isName(rest[0]) && !slices.Contains([]string{"help", "completion"}, rest[0]) {
		return "no such command"
	}
	for _, word := range rest {
		name, isFlag := strings.CutPrefix(word, "--")
		if name, _, _ = strings.Cut(name, "="); isFlag && isName(name) && name != "help" {
			if f := cmd.Flag(name); f == nil || f.Hidden {
				return "no flag --" + name
			}
		}
	}
	return ""
}
