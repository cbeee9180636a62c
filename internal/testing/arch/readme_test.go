package arch

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	shellBlock = regexp.MustCompile("(?ms)^ *```(sh|bash|zsh|shell|console)\n(.*?)^ *```$")
	// shellQuote matches the parts of a command in which # is an ordinary character.
	shellQuote   = regexp.MustCompile(`\\.|'[^']*'|"(?:\\.|[^"\\])*"`)
	shellComment = regexp.MustCompile(`(?:^|[\s;&|()])#`)
)

// An interactive zsh, which is the default shell of macOS, passes a comment to the command as arguments.
func TestTheREADMEsCommandsHaveNoComments(t *testing.T) {
	commands := shellCommands(read(t, repository, "README.md"))
	if len(commands) == 0 {
		t.Fatal("README.md has no commands")
	}
	for _, command := range commands {
		if hasComment(command) {
			t.Errorf("README.md: zsh does not accept the comment in %q; move it into the text", command)
		}
	}
}

func TestCommentsAreFoundOnlyInCommands(t *testing.T) {
	const page = "# Title\n```sh\n# alone\nrun # behind\nrun 'a #b' \"c #d\" \\# e#f $#\n```\n" +
		"```console\n$ run;# typed\n# printed\n```\n```yaml\na: b # setting\n```\n"
	got := slices.DeleteFunc(shellCommands(page), func(command string) bool { return !hasComment(command) })
	if want := []string{"# alone", "run # behind", "run;# typed"}; !slices.Equal(got, want) {
		t.Errorf("the commands with comments are %q, want %q", got, want)
	}
}

// shellCommands returns the lines of a page that a reader pastes into a shell.
func shellCommands(page string) (commands []string) {
	for _, block := range shellBlock.FindAllStringSubmatch(page, -1) {
		for line := range strings.Lines(block[2]) {
			if command, typed := strings.CutPrefix(strings.TrimSpace(line), "$ "); typed || block[1] != "console" {
				commands = append(commands, command)
			}
		}
	}
	return commands
}

func hasComment(command string) bool {
	return shellComment.MatchString(shellQuote.ReplaceAllString(command, "_"))
}
