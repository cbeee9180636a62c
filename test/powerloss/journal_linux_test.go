package powerloss_test

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"jeton/cluster/raftstore"
	"jeton/test/powerloss"
)

// logStep is one write to a log, which then has the entries 1 to last.
type logStep struct {
	last, term uint64 // a lower last than before is a truncation
	size       int    // of each new entry
}

// journalSteps fill the journal once, truncate it, and bypass it with a large entry.
func journalSteps() []logStep {
	steps := []logStep{{1, 1, 10}, {2, 1, 10}, {4, 1, 3000}}
	for last := uint64(5); last <= 22; last++ {
		steps = append(steps, logStep{last, 1, 120_000})
	}
	return append(steps, logStep{23, 1, 10}, logStep{24, 1, 10}, logStep{21, 1, 0}, logStep{22, 2, 10}, logStep{23, 2, 200_000}, logStep{24, 2, 5000})
}

// after returns the log that the step makes of a log.
func (s logStep) after(log []*raft.Log) []*raft.Log {
	log = slices.Clone(log[:min(uint64(len(log)), s.last)])
	for index := uint64(len(log)) + 1; index <= s.last; index++ {
		log = append(log, &raft.Log{Index: index, Term: s.term, Data: bytes.Repeat([]byte{byte(index)}, s.size)})
	}
	return log
}

const confirmedMark = "a step is confirmed\n"

// journalMain performs journalSteps with a store in the current directory, and prints a line after each.
func journalMain([]string) error {
	store, err := raftstore.Open(".", hclog.NewNullLogger())
	if err != nil {
		return err
	}
	store.UseJournal()
	err = store.AddChecksums()
	var log []*raft.Log
	for _, step := range journalSteps() {
		next := step.after(log)
		if len(next) < len(log) {
			err = errors.Join(err, store.Log.DeleteRange(step.last+1, uint64(len(log))))
		} else {
			err = errors.Join(err, store.Log.StoreLogs(next[len(log):]))
		}
		log = next
		fmt.Print(confirmedMark)
	}
	return errors.Join(err, store.Close())
}

// readLog opens a store, and returns its entries.
func readLog(dir string) (log []*raft.Log, err error) {
	store, err := raftstore.Open(dir, hclog.NewNullLogger())
	if err != nil {
		return nil, err
	}
	last, err := store.Log.LastIndex()
	for index := range last {
		log = append(log, new(raft.Log))
		err = errors.Join(err, store.Log.GetLog(index+1, log[index]))
	}
	if pruned := store.Pruned(); pruned != nil {
		err = errors.Join(err, pruned)
	}
	return log, errors.Join(err, store.Close())
}

// journalStory records journalMain. An image must have the log of the last confirmed step, or of the step after it.
func journalStory(t *testing.T) story {
	t.Helper()
	cmd := as(t, "journal")
	cmd.Dir = newDir(t, "raft")
	var output strings.Builder
	cmd.Stdout, cmd.Stderr = &output, &output
	rec, code, err := powerloss.Record(cmd, cmd.Dir)
	mayRecord(t, err)
	if sound(t, rec); code != 0 {
		t.Fatalf("code %d:\n%s", code, &output)
	}
	logs := [][]*raft.Log{nil}
	for i, step := range journalSteps() {
		logs = append(logs, step.after(logs[i]))
	}
	return story{rec: rec, name: t.Name(), judge: func(c powerloss.Crash, image string) verdict {
		confirmed := 0
		for _, e := range rec.Events[:c.At] {
			if e.Op == powerloss.Mark && string(e.Data) == confirmedMark {
				confirmed++
			}
		}
		got, err := readLog(image)
		isGot := func(want []*raft.Log) bool {
			return slices.EqualFunc(got, want, func(a, b *raft.Log) bool { return a.Term == b.Term && bytes.Equal(a.Data, b.Data) })
		}
		if err != nil || !slices.ContainsFunc(logs[confirmed:min(len(logs), confirmed+2)], isGot) {
			return verdict{Wrong: fmt.Sprintf("after %d confirmed steps, the log has %d entries: %v", confirmed, len(got), err)}
		}
		return verdict{}
	}}
}

// Outside of a short run, the power fails at every step of every move into bbolt, and during every append.
func TestAJournalKeepsWhatItHasConfirmed(t *testing.T) {
	t.Parallel()
	s := journalStory(t)
	crashes := s.everywhere(len(s.rec.Events))
	for i, e := range s.rec.Events {
		for seed := range uint64(6) {
			if e.Op == powerloss.Write && e.Path == "raft.journal" {
				crashes = append(crashes, powerloss.Crash{At: i + 1, Model: powerloss.Journal, Rest: powerloss.Mixed, Seed: seed + uint64(i)})
			}
		}
	}
	if testing.Short() {
		crashes = sample(crashes, *flags.images)
	}
	s.mustHold(t, crashes)
}

func TestASkippedSyncOfAJournalIsFound(t *testing.T) {
	t.Parallel()
	s := journalStory(t)
	for _, m := range []mutant{
		{"an append", powerloss.Skip{Pattern: "raft.journal"}},
		{"the moves into bbolt", powerloss.Skip{Pattern: "raft.db"}},
		{"the journal's name", powerloss.Skip{Pattern: ".", Nth: 4}},
	} {
		m.find(t, s)
	}
}
