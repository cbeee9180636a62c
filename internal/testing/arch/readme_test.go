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
	hereDocument = regexp.MustCompile(`(?ms)<<'?EOF'?$.*?^ *EOF$`)
	shellComment = regexp.MustCompile(`(?:^|[\s;&|()])#`)
)

// An interactive zsh, which is the default shell of macOS, passes a comment to the command as arguments.
func TestThePagesCommandsHaveNoCommentsAndNeedNoGNUSed(t *testing.T) {
	if len(shellCommands(read(t, repository, "README.md"))) == 0 {
		t.Fatal("README.md has no commands")
	}
	for _, page := range pages(t, repository) {
		for _, command := range shellCommands(read(t, repository, page)) {
			if hasComment(command) {
				t.Errorf("%s: zsh does not accept the comment in %q; move it into the text", page, command)
			}
			if strings.Contains(command, "sed -i") {
				t.Errorf("%s: the option -i in %q differs between the sed of GNU and that of macOS", page, command)
			}
		}
	}
}

func TestCommentsAreFoundOnlyInCommands(t *testing.T) {
	const page = "# Title\n```sh\n# alone\nrun # behind\nrun 'a #b' \"c #d\" \\# e#f $#\n```\n" +
		"```console\n$ run;# typed\n# printed\n```\n```yaml\na: b # setting\n```\n" +
		"```sh\n#!/bin/sh\n# saved\n```\n```sh\ncat >file <<'EOF'\n# saved\nEOF\n```\n"
	got := slices.DeleteFunc(shellCommands(page), func(command string) bool { return !hasComment(command) })
	if want := []string{"# alone", "run # behind", "run;# typed"}; !slices.Equal(got, want) {
		t.Errorf("the commands with comments are %q, want %q", got, want)
	}
}

// shellCommands returns the lines of a page that a reader pastes into a shell. Scripts and
// here-documents are saved as files, so they do not count.
func shellCommands(page string) (commands []string) {
	for _, block := range shellBlock.FindAllStringSubmatch(page, -1) {
		if strings.HasPrefix(block[2], "#!") {
			continue
		}
		for line := range strings.Lines(hereDocument.ReplaceAllString(block[2], "")) {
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
