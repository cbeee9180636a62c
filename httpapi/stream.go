package httpapi

import (
	"errors"
	"io"
	"net/http"
	"time"

	"github.com/labstack/echo/v4"
)

// streamedBody is a body that the handler reads while it arrives. Each part must arrive within
// the server's request timeout.
type streamedBody struct {
	from io.Reader
	more func() // extends the deadline for the next part
	err  error  // except io.EOF
	size int64  // in bytes; 0 if the body is chunked or compressed
}

// maxStream limits a streamed body, in bytes. It is above the limit for backups, which
// RestoreBackup checks.
const maxStream = 520 << 20

func (s *server) openStream(c echo.Context, r *request) error {
	if c.Request().ContentLength == 0 {
		return r.missingBody()
	}
	plain, err := plainBody(c, maxStream)
	if err != nil {
		return s.bodyFault(err)
	}
	r.stream = &streamedBody{
		from: plain,
		more: func() { setReadDeadline(c, time.Now().Add(s.requestTimeout)) },
	}
	return nil
}

// Read implements io.Reader.
func (b *streamedBody) Read(p []byte) (int, error) {
	b.more()
	n, err := b.from.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		b.err = err
	}
	return n, err
}

// streamFault returns the error of reading the body, if there was one, instead of the error that
// it led to.
func (s *server) streamFault(r *request, err error) error {
	if err == nil || r.stream == nil || r.stream.err == nil {
		return err
	}
	if _, tooLong := errors.AsType[*http.MaxBytesError](r.stream.err); tooLong {
		return &fault{
			status: http.StatusRequestEntityTooLarge, kind: "content_too_long_exception",
			reason: "the backup is too large to restore; nothing was changed",
		}
	}
	return s.bodyFault(r.stream.err)
}

// sendStream sends a body of unknown length. Once it has started, it can only report an error by
// closing the connection.
func sendStream(c echo.Context, status int, contentType string, body func(io.Writer) error) error {
	c.Response().Header().Set("Content-Type", contentType)
	c.Response().WriteHeader(status)
	if c.Request().Method == http.MethodHead {
		return nil
	}
	if err := body(c.Response()); err != nil {
		panic(http.ErrAbortHandler)
	}
	return nil
}
