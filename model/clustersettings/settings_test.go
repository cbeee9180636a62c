package clustersettings

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"jeton/fsm"
)

// Outstanding is never shorter than the answers that any settings since the last settling
// allowed.
func TestOutstandingAnswersCountForTheLongestOfAllSettings(t *testing.T) {
	times := rapid.Map(rapid.IntRange(1, 60), func(n int) string { return fmt.Sprintf("=%ds", n) })
	change := rapid.Custom(func(t *rapid.T) map[string]*string {
		texts := map[string]*string{}
		for _, s := range rapid.SliceOfN(rapid.OneOf(
			rapid.SampledFrom([]string{"auth.consistency=lease", "auth.consistency=quorum", "auth.consistency=available", "auth.lease"}),
			rapid.Map(times, func(time string) string { return "auth.lease" + time }),
			rapid.Map(times, func(time string) string { return "auth.available.max_age" + time }),
		), 0, 3).Draw(t, "settings") {
			name, value, set := strings.Cut(s, "=")
			if texts[name] = nil; set {
				texts[name] = &value
			}
		}
		return texts
	})
	rapid.Check(t, func(t *rapid.T) {
		machine, longest := fsm.New(), time.Duration(0)
		for i, c := range rapid.SliceOfN(change, 1, 20).Draw(t, "changes") {
			before := AuthOf(machine.Current())
			change, _, err := Parse(c)
			if err != nil {
				t.Fatal(err)
			}
			entry, err := fsm.Encode(fsm.Proposal{ID: string(rune('a' + i)), Command: change.Command(machine.Current().Settings())})
			if err != nil {
				t.Fatal(err)
			}
			if err := machine.Apply(uint64(i)+1, entry); err != nil {
				t.Fatal(err)
			}
			after := AuthOf(machine.Current())
			if after.Version != before.Version {
				longest = max(longest, before.outstanding())
			}
			if after.Outstanding != longest {
				t.Fatalf("outstanding is %s, want %s", after.Outstanding, longest)
			}
		}
	})
}

func TestTheLimitsThemselvesAreValid(t *testing.T) {
	for _, s := range table {
		if s.kind != timeSetting && s.kind != numberSetting {
			continue
		}
		for _, limit := range []string{s.least, s.most} {
			if _, set, err := Parse(map[string]*string{s.name: &limit}); err != nil || set[0].Value != limit {
				t.Errorf("%s: %+v, %v", s.name, set, err)
			}
		}
	}
}
