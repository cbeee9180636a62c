package ops

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"reflect"
	"strings"
	"testing"

	"jeton/fsm"
	"jeton/internal/testing/testkit"
	"jeton/model/token"
	"jeton/ops/backup"
)

func metadataOf(size int) []byte { return []byte(`{"m":"` + strings.Repeat("x", size) + `"}`) }

// fillEntry commits the command with as much padding as makes its log entry full.
func (n *node) fillEntry(padded func(size int) fsm.Command) {
	n.world.T.Helper()
	entry, err := fsm.Encode(fsm.Proposal{ID: strings.Repeat("i", 26), Seen: n.state.Index(), Command: padded(0)})
	n.must(err)
	n.propose(padded(fsm.MaxEntry - len(entry)))
}

// withLargestUser adds a user that fills a log entry, and keeps its password besides.
func (n *node) withLargestUser() {
	n.propose(&fsm.PutUser{User: fsm.User{Name: "kim", Password: fsm.Sensitive(strings.Repeat("h", 200))}})
	n.fillEntry(func(size int) fsm.Command {
		return &fsm.PutUser{User: fsm.User{Name: "kim", Metadata: metadataOf(size)}}
	})
}

func TestRecordsThatFillALogEntryAreRestored(t *testing.T) {
	old, n := foundedWith(t, "old"), foundedWith(t, "new")
	old.withLargestUser()
	old.fillEntry(func(size int) fsm.Command {
		return &fsm.PutRole{Role: fsm.Role{Name: "r", Descriptor: metadataOf(size)}}
	})
	n.mustRestore(RestoreRequest{Body: strings.NewReader(old.backup(""))})

	var snapshot bytes.Buffer
	_, err := n.state.Snapshot().WriteTo(&snapshot)
	n.must(err)
	reopened := fsm.New()
	n.must(reopened.Restore(&snapshot))
	want, _ := old.state.Current().User("kim")
	if got, _ := reopened.Current().User("kim"); !reflect.DeepEqual(got, want) || reopened.Current().Counts().Roles != 1 {
		t.Error("the records differ from those that were saved")
	}
}

// The number of chunks is limited too, and must not be reached before the size limit.
func TestChunksAreFullEnoughForTheLargestBackup(t *testing.T) {
	for _, sizes := range [][]int{{300}, {chunkSize/2 + 1}, {chunkSize - 2}, {100, fsm.MaxEntry}, {chunkSize - 2, 3 * chunkSize}} {
		const attribution = 80 // bytes that a record has, but not its line
		var c chunk
		var read, chunks int64
		text := make([]byte, fsm.MaxEntry+attribution)
		for i := 0; c.start < 16*chunkSize; i++ {
			size := sizes[i%len(sizes)]
			if read += int64(size + 1); !c.takes(size+attribution, read) {
				chunks, c = chunks+1, chunk{start: read}
			}
			c.add(fsm.Restorable{}, text[:size+attribution])
		}
		if c.start/chunks*fsm.MaxStagedChunks < backup.MaxSize {
			t.Errorf("records of %d bytes make chunks of %d bytes", sizes, c.start/chunks)
		}
	}
}

// largeBackup is large enough for a restore to ask the members for their room.
func (n *node) largeBackup() string {
	for i := range 20 {
		n.propose(&fsm.PutUser{User: fsm.User{Name: fmt.Sprint("u", i), Password: "h", Metadata: metadataOf(250 << 10)}})
	}
	return n.backup("")
}

func TestAFaultWhileAChunkIsProposedEndsOnlyTheRestore(t *testing.T) {
	n := oneNode(t)
	text := n.largeBackup()
	n.world.BeforeCommit = func([]byte) {
		n.world.BeforeCommit = nil
		panic("a fault")
	}
	// The backup ends within the next chunk, which is read meanwhile. The earlier error counts.
	_, err := n.restoreFrom(RestoreRequest{Body: strings.NewReader(text[:900<<10])})
	testkit.WantError(t, err, "panic: a fault")
	n.mustRestore(RestoreRequest{Body: strings.NewReader(text)})
}

func expectTooLarge(t *testing.T, err error, about string) {
	t.Helper()
	if e, ok := errors.AsType[*TooLargeError](err); !ok || !strings.Contains(e.Reason, about) {
		t.Errorf("error %v (%T), want a TooLargeError about %q", err, err, about)
	}
}

func TestABackupThatDoesNotFitAMembersMemoryIsRefused(t *testing.T) {
	n := oneNode(t)
	other := n.world.node()
	n.tempDir = t.TempDir()
	text := n.largeBackup()
	for _, small := range []*node{n, other} {
		enough := small.room
		small.room = func(int64) int64 { return 0 }
		_, err := n.restoreFrom(RestoreRequest{DryRun: true, Body: strings.NewReader(text)})
		expectTooLarge(t, err, "of memory on each member, but ["+small.Member.Name+"] has only")
		n.expectNothingStaged()
		small.room = enough
	}
	n.mustRestore(RestoreRequest{Body: strings.NewReader(text)})
	if left, err := os.ReadDir(n.tempDir); err != nil || len(left) > 0 {
		t.Errorf("%v is left, %v", left, err)
	}
}

func TestABackupOfKnownSizeIsRefusedBeforeAnythingIsStaged(t *testing.T) {
	n := oneNode(t)
	text := n.backup("")
	_, err := n.restoreFrom(RestoreRequest{Size: backup.MaxSize + 1, Body: broken{errors.New("it was read")}})
	expectTooLarge(t, err, "larger than 512 MiB")
	n.room = func(int64) int64 { return 100 << 20 }
	_, err = n.restoreFrom(RestoreRequest{Size: backup.MaxSize, Body: strings.NewReader(text)})
	expectTooLarge(t, err, "has only 100 MiB")
}

func TestABackupOfUnknownSizeIsReadNoFurtherThanTheLimit(t *testing.T) {
	u := &upload{read: backup.MaxSize - 10, from: io.MultiReader(strings.NewReader("eleven more"), broken{errors.New("it was read")})}
	defer u.close()
	if err := u.measure(t.TempDir()); !errors.Is(err, backup.ErrTooLarge) {
		t.Errorf("%v", err)
	}
}

func TestAnIDIsNotTakenForADifferentRestore(t *testing.T) {
	n := oneNode(t)
	first := n.backup("")
	n.mustRestore(RestoreRequest{ID: "nightly", Body: strings.NewReader(first)})
	_, err := n.restoreFrom(RestoreRequest{ID: "nightly", Body: strings.NewReader(n.backup(""))})
	expectNodeError(t, err, NodeConflict, "use a new id")
	_, err = n.restoreFrom(RestoreRequest{ID: "nightly", BringBack: true, Body: strings.NewReader(first)})
	expectNodeError(t, err, NodeConflict, "use a new id")
	if report := n.mustRestore(RestoreRequest{ID: "nightly", DryRun: true, Body: strings.NewReader(first)}); !report.DryRun {
		t.Errorf("a dry run is reported as a restore: %+v", report)
	}
}

// The first attempt's outcome may have been unknown because a member had not confirmed it.
func TestARepeatedRestoreWaitsForEveryMember(t *testing.T) {
	n := oneNode(t)
	text := n.backup("")
	n.mustRestore(RestoreRequest{ID: "r1", Body: strings.NewReader(text)})
	n.Log.Revocations = 0
	n.mustRestore(RestoreRequest{ID: "r1", Body: strings.NewReader(text)})
	if n.Log.Revocations != 1 {
		t.Errorf("%d revocations", n.Log.Revocations)
	}
}

func TestAFailedSaveLogsItsReason(t *testing.T) {
	n := oneNode(t)
	var log strings.Builder
	n.logger = slog.New(slog.NewTextHandler(&log, nil))
	b, err := n.SaveBackup(t.Context(), n.operator, token.Secret{})
	n.must(err)
	client, w := io.Pipe()
	n.must(client.CloseWithError(errors.New("connection reset")))
	if _, err := b.WriteTo(w); err == nil || !strings.Contains(log.String(), "connection reset") {
		t.Errorf("%v; the log has %s", err, &log)
	}
}

// A million service tokens are 235 MiB of text, and take about 190 MiB once they are restored.
func TestAMillionTokensAreRefusedOnlyIfTheyDoNotFit(t *testing.T) {
	n := oneNode(t)
	for room, fits := range map[int64]bool{190 << 20: false, 256 << 20: true} {
		n.room = func(int64) int64 { return room }
		st := staging{service: n.Service, upload: &upload{size: 235 << 20}, commit: &fsm.CommitRestore{Records: fsm.Counts{ServiceTokens: 1_000_000}}}
		if err := st.checkRoom(t.Context(), footprint{bytes: chunkSize}); fits != (err == nil) {
			t.Errorf("with %d MiB to spare: %v", room>>20, err)
		}
	}
}

// The first attempt has changed the state, so its repetition must not say that nothing happened.
func TestARepeatedRestoreThatAnotherOneOvertakesIsNotReportedAsFailed(t *testing.T) {
	n := oneNode(t)
	other, text := n.world.node(), n.backup("")
	n.mustRestore(RestoreRequest{ID: "r1", Body: strings.NewReader(text)})
	n.world.BeforeCommit = func([]byte) {
		n.world.BeforeCommit = nil
		if _, err := other.RestoreBackup(t.Context(), n.operator, RestoreRequest{ID: "r2", Body: strings.NewReader(text)}); err != nil {
			t.Error(err)
		}
	}
	_, err := n.restoreFrom(RestoreRequest{ID: "r1", Body: strings.NewReader(text)})
	if _, unknown := errors.AsType[*RestoreError](err); !unknown {
		t.Errorf("error %v, want an unknown outcome", err)
	}
}
