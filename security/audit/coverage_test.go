package audit

import (
	"os"
	"slices"
	"testing"
)

func TestASearchReportsDroppedEventsWhateverItSelects(t *testing.T) {
	o := options(t)
	l := opened(t, o)
	if err := os.WriteFile(l.out.path(), o.Source.encodeGap(nil, gap{3, event(10).Time, event(20).Time}), 0o600); err != nil {
		t.Fatal(err)
	}
	for until, want := range map[int][]Gap{5: nil, 15: {{Cause: Dropped, Before: event(20).Time}}} {
		found, err := l.Search(t.Context(), Query{Account: "apps/ci", Until: event(until).Time, Limit: 1})
		if err != nil || !slices.EqualFunc(found.Gaps, want, func(a, b Gap) bool { return a.Cause == b.Cause && a.Before.Equal(b.Before) }) {
			t.Errorf("until second %d: %+v, %v", until, found.Gaps, err)
		}
	}
}
