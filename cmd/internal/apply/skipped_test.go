package apply

import (
	"strings"
	"testing"
)

func TestAFileThatHidesItsAccountsStopsPruning(t *testing.T) {
	doubts := func(name, text string) Problems {
		t.Helper()
		found, err := Files(tree(t, map[string]string{"api.yml": "accounts: {shop/api: {}}", name: text}))
		if err != nil {
			t.Fatal(err)
		}
		return doubtsIn(found.skipped, map[string]bool{"shop/cron": true})
	}
	const binary = "\x1f\x8b\x08\x00\x00\x00\x00\x00\x00\x03\x4b\x4c"
	for _, file := range [][2]string{
		{"cron.json", "null\n"}, // from jq, for a key that does not exist
		{"cron.json", "version https://git-lfs.github.com/spec/v1\n"},
		{"cron.json", "<html>502 Bad Gateway</html>"},
		{"cron.yml.gz", binary},
	} {
		if got := doubts(file[0], file[1]); len(got) != 1 || !strings.Contains(got.Error(), file[0]) {
			t.Errorf("%q: %v", file, got)
		}
	}
	for _, file := range [][2]string{
		{"package.json", "\n{}"}, {"list.json", "[1]"}, {"tsconfig.json", "// notes\n{}"},
		{"logo.png", binary}, {"api.yml.gz", binary}, {".old.yml.swp", binary}, {"values.yml.example", "replicas: 3"},
	} {
		if got := doubts(file[0], file[1]); got != nil {
			t.Errorf("%q: %v", file, got)
		}
	}
}
