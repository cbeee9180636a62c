package raftstore

import (
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"jeton/internal/system/logthrottle"
)

func newTestLogger(level slog.Level) (l *Logger, text *strings.Builder, quiet *bool) {
	text, quiet = new(strings.Builder), new(bool)
	logger := slog.New(slog.NewTextHandler(text, &slog.HandlerOptions{Level: level}))
	return NewLogger(logger, strings.NewReplacer("id-1", "node1").Replace, func() bool { return *quiet }), text, quiet
}

// The cluster itself logs what happens to members and leaders.
func TestOnlyRaftsErrorsAboutTheDiskAreShown(t *testing.T) {
	synctest.Test(t, testOnlyErrorsAboutTheDisk)
}

func testOnlyErrorsAboutTheDisk(t *testing.T) {
	l, text, quiet := newTestLogger(slog.LevelInfo)
	l.Trace("t")
	l.Debug("d")
	l.Info("i")
	l.Warn("heartbeat timeout reached, starting election")
	l.Error("failed to heartbeat to", "peer", "id-1", "error", "connection refused")
	l.Error("failed to make requestVote RPC", "target", raft.Server{ID: "id-1"}, "error", "connection refused")
	l.Error("failed to take snapshot", "error", errors.New("failed to persist snapshot: "+errOvertaken.Error()))
	l.Error("failed to take snapshot", "error", raft.ErrNothingNewToSnapshot)
	l.Error("failed to take snapshot", "error", errors.New("cannot take snapshot now, wait until the configuration entry at 7 has been applied (have applied 6)"))
	l.Error("failed to get log", "index", 1, "error", raft.ErrLogNotFound)
	if text.Len() > 0 || l.IsTrace() || l.IsDebug() || l.IsInfo() || l.IsWarn() || !l.IsError() {
		t.Errorf("logged %q", text)
	}
	for range 3 {
		l.Named("net").With("of", "raft").Error("failed to commit logs", "error", "no space left on device")
	}
	if s := text.String(); strings.Count(s, "\n") != 1 || !strings.Contains(s, `level=ERROR msg="Raft: failed to commit logs; check the disk of path.data" of=raft error="no space left on device"`) {
		t.Errorf("logged %q", s)
	}
	time.Sleep(logthrottle.Own)
	text.Reset()
	l.Error("failed to commit logs", "error", "no space left on device")
	if s := text.String(); !strings.Contains(s, "repeated=2") {
		t.Errorf("logged %q", s)
	}
	text.Reset()
	*quiet = true
	l.Error("failed to get log")
	if text.Len() > 0 {
		t.Errorf("a node that is closing logs %q", text)
	}
}

func TestRaftsLinesHaveTheNamesOfNodes(t *testing.T) {
	l, text, _ := newTestLogger(slog.LevelDebug)
	l.Error("failed to heartbeat to", "peer", raft.ServerAddress("id-1"))
	if s := text.String(); !strings.Contains(s, "level=DEBUG") || !strings.Contains(s, "peer=node1") {
		t.Errorf("logged %q", s)
	}
}

func TestTheLoggerImplementsHclog(t *testing.T) {
	l, text, _ := newTestLogger(slog.LevelDebug)
	var logger hclog.Logger = l
	named := logger.Named("snapshot").With("a", 1)
	if named.Name() != "raft.snapshot" || len(named.ImpliedArgs()) != 2 || len(logger.ImpliedArgs()) != 0 {
		t.Errorf("%q, %v", named.Name(), named.ImpliedArgs())
	}
	if logger.ResetNamed("x").Name() != "x" || logger.GetLevel() != hclog.NoLevel {
		t.Error("another name or level")
	}
	logger.SetLevel(hclog.Error) // the levels are slog's
	logger.StandardLogger(nil).Print("as a line")
	logger.Log(hclog.Info, "as an entry")
	for _, want := range []string{"as a line", "as an entry"} {
		if !strings.Contains(text.String(), want) {
			t.Errorf("%q is missing in %q", want, text)
		}
	}
}
