package audit

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"jeton/internal/testing/testkit"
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

func TestEventsThatWereStillWaitingAtTheEndOfARunLeaveAGap(t *testing.T) {
	for _, lost := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			var room atomic.Bool
			o := Options{Dir: t.TempDir(), CoverageDir: t.TempDir(), Name: "audit", Kinds: 1 << SecurityConfigChange, MaxSize: 1 << 20, Logger: slog.New(slog.DiscardHandler)}
			o.CheckSpace = func(string, int) error {
				if !room.Load() {
					return errors.New("the disk is nearly full")
				}
				return nil
			}
			first, err := Open(o)
			if err != nil {
				t.Fatal(err)
			}
			first.Record(Event{Kind: SecurityConfigChange, Time: time.Now()})
			synctest.Wait()
			room.Store(!lost)
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
			defer cancel()
			_ = first.Close(ctx) // it fails if the event is lost
			<-first.done

			second, err := Open(o)
			if err != nil {
				t.Fatal(err)
			}
			defer second.Close(t.Context())
			if gaps := second.gaps(Query{}); (gaps[0].Cause == Dropped) != lost {
				t.Errorf("the event was lost: %v; the gaps are %v", lost, gaps)
			}
		})
	}
}

func TestSyncFailsWhileEventsWait(t *testing.T) {
	var room atomic.Bool
	o := options(t)
	o.CheckSpace = func(string, int) error {
		if !room.Load() {
			return errors.New("the disk is nearly full")
		}
		return nil
	}
	l := opened(t, o)
	defer closed(t, l)
	l.Record(event(1))
	if l.Sync(t.Context()) == nil {
		t.Error("Sync has succeeded, although the event is only in memory")
	}
	room.Store(true)
	testkit.Eventually(t, "a sync", func() error { return l.Sync(t.Context()) })
}
