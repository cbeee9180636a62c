package install

import (
	"regexp"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
)

var codeBlock = regexp.MustCompile("(?ms)^```(\\w*)\n(.*?)^```$")

// codeBlocks returns the matches of codeBlock in one section of a page.
func codeBlocks(t *testing.T, page, heading string) [][]string {
	t.Helper()
	section := testkit.ReadSection(t, "../../"+page, heading)
	blocks := codeBlock.FindAllStringSubmatch(section, -1)
	if len(blocks) == 0 {
		t.Fatalf("%s has no code in a section %q", page, heading)
	}
	return blocks
}

// demonstration returns a bash script that runs the first commands of the README and of the tutorial, and
// waits for each line of output that they show. The script needs the export line of `jeton dev`.
func demonstration(t *testing.T) string {
	t.Helper()
	var script strings.Builder
	script.WriteString(`set -em
		screen=$(mktemp)
		exec 3>&1 >>"$screen" 2>&1
		trap 'for job in $(jobs -p); do kill -9 -- -$job || true; done; cat "$screen" >&3; rm "$screen"' EXIT
		curl() { command curl --silent --show-error --no-buffer --noproxy '*' --stderr - "$@"; }
		shows() { timeout 60 sh -c 'until grep -qF -e "$0" "$1"; do sleep 0.1; done' "$1" "$screen" || { echo "missing: $1"; exit 1; }; }
	`)
	for _, section := range []struct{ page, heading string }{
		{"README.md", "See a token replicate"},
		{"docs/start/tutorial.md", "Protect a service"},
		{"docs/start/tutorial.md", "Revoke a token"},
	} {
		for _, block := range codeBlocks(t, section.page, section.heading) {
			for line := range strings.Lines(block[2]) {
				if command, typed := strings.CutPrefix(line, "$ "); typed || block[1] == "sh" {
					script.WriteString(command)
					continue
				}
				shown, _, _ := strings.Cut(strings.TrimSpace(line), "…")
				script.WriteString("shows '" + strings.ReplaceAll(shown, "'", `'\''`) + "'\n")
			}
		}
	}
	return script.String()
}
