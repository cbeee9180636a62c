package guard

import (
	"fmt"
	"log/slog"
	"os"
	"sync"

	"jeton/cmd/internal/cli"
	"jeton/internal/system/localfile"
)

// accessLog is where --access-log goes. It drops lines rather than block a request.
type accessLog struct {
	*slog.Logger
	close func()
	file  *logFile // nil for standard output
}

// openAccessLog returns nil without a path.
func openAccessLog(p *cli.Program, path string) (*accessLog, error) {
	if path == "" {
		return nil, nil
	}
	log, output := new(accessLog), &cli.Program{Stderr: p.Stdout}
	if path != "-" {
		log.file = &logFile{path: path}
		if err := log.file.open(); err != nil {
			return nil, fmt.Errorf("--access-log: %w", err)
		}
		output.Stderr = log.file
	}
	log.Logger, log.close = output.RequestLogger(), output.CloseLog
	return log, nil
}

// logFile is a file that logrotate can move away. The latest one stays open until the process exits.
type logFile struct {
	path string

	mu   sync.Mutex
	file *os.File
}

// open switches to the file that has the path now. If it fails, the previous file stays in use.
func (f *logFile) open() error {
	file, err := localfile.OpenLog(f.path)
	if err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.file != nil {
		_ = f.file.Close()
	}
	f.file = file
	return nil
}

// Write implements io.Writer.
func (f *logFile) Write(lines []byte) (int, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.file.Write(lines)
}
