package audit

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

func hour(n int) time.Time { return moment.Add(time.Duration(n) * time.Hour) }

func lineAt(at time.Time) string {
	return string(Source{}.encode(nil, Event{Kind: AccessGranted, Time: at, Origin: Origin{Type: OriginREST}}))
}

// gapsIn searches a file with that text.
func gapsIn(t *testing.T, text string, q Query) []Gap {
	t.Helper()
	o := options(t)
	l := opened(t, o)
	if err := os.WriteFile(filepath.Join(o.Dir, o.Name+".json"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	q.Limit = 100
	found, err := l.Search(t.Context(), q)
	if err != nil {
		t.Fatal(err)
	}
	return found.Gaps
}

func TestASkippedLineIsAGapBetweenItsNeighbours(t *testing.T) {
	line := lineAt(hour(2))
	for name, damaged := range map[string]string{
		"zeros":         "\x00\x00\x00\n",
		"a hole":        line[:70] + "\x00\x00\x00" + line[80:],
		"cut off":       line[:70] + "\n",
		"no beginning":  line[70:],
		"several lines": "x\n\ny\n",
	} {
		text := lineAt(hour(0)) + lineAt(hour(1)) + damaged + lineAt(hour(3)) + lineAt(hour(4))
		got := gapsIn(t, text, Query{Token: "leaked"})
		if len(got) != 1 || !got[0].After.Equal(hour(1).Add(-disorder)) || !got[0].Before.Equal(hour(3).Add(disorder)) {
			t.Errorf("%s: %+v", name, got)
		}
		if got := slices.Concat(gapsIn(t, text, Query{Until: hour(0)}), gapsIn(t, text, Query{Since: hour(4)})); got != nil {
			t.Errorf("%s, in other periods: %+v", name, got)
		}
	}
}

func TestALineThatIsBeingWrittenIsNoGap(t *testing.T) {
	if got := gapsIn(t, lineAt(hour(0))+lineAt(hour(1))[:70], Query{}); got != nil {
		t.Errorf("%+v", got)
	}
	if got := gapsIn(t, lineAt(hour(0))+"\x00\x00", Query{}); len(got) != 1 {
		t.Errorf("zeros at the end: %+v", got)
	}
}
