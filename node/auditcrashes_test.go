package node

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"jeton/auth/audit"
)

func minute(n int) time.Time { return time.Date(2027, 1, 4, 0, n, 0, 0, time.UTC) }

// startAt opens the record as a node does that starts in that minute.
func startAt(t *testing.T, dir string, n int) *crashRecord {
	t.Helper()
	r := openCrashRecord(dir, minute(n))
	if err := r.settle(minute(n - 5)); err != nil {
		t.Fatal(err)
	}
	return r
}

func crashGap(after, before int) audit.Gap {
	return audit.Gap{Events: "events", Cause: audit.Crashed, After: minute(after), Before: minute(before)}
}

func wantGaps(t *testing.T, r *crashRecord, want ...audit.Gap) {
	t.Helper()
	if !slices.Equal(r.gaps, want) {
		t.Errorf("the gaps are %v, want %v", r.gaps, want)
	}
}

func TestACrashLoopLeavesOneGap(t *testing.T) {
	dir := t.TempDir()
	wantGaps(t, startAt(t, dir, 10))
	startAt(t, dir, 11)
	wantGaps(t, startAt(t, dir, 12), crashGap(5, 12))
}

func TestTheOldestCrashesAreJoinedInsteadOfForgotten(t *testing.T) {
	dir := t.TempDir()
	var r *crashRecord
	for hour := range maxCrashes + 2 {
		r = startAt(t, dir, 60*hour)
		if err := r.settle(minute(60*hour + 50)); err != nil {
			t.Fatal(err)
		}
	}
	if len(r.gaps) != maxCrashes || r.gaps[0] != crashGap(50, 120) || r.gaps[1] != crashGap(170, 180) {
		t.Errorf("the gaps are %v", r.gaps)
	}
}

func TestAStopThatLosesEventsCountsAsACrash(t *testing.T) {
	dir := t.TempDir()
	startAt(t, dir, 10).close(true)
	wantGaps(t, startAt(t, dir, 20), crashGap(5, 20))
}

func TestASyncThatEndsAfterTheStopCausesNoGap(t *testing.T) {
	dir := t.TempDir()
	r := startAt(t, dir, 10)
	r.close(false)
	if err := r.settle(minute(6)); err != nil {
		t.Fatal(err)
	}
	wantGaps(t, startAt(t, dir, 20))
}

func TestARunOnAFullDiskNeitherHidesNorInventsACrash(t *testing.T) {
	dir := t.TempDir()
	startAt(t, dir, 10).close(false)
	openCrashRecord(dir, minute(20)).close(false) // it can rename, but never writes
	wantGaps(t, openCrashRecord(dir, minute(30)))
	openCrashRecord(dir, minute(40)).close(false) // after a crash
	wantGaps(t, startAt(t, dir, 50), crashGap(5, 50))
}

func TestACrashLeavesAGapIfTheClockWasReset(t *testing.T) {
	dir := t.TempDir()
	startAt(t, dir, 100)
	wantGaps(t, startAt(t, dir, 0), crashGap(95, 101))
}

func TestADamagedCrashRecordLeavesAGapWithoutABeginning(t *testing.T) {
	for name, cause := range map[string]audit.Cause{runningFile: audit.Crashed, stoppedFile: audit.NotOn} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, name), []byte("{"), 0o600); err != nil {
			t.Fatal(err)
		}
		wantGaps(t, startAt(t, dir, 10), audit.Gap{Events: "events", Cause: cause, Before: minute(10)})
	}
}

func TestAFailedSyncLeavesAGapThatLaterSyncsKeep(t *testing.T) {
	dir := t.TempDir()
	r := startAt(t, dir, 10)
	r.syncFailed(minute(11))
	r.syncFailed(minute(12))
	gap := audit.Gap{Events: "events", Cause: audit.NotSynced, After: minute(5), Before: minute(12)}
	if got := *r.published.Load(); !slices.Equal(got, []audit.Gap{gap}) {
		t.Errorf("a search gets %v", got)
	}
	if err := r.settle(minute(20)); err != nil {
		t.Fatal(err)
	}
	r.close(false)
	wantGaps(t, startAt(t, dir, 30), gap)
}

func TestAFailedSyncThatCannotBeRecordedCountsAsACrash(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "coverage")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	r := startAt(t, dir, 10)
	if err := os.Rename(dir, dir+".away"); err != nil {
		t.Fatal(err)
	}
	r.syncFailed(minute(11))
	if err := os.Rename(dir+".away", dir); err != nil {
		t.Fatal(err)
	}
	r.close(false)
	wantGaps(t, startAt(t, dir, 30), crashGap(5, 30))
}
