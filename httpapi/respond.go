package httpapi

import (
	"bytes"
	"cmp"
	"io"
	"net/http"
	"strconv"
	"sync"

	"github.com/labstack/echo/v4"

	"jeton/internal/text/safetext"
)

// answer is what a handler returns: JSON, text or a stream.
type answer struct {
	status int
	json   any
	text   string                // used when json is nil
	kind   string                // of text; "" is textType
	stream func(io.Writer) error // instead of both
	long   bool                  // json is an object that is sent while it is written
}

func ok(v any) answer { return answer{status: http.StatusOK, json: v} }

func long(o object) answer { return answer{status: http.StatusOK, json: o, long: true} }

func plain(status int, text string) answer { return answer{status: status, text: text} }

// acknowledged is the response to a change that returns nothing else.
type acknowledged struct {
	Acknowledged bool `json:"acknowledged"`
}

// manyMembers make an object long. A buffer for all of it would cost more for each member the more
// there are.
const manyMembers = 256

// respond writes a response in the format that the client asked for.
func respond(c echo.Context, r *request, a answer) error {
	if a.stream != nil {
		return sendStream(c, a.status, textType, a.stream)
	}
	if o, ok := a.json.(object); ok && len(o) > manyMembers && a.status == http.StatusOK {
		a.long = true
	}
	if a.long && !r.pretty && r.filter.empty() {
		return sendStream(c, a.status, r.media.contentType(), a.json.(object).send)
	}
	if a.json == nil {
		if a.kind == "" {
			a.text = safetext.Lines(a.text)
		}
		write(c, a.status, cmp.Or(a.kind, textType), []byte(a.text))
		return nil
	}
	buffer := responseBuffers.Get().(*bytes.Buffer)
	defer recycle(buffer)
	doc, err := encodeIn(buffer, a.json)
	if err != nil {
		return err
	}
	if a.status >= http.StatusBadRequest { // a 404 may list the names that it did not find
		doc = []byte(r.redact(string(doc)))
	}
	write(c, a.status, r.media.contentType(), r.layOut(r.filter.apply(doc)))
	return nil
}

var responseBuffers = sync.Pool{New: func() any { return new(bytes.Buffer) }}

// maxRecycled is the size of the largest buffer in responseBuffers. net/http copies so short a response at once,
// whereas HTTP/2 may still read a longer response after a failed Write has returned.
const maxRecycled = 2 << 10

func recycle(buffer *bytes.Buffer) {
	if buffer.Cap() <= maxRecycled {
		clear(buffer.Bytes()) // the response may have had a secret
		buffer.Reset()
		responseBuffers.Put(buffer)
	}
}

func (r *request) layOut(doc []byte) []byte {
	if r.pretty {
		return prettyPrint(doc)
	}
	return doc
}

// write sends a whole response, so that a HEAD has the length of its GET. It ignores errors,
// which mean that the client has disconnected.
func write(c echo.Context, status int, contentType string, body []byte) {
	c.Response().Header().Set("Content-Length", strconv.Itoa(len(body)))
	_ = c.Blob(status, contentType, body)
}
