package localfile

import (
	"bytes"
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fsnotify/fsnotify"

	"jeton/internal/system/machine"
)

// pace is how often a Follower reads its file.
type pace struct {
	poll   time.Duration // the longest time between reads
	settle time.Duration // a change counts if a second read after this time agrees
	notify bool          // use the operating system's change notifications
	grace  time.Duration // how long the content of an unreadable file stays in effect; 0 is forever
}

// grantsGrace outlasts a deployment that writes a file first, and sets its owner afterwards.
const grantsGrace = 10 * time.Second

// usualPace applies a change within a quarter of a second if the operating system reports
// it, else within 2.3 s.
func usualPace(on machine.Machine) pace {
	return pace{poll: 2 * time.Second, settle: 100 * time.Millisecond, notify: !on.PollFiles}
}

// Follower reports every change of a file's content until it is closed.
type Follower struct {
	path    string
	log     *slog.Logger
	changed func(data []byte)
	read    func(path string) ([]byte, error)
	grace   time.Duration

	content []byte // as last reported; nil if there is no file
	pending []byte // new content that was read once; otherwise equal to content
	failure string // the last logged read error

	unreadable atomic.Bool
	graceEnds  time.Time // zero if the last read succeeded

	// Receiving from catchUp requests a read. The received channel is closed once no second read is due.
	catchUp chan chan struct{}

	stop chan struct{}
	once sync.Once
	done chan struct{}
}

// Follow reads the file and calls changed with its content before it returns, and then, from
// one goroutine, each time the content changes. The content is nil if there is no file. The
// directory need not exist yet. changed may keep the slice and must not write to it.
//
// Follow watches the directory, because an atomic replacement gives the file a new inode. It
// also reads the file every 2 s, because network file systems and links into other
// directories send no events. New content counts once it is stable for 100 ms, so that half
// of a non-atomic write does not count.
//
// If the file exists but cannot be read, Follow logs each kind of failure once, and the
// previous content stays; at the start that is nil.
func Follow(on machine.Machine, path string, log *slog.Logger, changed func(data []byte)) *Follower {
	return follow(path, log, changed, ReadOrAbsent, usualPace(on))
}

// FollowGrants is Follow for a file that grants access. Once the file has been unreadable for ten
// seconds, it counts as absent until it can be read again, because its new content may revoke something.
func FollowGrants(on machine.Machine, path string, log *slog.Logger, changed func(data []byte)) *Follower {
	pace := usualPace(on)
	pace.grace = grantsGrace
	return follow(path, log, changed, ReadOrAbsent, pace)
}

func follow(path string, log *slog.Logger, changed func(data []byte), read func(path string) ([]byte, error), pace pace) *Follower {
	f := &Follower{
		path:    path,
		log:     log.With("path", path),
		changed: changed,
		read:    read,
		grace:   pace.grace,
		catchUp: make(chan chan struct{}),
		stop:    make(chan struct{}),
		done:    make(chan struct{}),
	}
	w := newWatch(filepath.Dir(path), pace.notify) // before the first read: no gap
	data, err := read(path)
	f.note(err)
	f.content, f.pending = data, data
	changed(data)
	go f.run(w, pace)
	return f
}

// Close stops the follower and waits for a running call of changed.
func (f *Follower) Close() {
	f.once.Do(func() { close(f.stop) })
	<-f.done
}

// Unreadable reports whether the last read failed.
func (f *Follower) Unreadable() bool { return f.unreadable.Load() }

// catchUpTimeout keeps a hung disk, or a file that never stops changing, from blocking the callers of CatchUp.
const catchUpTimeout = time.Second

// CatchUp waits until the changes that were made before the call have been reported, for at most a second.
func (f *Follower) CatchUp(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, catchUpTimeout)
	defer cancel()
	select {
	case caughtUp := <-f.catchUp:
		select {
		case <-caughtUp:
		case <-ctx.Done():
		}
	case <-f.done:
	case <-ctx.Done():
	}
}

func (f *Follower) run(w *watch, pace pace) {
	defer close(f.done)
	defer w.close()
	tick := time.NewTicker(pace.poll)
	defer tick.Stop()
	var settled <-chan time.Time // nil if no read is due
	caughtUp := make(chan struct{})
	for {
		if settled == nil {
			close(caughtUp)
			caughtUp = make(chan struct{})
		}
		select {
		case <-f.stop:
			return
		case f.catchUp <- caughtUp:
			if settled == nil && !f.look() {
				continue
			}
		case <-settled:
			settled = nil
			if !f.look() {
				continue
			}
		case <-tick.C:
			w.renew()
			if settled == nil && !f.look() {
				continue
			}
		case <-f.lastChance():
			if !f.look() {
				continue
			}
		case <-w.events:
		case <-w.errors: // events may have been lost
		}
		if settled == nil {
			settled = time.After(pace.settle)
		}
	}
}

// look reads the file and reports new content that it reads for the second time. It returns
// true if a second read is due.
func (f *Follower) look() (again bool) {
	data, err := f.readInTime()
	f.note(err)
	switch {
	case err != nil:
		if f.grace > 0 && !time.Now().Before(f.graceEnds) {
			f.withdraw()
		}
		return false
	case same(data, f.content):
		f.pending = f.content
		return false
	case same(data, f.pending):
		f.content = data
		f.changed(data)
		return false
	default:
		f.pending = data
		return true
	}
}

// lastChance fires when the grace period of an unreadable file ends. It is nil if no content is at stake.
func (f *Follower) lastChance() <-chan time.Time {
	if f.grace == 0 || f.graceEnds.IsZero() || f.content == nil {
		return nil
	}
	return time.After(time.Until(f.graceEnds))
}

// readInTime reads the file. It withdraws the content while the read hangs, as on a lost network file system.
func (f *Follower) readInTime() (data []byte, err error) {
	if f.grace == 0 {
		return f.read(f.path)
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		data, err = f.read(f.path)
	}()
	select {
	case <-done:
	case <-time.After(f.grace):
		f.note(os.ErrDeadlineExceeded)
		f.withdraw()
		<-done
	}
	return data, err
}

// withdraw reports an unreadable file as absent.
func (f *Follower) withdraw() {
	if f.content != nil {
		f.log.Error("file is still unreadable, so its entries do not work until it can be read again")
		f.content, f.pending = nil, nil
		f.changed(nil)
	}
}

// note records the outcome of a read. It logs an error, unless the last read had the same one.
func (f *Follower) note(err error) {
	var failure string
	if err == nil {
		f.graceEnds = time.Time{}
	} else if failure = err.Error(); !f.Unreadable() {
		f.graceEnds = time.Now().Add(f.grace)
	}
	f.unreadable.Store(err != nil)
	if failure == f.failure {
		return
	}
	f.failure = failure
	if err != nil {
		f.log.Error("file cannot be read; check its owner and mode", "error", err)
	} else {
		f.log.Info("file can be read again")
	}
}

func same(a, b []byte) bool { return (a == nil) == (b == nil) && bytes.Equal(a, b) }

// watch receives change notifications for a directory. Its failures are harmless, because the
// file is polled as well.
type watch struct {
	dir     string
	watcher *fsnotify.Watcher // nil if there are no notifications
	events  <-chan fsnotify.Event
	errors  <-chan error
}

func newWatch(dir string, notify bool) *watch {
	w := &watch{dir: dir}
	if !notify {
		return w
	}
	watcher, err := fsnotify.NewWatcher()
	if err != nil { // for instance no inotify instance left
		return w
	}
	w.watcher, w.events, w.errors = watcher, watcher.Events, watcher.Errors
	w.renew()
	return w
}

// renew starts to watch the directory if it did not exist before.
func (w *watch) renew() {
	if w.watcher != nil && len(w.watcher.WatchList()) == 0 {
		_ = w.watcher.Add(w.dir)
	}
}

func (w *watch) close() {
	if w.watcher != nil {
		_ = w.watcher.Close()
	}
}
