package cli

import (
	"bufio"
	"encoding/json"
	"io"
	"log/slog"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
)

// While nobody reads the log, logging does not block. Afterwards the log says how many lines
// are missing, and where.
func TestABlockedLogDoesNotBlockTheNode(t *testing.T) {
	t.Parallel()
	reader, stderr := io.Pipe()
	p := &Program{Stderr: stderr}
	log := p.ServerLogger(slog.LevelInfo, "json")
	const lines = 3000
	for i := range lines {
		log.Info(strings.Repeat("x", 1000), "number", i)
	}
	written, missing, end := 0, 0, make(chan struct{})
	go func() {
		defer close(end)
		for scan := bufio.NewScanner(reader); scan.Scan(); {
			var line struct{ Number, Dropped *int }
			if err := json.Unmarshal(scan.Bytes(), &line); err != nil {
				t.Errorf("%q: %v", scan.Text(), err)
				return
			}
			switch {
			case line.Dropped != nil:
				missing += *line.Dropped
			case *line.Number != written+missing:
				t.Errorf("line %d comes after %d lines and %d that are said to be missing", *line.Number, written, missing)
				return
			default:
				written++
			}
			if written+missing == lines {
				return
			}
		}
	}()
	<-end
	log.Info("afterwards", "number", lines)
	go func() { _, _ = io.Copy(io.Discard, reader) }()
	p.Stderr.(*logOutput).close()
	if missing == 0 || written < 500 {
		t.Errorf("%d lines were written, %d are said to be missing", written, missing)
	}
}

func TestExitDoesNotWaitForABlockedLog(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		reader, stderr := io.Pipe()
		defer reader.Close()
		p := &Program{Stderr: stderr}
		p.ServerLogger(slog.LevelInfo, "").Info("a line")
		p.Stderr.(*logOutput).close() // returns
		if _, err := p.Stderr.Write([]byte("late\n")); err == nil {
			t.Error("a line was taken after the end")
		}
	})
}
