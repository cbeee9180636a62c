package fsm

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestATreeIsASortedMapThatNeverChanges(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var now *tree[*memberID]
		model := map[string]*memberID{}
		keys := rapid.StringMatching(`[ab]{0,10}`) // few enough to meet again
		for range rapid.IntRange(0, 500).Draw(t, "changes") {
			key, before, records := keys.Draw(t, "key"), now, all(now)
			if rapid.IntRange(0, 2).Draw(t, "remove") == 0 {
				now = remove(now, key)
				delete(model, key)
			} else {
				record := memberID(key)
				now = put(now, &record)
				model[key] = &record
			}
			if rapid.IntRange(0, 20).Draw(t, "build") == 0 {
				now = treeOf(all(now))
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
		var want []*memberID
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

func TestABatchEqualsItsEntriesOneByOneAndChangesNoEarlierState(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	batched, single := newStory(t), newStory(t)
	published := map[*State][]PackedToken{}
	for range 200 { // enough for a tree of three levels
		var entries [][]byte
		for range 1 + random.IntN(50) {
			name := tokenName(random.IntN(3000))
			c := []Command{
				&CreateServiceToken{Token: token(fleet, name)},
				&CreateServiceToken{Token: token(fleet, tokenName(int(single.Index())))},
				&RotateServiceToken{Account: fleet, Name: name, ID: token(fleet, name).ID, Hash: Sensitive(fmt.Sprint(single.Index()))},
				&DeleteServiceToken{Account: fleet, Name: name},
			}[random.IntN(4)]
			single.do(c)
			entries = append(entries, encode(t, Proposal{ID: fmt.Sprint(single.Index()), Seen: batched.Index(), Command: c}))
		}
		if err := batched.Apply(batched.Index()+1, entries...); err != nil {
			t.Fatal(err)
		}
		published[batched.Current()] = all(single.Current().tokens)
	}
	for state, want := range published {
		if !slices.Equal(all(state.tokens), want) || state.tokens.Len() != len(want) ||
			slices.ContainsFunc(want, func(p PackedToken) bool { found, _ := get(state.tokens, p.key()); return found != p }) {
			t.Fatalf("the state at index %d has other tokens than after single entries", state.Index())
		}
	}
}

func TestRemovalsInADraftChangeNoEarlierTree(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var want []tally
	for i := range 3000 {
		want = append(want, tally{fmt.Sprintf("%04d", i), 2})
	}
	for now := treeOf(want); now != nil; {
		before, records, d := now, all(now), new(draft)
		for range 100 {
			i := random.IntN(len(want)) * random.IntN(2) // often the first key, which every level repeats
			now = removeIn(d, now, want[i].key())
			want = slices.Delete(want, i, i+1)
		}
		for version, want := range map[*tree[tally]][]tally{before: records, now: want} {
			if !slices.Equal(all(version), want) || sumOf(version, "") != int64(2*len(want)) {
				t.Fatalf("the tree of %d records has different records or sums", len(want))
			}
			for i, record := range want {
				if countBefore(version, record.key()) != i || firstKey(version) != want[0].key() {
					t.Fatalf("the tree of %d records has wrong keys or sizes at %d", len(want), i)
				}
			}
		}
	}
}
