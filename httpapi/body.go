package httpapi

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"sync"
	"time"

	"github.com/labstack/echo/v4"

	"jeton/auth"
)

// limitBodyTime gives a body the server's request timeout to arrive, even if it is only
// discarded after an error. A request without a body must have no deadline, because the server
// watches its connection for a disconnect.
func (s *server) limitBodyTime(c echo.Context) {
	if c.Request().ContentLength != 0 {
		setReadDeadline(c, time.Now().Add(s.requestTimeout))
	}
}

func setReadDeadline(c echo.Context, deadline time.Time) {
	// Only a real connection supports a deadline; a test's recorder needs none.
	_ = http.NewResponseController(c.Response().Writer).SetReadDeadline(deadline)
}

// Bodies of more than smallBody bytes are large. Those in memory have at most allLargeBodies
// bytes together.
const (
	smallBody      = 16 << 10
	allLargeBodies = 64 << 20
)

// readBody reads the whole body, up to the size limit, and checks it against the route. An empty
// chunked body counts as no body. If the route takes no body, only the beginning is read.
func (s *server) readBody(ctx context.Context, c echo.Context, r *request) error {
	hr := c.Request()
	switch {
	case r.route.body == formBody:
		return nil // readForm has read it
	case r.route.streams:
		err := s.openStream(c, r)
		if r.stream != nil && hr.Header.Get("Content-Encoding") == "" {
			r.stream.size = max(0, hr.ContentLength)
		}
		return err
	}
	if hr.ContentLength == 0 {
		return r.bodyOfQuery()
	}
	if hr.ContentLength > s.maxContentLength {
		return s.bodyTooLong()
	}
	from, err := plainBody(c, s.maxContentLength)
	if err != nil {
		return s.bodyFault(err)
	}
	body, err := io.ReadAll(io.LimitReader(from, smallBody))
	if err == nil && len(body) == smallBody && r.route.body != noBody && !r.route.open { // strangers get no place for a large body
		var rest []byte
		rest, err = s.readLarge(ctx, c, r.who.Username, from)
		body = append(body, rest...)
	}
	if err != nil {
		return s.bodyFault(err)
	}
	setReadDeadline(c, time.Time{})
	body = bytes.TrimPrefix(body, []byte(byteOrderMark))
	if len(body) == 0 {
		return r.bodyOfQuery()
	}
	if err := r.media.checkContentType(hr.Header.Get("Content-Type")); err != nil {
		return err
	}
	if r.route.body == noBody {
		return illegalArgument("request [%s %s] does not support having a body", r.method, r.path)
	}
	r.body = body
	return nil
}

// readLarge reads the rest of a large body, which keeps its place among the large bodies until
// ctx ends. While a body is still arriving, another one may take its place, so bodies that never
// end block nobody. The places are shared by callers, not by addresses: a gateway has one address
// for all of its callers, and a caller may have many addresses.
func (s *server) readLarge(ctx context.Context, c echo.Context, caller string, from io.Reader) ([]byte, error) {
	var reading sync.Mutex // guards the deadline, which belongs to the next request once the body has arrived
	arrived := false
	place := s.largeBodies.Enter(caller, func() {
		go func() {
			reading.Lock()
			defer reading.Unlock()
			if !arrived {
				setReadDeadline(c, time.Unix(1, 0))
			}
		}()
	})
	context.AfterFunc(ctx, place.Leave)
	rest, err := io.ReadAll(from)
	reading.Lock()
	arrived = true
	reading.Unlock()
	if _, ok := place.Hold(); !ok {
		return nil, auth.ErrOverloaded
	}
	return rest, err
}

// byteOrderMark precedes the text that some tools write.
const byteOrderMark = "\uFEFF"

// bodyOfQuery uses the parameter source as the body if the client sent no body.
func (r *request) bodyOfQuery() error {
	source := r.params["source"]
	if source == "" {
		return r.missingBody()
	}
	if _, ok := r.params["source_content_type"]; !ok {
		return illegalArgument("source and source_content_type parameters are required")
	}
	r.body = []byte(source)
	return nil
}

func (r *request) missingBody() error {
	if r.route.body == requiredBody {
		return unparsable("request body is required")
	}
	return nil
}

func (s *server) bodyTooLong() *fault {
	return &fault{
		status: http.StatusRequestEntityTooLarge,
		kind:   "content_too_long_exception",
		reason: fmt.Sprintf("the request's body is longer than the [%d] bytes that http.max_content_length allows", s.maxContentLength),
	}
}

func (s *server) bodyFault(err error) error {
	_, tooLong := errors.AsType[*http.MaxBytesError](err)
	_, known := errors.AsType[*fault](err)
	switch {
	case known, errors.Is(err, auth.ErrOverloaded):
		return err
	case misencoded(err):
		return flat(http.StatusBadRequest, "the request's body is not compressed as its Content-Encoding header says")
	case tooLong:
		return s.bodyTooLong()
	case errors.Is(err, os.ErrDeadlineExceeded):
		return flat(http.StatusRequestTimeout, "the request's body did not arrive in time")
	default:
		return flat(http.StatusBadRequest, "the request's body could not be read to its end")
	}
}
