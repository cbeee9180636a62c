package fsm

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestATreeIsASortedMapThatNeverChanges(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var now *tree[*string]
		model := map[string]*string{}
		keys := rapid.StringMatching(`[ab]{0,10}`) // few enough to meet again
		for range rapid.IntRange(0, 500).Draw(t, "changes") {
			key, before, records := keys.Draw(t, "key"), now, all(now)
			if rapid.IntRange(0, 2).Draw(t, "remove") == 0 {
				now = remove(now, key)
				delete(model, key)
			} else {
				record := key
				now = put(now, key, &record)
				model[key] = &record
			}
			if rapid.IntRange(0, 20).Draw(t, "build") == 0 {
				now = treeOf(slices.Sorted(maps.Keys(model)), all(now))
			}
			if !slices.Equal(all(before), records) {
				t.Fatalf("changing %q changed the tree before it", key)
			}
			found, there := get(now, key)
			if found != model[key] || there != (found != nil) {
				t.Fatalf("%q: got %v, want %v", key, found, model[key])
			}
		}
		prefix := keys.Draw(t, "prefix")
		var want []*string
		for _, key := range slices.Sorted(maps.Keys(model)) {
			if strings.HasPrefix(key, prefix) {
				want = append(want, model[key])
			}
		}
		if got := slices.Collect(walk(now, prefix)); !slices.Equal(got, want) || now.Len() != len(model) {
			t.Fatalf("%d records, %d with %q; want %d and %d", now.Len(), len(got), prefix, len(model), len(want))
		}
	})
}
