package clocks

import (
	"context"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"jeton/cluster/peer"
	"jeton/internal/codes"
)

func TestTheSeverityOfAHoldAndItsEndSurviveRestarts(t *testing.T) {
	for name, c := range map[string]struct {
		whileDown, whileRunning time.Duration
		want                    codes.Severity
	}{
		"downtime":              {11 * time.Minute, 0, codes.Notice},
		"a start far ahead":     {ordinaryDowntime + time.Hour, 0, codes.Warning},
		"a start in the past":   {-time.Hour, 0, codes.Warning},
		"a jump":                {0, 11 * time.Minute, codes.Warning},
		"downtime, then a jump": {time.Hour, time.Hour, codes.Warning},
	} {
		t.Run(name, func(t *testing.T) {
			var clock *Clock
			now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
			cfg := Config{
				File: filepath.Join(t.TempDir(), "clock.json"), LastRun: now, Logger: slog.New(slog.DiscardHandler),
				Wall: func() time.Time { return now }, Boot: func() time.Duration { return 0 },
				Ask: func(context.Context, string, []byte) []peer.Answer {
					return []peer.Answer{{Member: peer.Member{Voter: true}}}
				},
			}
			restart := func() { clock = New(cfg); clock.compare(t.Context()) }
			expect := func(want codes.Severity) {
				t.Helper()
				for range 2 {
					if got := clock.Hold("node0"); got.Severity != want {
						t.Fatalf("want the severity %q: %#v", want, got)
					}
					restart()
				}
			}
			restart()
			now = now.Add(c.whileDown)
			restart()
			now = now.Add(c.whileRunning)
			clock.compare(t.Context())
			expect(c.want)

			if refusal := New(cfg).Confirm(now); !strings.Contains(refusal, "no majority") {
				t.Errorf("before any comparison: %q", refusal)
			}
			clock.cfg.File = filepath.Join(cfg.File, "below-a-file")
			if refusal := clock.Confirm(now); !strings.Contains(refusal, "cannot save") {
				t.Errorf("without a writable file: %q", refusal)
			}
			expect(c.want)
			if refusal := clock.Confirm(now); refusal != "" {
				t.Fatal(refusal)
			}
			expect("")
		})
	}
}
