package clientport

import (
	"log/slog"
	"sync"
	"time"

	"jeton/internal/system/localfile"
	"jeton/internal/system/machine"
)

// tlsFilesGrace is how long files that belong together may not match: they are replaced
// one after the other.
const tlsFilesGrace = 3 * time.Second

// tlsFiles are configured TLS files that belong together. They are loaded whenever one of
// them changes. If they are invalid, the previous ones stay in use, and the problem is
// logged once it has lasted for the grace period.
type tlsFiles struct {
	what  string // for the log
	load  func() error
	grace time.Duration
	log   *slog.Logger

	followers []*localfile.Follower

	mu       sync.Mutex
	wrong    error       // of the latest load; nil if the files are in use
	reported bool        // wrong was logged
	timer    *time.Timer // calls report; nil if there is nothing to report
	failures uint64      // that were reported
	closed   bool
}

// readPEM reads a file of certificates or keys.
func readPEM(path string) ([]byte, error) { return localfile.ReadPEM(path) }

// followTLS loads the files, which must be valid, and reloads them when they change.
func followTLS(on machine.Machine, what string, load func() error, grace time.Duration, log *slog.Logger, paths ...string) (*tlsFiles, error) {
	if err := load(); err != nil {
		return nil, err
	}
	f := &tlsFiles{what: what, load: load, grace: grace, log: log}
	for _, path := range paths {
		f.followers = append(f.followers, localfile.Follow(on, path, log, func([]byte) { f.changed() }))
	}
	return f, nil
}

// changed reloads the files.
func (f *tlsFiles) changed() {
	f.mu.Lock()
	defer f.mu.Unlock()
	previous := f.wrong
	f.wrong = f.load()
	switch {
	case f.wrong == nil:
		f.markUsable()
	case f.reported && previous != nil && previous.Error() == f.wrong.Error():
	case f.timer == nil && !f.closed:
		f.timer = time.AfterFunc(f.grace, f.report)
	}
}

// markUsable ends a problem. The caller holds f.mu.
func (f *tlsFiles) markUsable() {
	if f.timer != nil {
		f.timer.Stop()
		f.timer = nil
	}
	if f.reported {
		f.log.Info("the changed TLS files are valid, and are in use", "files", f.what)
	}
	f.reported = false
}

// report logs a problem that has lasted for the grace period.
func (f *tlsFiles) report() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.timer = nil; f.wrong == nil || f.closed {
		return
	}
	f.reported = true
	f.failures++
	f.log.Error("cannot use the changed TLS files; the previous ones stay in use until you fix them", "files", f.what, "error", f.wrong)
}

// health reports whether the files are invalid now, and how often that was reported.
func (f *tlsFiles) health() (bad bool, failures uint64) {
	if f == nil {
		return false, 0
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.reported, f.failures
}

func (f *tlsFiles) close() {
	if f == nil {
		return
	}
	for _, follower := range f.followers {
		follower.Close()
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.closed = true
	if f.timer != nil {
		f.timer.Stop()
	}
}
