package cli

import (
	"bytes"
	"io"
	"log/slog"
	"sync"
	"time"

	"jeton/internal/text/safetext"
)

// NewLogger logs to w. format is "text", "json", or "" for text on a terminal and JSON
// elsewhere.
func NewLogger(w io.Writer, level slog.Level, format string) *slog.Logger {
	o := &slog.HandlerOptions{Level: level}
	if format == "text" || format == "" && IsTerminal(w) {
		return slog.New(slog.NewTextHandler(safetext.JSONWriter(w), o))
	}
	return slog.New(slog.NewJSONHandler(safetext.JSONWriter(w), o))
}

// ServerLogger is NewLogger for nodes: a slow reader of standard error must not block them.
// From now on, the whole program writes to standard error through the same output.
func (p *Program) ServerLogger(level slog.Level, format string) *slog.Logger {
	if format == "" && IsTerminal(p.Stderr) {
		format = "text"
	}
	return p.unblockedLogger(level, format, 0)
}

// RequestLogger is ServerLogger for a line of JSON about each request. It lets lines gather for a moment, because
// a system call for each would slow a busy server down.
func (p *Program) RequestLogger() *slog.Logger {
	return p.unblockedLogger(slog.LevelInfo, "json", 10*time.Millisecond)
}

func (p *Program) unblockedLogger(level slog.Level, format string, pause time.Duration) *slog.Logger {
	output := newLogOutput(p.Stderr, pause, func(dropped int) []byte {
		var line bytes.Buffer
		NewLogger(&line, level, format).Error("log lines are missing here: the output was blocked", "dropped", dropped)
		return line.Bytes()
	})
	p.Stderr = output
	return NewLogger(output, level, format)
}

const (
	// maxLogBuffer bounds the lines that wait to be written, in bytes.
	maxLogBuffer = 1 << 20
	// logCloseTimeout is how long the program waits at its end for lines to be written.
	logCloseTimeout = 2 * time.Second
)

// logOutput is a writer that never blocks. The writer behind it may block: a pipe without a
// reader, a stopped terminal, a file on a stalled disk. When too many lines wait, logOutput
// drops further ones, and writes a line in their place that says how many.
type logOutput struct {
	w      io.Writer
	pause  time.Duration // after each write
	notice func(dropped int) []byte
	wake   chan struct{} // has a value when there is something to write
	done   chan struct{} // closed after close, when everything is written

	mu      sync.Mutex
	lines   []byte
	dropped int // lines that came after those in lines
	closed  bool
}

func newLogOutput(w io.Writer, pause time.Duration, notice func(dropped int) []byte) *logOutput {
	o := &logOutput{w: w, pause: pause, notice: notice, wake: make(chan struct{}, 1), done: make(chan struct{})}
	go o.run()
	return o
}

// Write implements io.Writer. It takes whole lines.
func (o *logOutput) Write(line []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.closed {
		return 0, io.ErrClosedPipe
	}
	if o.dropped > 0 || len(o.lines)+len(line) > maxLogBuffer {
		o.dropped++
	} else {
		o.lines = append(o.lines, line...)
	}
	select {
	case o.wake <- struct{}{}:
	default: // run was woken already
	}
	return len(line), nil
}

func (o *logOutput) run() {
	defer close(o.done)
	missing := 0
	report := func() {
		if missing > 0 && o.write(o.notice(missing)) {
			missing = 0
		}
	}
	var spare []byte
	for range o.wake {
		o.mu.Lock()
		lines, dropped := o.lines, o.dropped
		o.lines, o.dropped = spare, 0
		o.mu.Unlock()
		report()
		if !o.write(lines) {
			missing += bytes.Count(lines, []byte("\n"))
		}
		missing += dropped
		report()
		spare = lines[:0]
		time.Sleep(o.pause)
	}
}

func (o *logOutput) write(lines []byte) bool {
	if len(lines) == 0 {
		return true
	}
	_, err := o.w.Write(lines)
	return err == nil
}

// close waits up to logCloseTimeout until everything is written.
func (o *logOutput) close() {
	o.mu.Lock()
	if !o.closed {
		o.closed = true
		close(o.wake)
	}
	o.mu.Unlock()
	select {
	case <-o.done:
	case <-time.After(logCloseTimeout):
	}
}

// CloseLog waits until the log of ServerLogger is written.
func (p *Program) CloseLog() {
	if output, ok := p.Stderr.(*logOutput); ok {
		output.close()
	}
}
