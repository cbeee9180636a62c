package forward

import (
	"errors"
	"io"
	"net/http"
	"sync/atomic"
)

// upload is the body and the ResponseWriter of a chunked request, which its caller may keep open until the
// response has ended.
type upload struct {
	http.ResponseWriter
	io.ReadCloser
	complete, broken atomic.Bool
}

// Read implements io.Reader.
func (u *upload) Read(p []byte) (int, error) {
	n, err := u.ReadCloser.Read(p)
	if errors.Is(err, io.EOF) {
		u.complete.Store(true)
	} else if err != nil {
		u.broken.Store(true)
	}
	return n, err
}

// WriteHeader implements http.ResponseWriter.
func (u *upload) WriteHeader(status int) {
	if status >= http.StatusOK && !u.complete.Load() {
		u.Header().Set("Connection", "close") // the rest of the body may never be read
	}
	u.ResponseWriter.WriteHeader(status)
}

// Unwrap is for http.ResponseController.
func (u *upload) Unwrap() http.ResponseWriter { return u.ResponseWriter }
