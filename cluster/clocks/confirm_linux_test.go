package clocks

import (
	"context"
	"log/slog"
	"path/filepath"
	"testing"
	"time"

	"jeton/cluster/peer"
	"jeton/internal/testing/disktest"
)

func TestAConfirmationThatIsInTheFileIsNotRefused(t *testing.T) {
	dir, now := t.TempDir(), time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	clock := New(Config{
		File: filepath.Join(dir, "clock.json"), LastRun: now, Logger: slog.New(slog.DiscardHandler),
		Wall: func() time.Time { return now }, Boot: func() time.Duration { return 0 },
		Ask: func(context.Context, string, []byte) []peer.Answer {
			return []peer.Answer{{Member: peer.Member{Voter: true}}}
		},
	})
	clock.compare(t.Context())
	now = now.Add(time.Hour)
	if clock.compare(t.Context()); clock.Hold("node0").Severity == "" {
		t.Fatal("the jump has caused no hold")
	}
	disktest.FailDirSync(t, dir, func() {
		if refusal := clock.Confirm(now); refusal != "" || clock.Hold("node0").Severity != "" {
			t.Errorf("the hold continues, but a restart would end it: %s", refusal)
		}
	})
}
