package guard

import (
	"cmp"
	"io"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"jeton/cmd/internal/forward"
)

// net/http buffers whatever fits into the windows of HTTP/2, which it announces before anybody is identified. So a
// guard keeps track of the uploads that have no caller, and stops reading connections that are too far ahead of them.
const (
	// ownBacklog is what each connection may have unread in such uploads, and sharedBacklog what all may have beyond
	// that, in bytes.
	ownBacklog, sharedBacklog = 32 << 10, 64 << 20
	// backlogPoll is how often a waiting connection looks whether others have made room.
	backlogPoll = 250 * time.Millisecond
)

// backlog estimates what net/http holds for one connection's uploads without a caller. The bytes of a connection
// do not say to which stream they belong, so each upload is assumed to have got all of them.
type backlog struct {
	shared  *atomic.Int64 // the sum of charged
	changed chan struct{}

	mu       sync.Mutex
	received int64 // from the connection, in all
	uploads  []*upload
	charged  int64 // the estimate beyond ownBacklog
	closed   bool
}

// upload is the body of an HTTP/2 request without a caller. backlog.mu guards it.
type upload struct {
	io.ReadCloser        // set once the request is passed on
	abort         func() // likewise
	backlog       *backlog
	most          int64 // that net/http buffers for it
	emptyAt       int64 // backlog.received when nothing was buffered
	reading       bool  // so anything that arrives is taken at once
}

func newBacklog(shared *atomic.Int64) *backlog {
	return &backlog{shared: shared, changed: make(chan struct{}, 1)}
}

// update makes a change, and estimates the backlog again.
func (b *backlog) update(change func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	change()
	sum, since := int64(0), b.received
	for _, u := range b.uploads {
		if unread := u.unread(); unread > 0 {
			sum, since = sum+unread, min(since, u.emptyAt)
		}
	}
	charge := max(0, min(sum, b.received-since)-ownBacklog)
	if charge != b.charged {
		b.shared.Add(charge - b.charged)
	}
	if charge < b.charged || b.closed {
		select {
		case b.changed <- struct{}{}:
		default:
		}
	}
	b.charged = charge
}

func (b *backlog) add(n int) { b.update(func() { b.received += int64(n) }) }

func (b *backlog) close() { b.update(func() { b.closed = true }) }

// awaitRoom returns when the connection may be read. Callers must not wait for a stranger with whom they share a
// connection, as behind a load balancer, so that stranger's upload is aborted instead.
func (b *backlog) awaitRoom(hasCaller *atomic.Bool) {
	if !hasCaller.Load() {
		runtime.Gosched() // lets the handlers of new requests begin, because only they announce an upload
	}
	for b.shared.Load() > sharedBacklog {
		b.mu.Lock()
		if b.charged == 0 || b.closed {
			b.mu.Unlock()
			return
		}
		abort := slices.MaxFunc(b.uploads, func(u, v *upload) int { return cmp.Compare(u.unread(), v.unread()) }).abort
		b.mu.Unlock()
		if abort != nil && hasCaller.Load() {
			abort()
		}
		select {
		case <-b.changed:
		case <-time.After(backlogPoll):
		}
	}
}

// begin counts the upload of a request until end is called. A length of -1 is unknown.
func (b *backlog) begin(length int64) *upload {
	u := &upload{backlog: b, most: forward.WideWindow}
	if length >= 0 {
		u.most = min(u.most, length)
	}
	b.update(func() { u.emptyAt, b.uploads = b.received, append(b.uploads, u) })
	return u
}

func (u *upload) end() {
	b := u.backlog
	b.update(func() { b.uploads = slices.DeleteFunc(b.uploads, func(other *upload) bool { return other == u }) })
}

// pass returns the body from which the service must get the upload.
func (u *upload) pass(body io.ReadCloser, abort func()) io.ReadCloser {
	u.backlog.update(func() { u.ReadCloser, u.abort = body, abort })
	return u
}

func (u *upload) unread() int64 {
	if u.reading {
		return 0
	}
	return min(u.most, u.backlog.received-u.emptyAt)
}

// Read implements io.Reader.
func (u *upload) Read(p []byte) (int, error) {
	b := u.backlog
	b.update(func() { u.reading = true })
	n, err := u.ReadCloser.Read(p)
	b.update(func() {
		u.reading = false
		if err != nil { // nothing more will arrive
			u.most = 0
		} else if n < len(p) { // net/http fills p if it can
			u.emptyAt = b.received
		}
	})
	return n, err
}
