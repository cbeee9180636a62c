package auth

import (
	"cmp"
	"fmt"
	"path"
	"strings"
	"testing"
	"time"

	"jeton/fsm"
)

const fleet = "elastic/fleet-server"

func TestTheLongestNamesFitOneEntry(t *testing.T) {
	part := strings.Repeat("x", 256)
	use := fsm.TokenUse{Account: part + "/" + part, Name: part, ID: strings.Repeat("x", 26), At: 1 << 50}
	uses := make([]fsm.TokenUse, maxNotedUses)
	for i := range uses {
		uses[i] = use
	}
	if _, err := fsm.Encode(fsm.Proposal{ID: use.ID, Seen: 1 << 50, Command: &fsm.NoteTokenUses{Uses: uses}}); err != nil {
		t.Error(err)
	}
}

func TestThePendingUsesOfEachBudgetAreLimited(t *testing.T) {
	u := &newUseRecorder(path.Dir).tokens
	now := time.Date(2026, 5, 4, 12, 30, 0, 0, time.UTC)
	for i := range maxPendingBytes / useOverhead {
		u.note(&fsm.ServiceToken{Account: fleet, Name: fmt.Sprint(i), ID: "id"}, now)
	}
	if n := len(u.pending); n < 100_000 || n >= maxPendingBytes/useOverhead {
		t.Errorf("%d uses are remembered", n)
	}
	if !u.noteAt(fsm.TokenKey{Account: "bank/web", Name: strings.Repeat("t", 100)}, "id", 0, now) {
		t.Error("one namespace's uses leave no room for another's")
	}
	u.note(&fsm.ServiceToken{Account: fleet, Name: "0", ID: "id"}, now.Add(time.Hour))
	if at := u.pending[fsm.TokenKey{Account: fleet, Name: "0"}]; at.hour != now.Add(30*time.Minute).UnixMilli() {
		t.Error("a full memory does not take the later hour of a token that it has")
	}
}

func TestRecordingAUseAgainAllocatesNothing(t *testing.T) {
	u := &newUseRecorder(path.Dir).tokens
	now := time.Date(2026, 5, 4, 12, 30, 0, 0, time.UTC)
	pending := &fsm.ServiceToken{Account: fleet, Name: "pending", ID: "id"}
	known := &fsm.ServiceToken{Account: fleet, Name: "known", ID: "id", LastUsed: now.Truncate(time.Hour).UnixMilli()}
	u.note(pending, now)
	for _, record := range []*fsm.ServiceToken{pending, known} {
		if n := testing.AllocsPerRun(100, func() { u.note(record, now) }); n != 0 {
			t.Errorf("%s: %v allocations", record.Name, n)
		}
	}
}

func BenchmarkNoteUse(b *testing.B) {
	now := time.Date(2026, 5, 4, 12, 30, 0, 0, time.UTC)
	for name, lastUsed := range map[string]int64{"known to the state": now.UnixMilli(), "pending": 0} {
		b.Run(name, func(b *testing.B) {
			u := &newUseRecorder(path.Dir).tokens
			record := &fsm.ServiceToken{Account: fleet, Name: "token1", ID: "id", LastUsed: lastUsed}
			b.ReportAllocs()
			b.RunParallel(func(pb *testing.PB) {
				for pb.Next() {
					u.note(record, now)
				}
			})
		})
	}
}

func TestManyPendingUsesAskToBeRecordedEarly(t *testing.T) {
	r := newUseRecorder(path.Dir)
	for i := range manyUses {
		if len(r.Many()) != 0 {
			t.Fatalf("asked after %d uses", i)
		}
		r.tokens.note(&fsm.ServiceToken{Account: fleet, Name: fmt.Sprint("token", i)}, time.Now())
	}
	if len(r.Many()) == 0 {
		t.Error("not asked")
	}
}

func TestLargeTokensAreNotedInShortSteps(t *testing.T) {
	state := fsm.New()
	var all []fsm.TokenUse
	for i := range 5 {
		token := fsm.ServiceToken{Account: fleet, Name: fmt.Sprint(i), ID: "id", Roles: []string{strings.Repeat("r", maxRewritten/2)}}
		entry, err := fsm.Encode(fsm.Proposal{ID: token.Name, Seen: state.Index(), Command: &fsm.CreateServiceToken{Token: token}})
		if err = cmp.Or(err, state.Apply(state.Index()+1, entry)); err != nil {
			t.Fatal(err)
		}
		all = append(all, fsm.TokenUse{Account: fleet, Name: token.Name})
	}
	var sizes []int
	for some := range batches(state, all) {
		sizes = append(sizes, len(some))
	}
	if fmt.Sprint(sizes) != "[2 2 1]" {
		t.Errorf("the batches have %v uses", sizes)
	}
}
