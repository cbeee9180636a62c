package raftstore

import (
	"context"
	"fmt"
	"io"
	"log"
	"log/slog"
	"strings"
	"sync"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"jeton/internal/system/logthrottle"
)

// Logger passes the log of hashicorp/raft to slog. Its lines are written for Raft's
// authors, so they become debug lines: the cluster itself logs what happens to members
// and leaders, by name. Only errors of this node's disk are shown, because nothing else
// reports them.
type Logger struct {
	log      *slog.Logger
	names    func(text string) string
	quiet    func() bool
	throttle *sync.Map // message → *logthrottle.Throttle
	name     string
	args     []any
}

// NewLogger returns a logger that replaces ids by names. While quiet returns true, errors
// are debug lines too.
func NewLogger(log *slog.Logger, names func(text string) string, quiet func() bool) *Logger {
	return &Logger{log: log, names: names, quiet: quiet, throttle: new(sync.Map), name: "raft"}
}

// NewQuietLogger returns a logger of debug lines only.
func NewQuietLogger(log *slog.Logger) *Logger {
	return NewLogger(log, func(text string) string { return text }, func() bool { return true })
}

var levels = map[hclog.Level]slog.Level{
	hclog.Trace: slog.LevelDebug - 4,
	hclog.Debug: slog.LevelDebug - 4,
	hclog.Info:  slog.LevelDebug,
	hclog.Warn:  slog.LevelDebug,
	hclog.Error: slog.LevelError,
}

func (l *Logger) Log(level hclog.Level, msg string, args ...any) {
	if !l.enabled(level) {
		return
	}
	readable := make([]any, len(args))
	for i, arg := range args {
		if readable[i] = arg; i%2 == 1 {
			readable[i] = l.names(fmt.Sprint(arg))
		}
	}
	if level < hclog.Error || l.quiet() || aboutPeers(args) || PostponesSnapshot(fmt.Sprint(args...)) || aboutCatchingUp(msg, fmt.Sprint(args...)) {
		l.log.Log(context.Background(), min(levels[level], slog.LevelDebug), msg, readable...)
		return
	}
	found, _ := l.throttle.LoadOrStore(msg, new(logthrottle.Throttle))
	if throttle := found.(*logthrottle.Throttle); throttle.Due(logthrottle.Own) {
		if again := throttle.Skipped(); again > 0 {
			readable = append(readable, "repeated", again)
		}
		l.log.Error("Raft: "+msg+"; check the disk of path.data", readable...)
	}
}

// aboutPeers reports whether a line is about another node. The cluster notices such
// problems itself.
func aboutPeers(args []any) bool {
	for i := 0; i < len(args); i += 2 {
		if args[i] == "peer" || args[i] == "target" {
			return true
		}
	}
	return false
}

// aboutCatchingUp reports whether a line only says that a follower needs a snapshot, because the leader has compacted
// its log. The store itself reports entries that it has lost.
func aboutCatchingUp(msg, args string) bool {
	return msg == "failed to get log" && strings.HasSuffix(args, raft.ErrLogNotFound.Error())
}

func (l *Logger) enabled(level hclog.Level) bool {
	return l.log.Enabled(context.Background(), levels[level])
}

func (l *Logger) Trace(msg string, args ...any) { l.Log(hclog.Trace, msg, args...) }
func (l *Logger) Debug(msg string, args ...any) { l.Log(hclog.Debug, msg, args...) }
func (l *Logger) Info(msg string, args ...any)  { l.Log(hclog.Info, msg, args...) }
func (l *Logger) Warn(msg string, args ...any)  { l.Log(hclog.Warn, msg, args...) }
func (l *Logger) Error(msg string, args ...any) { l.Log(hclog.Error, msg, args...) }
func (l *Logger) IsTrace() bool                 { return l.enabled(hclog.Trace) }
func (l *Logger) IsDebug() bool                 { return l.enabled(hclog.Debug) }
func (l *Logger) IsInfo() bool                  { return l.enabled(hclog.Info) }
func (l *Logger) IsWarn() bool                  { return l.enabled(hclog.Warn) }
func (l *Logger) IsError() bool                 { return l.enabled(hclog.Error) }
func (l *Logger) ImpliedArgs() []any            { return l.args }
func (l *Logger) Name() string                  { return l.name }
func (l *Logger) SetLevel(hclog.Level)          {}
func (l *Logger) GetLevel() hclog.Level         { return hclog.NoLevel }

func (l *Logger) With(args ...any) hclog.Logger {
	with := *l
	with.log, with.args = l.log.With(args...), append(l.args[:len(l.args):len(l.args)], args...)
	return &with
}

func (l *Logger) Named(name string) hclog.Logger { return l.ResetNamed(l.name + "." + name) }

func (l *Logger) ResetNamed(name string) hclog.Logger {
	named := *l
	named.name = name
	return &named
}

func (l *Logger) StandardLogger(o *hclog.StandardLoggerOptions) *log.Logger {
	return log.New(l.StandardWriter(o), "", 0)
}

func (l *Logger) StandardWriter(*hclog.StandardLoggerOptions) io.Writer {
	return slog.NewLogLogger(l.log.Handler(), slog.LevelDebug).Writer()
}
