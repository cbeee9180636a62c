package settings

import (
	"maps"
	"os"
	"regexp"
	"slices"
	"testing"
)

func TestTheManualMarksTheSettingsThatMustAgree(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/settings.md")
	if err != nil {
		t.Fatal(err)
	}
	var marked []string
	for _, row := range regexp.MustCompile("(?m)^\\| `(\\S+)` † \\|").FindAllSubmatch(page, -1) {
		marked = append(marked, string(row[1]))
	}
	want := slices.AppendSeq([]string{providerPrefix + "…"}, maps.Keys(Settings{}.MustAgree()))
	slices.Sort(marked)
	slices.Sort(want)
	if !slices.Equal(marked, want) {
		t.Errorf("docs/reference/settings.md marks %q, want %q", marked, want)
	}
}
