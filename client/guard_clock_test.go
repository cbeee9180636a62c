package client

import (
	"log/slog"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestAGuardHasAClockOnEachSystemOfARelease(t *testing.T) {
	if !slices.Contains([]string{"linux", "darwin", "windows"}, runtime.GOOS) {
		t.Skip("there is no release for " + runtime.GOOS)
	}
	var log strings.Builder
	clock := bootClock(sinceBoot, slog.New(slog.NewTextHandler(&log, nil)))
	if clock == nil || log.Len() > 0 {
		t.Fatalf("no clock: %s", &log)
	}
	const pause, step = 100 * time.Millisecond, 20 * time.Millisecond
	began, before := time.Now(), clock()
	time.Sleep(pause)
	if measured, passed := clock()-before, time.Since(began); measured < pause-step || measured > passed+step {
		t.Errorf("the clock has advanced by %v in %v", measured, passed)
	}
}

func TestAGuardWithoutAClockSaysThatItHasNoOutageTime(t *testing.T) {
	var log strings.Builder
	clock := bootClock(func() (time.Duration, bool) { return 0, false }, slog.New(slog.NewTextHandler(&log, nil)))
	if clock != nil || !strings.Contains(log.String(), "outage time") || !strings.Contains(log.String(), "GuardOptions.Clock") {
		t.Errorf("the log has %q", &log)
	}
}
