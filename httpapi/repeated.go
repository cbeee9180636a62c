package httpapi

import (
	"bytes"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/labstack/echo/v4"

	"jeton/security"
)

const authenticatePath = "/_security/_authenticate"

// sent is a response that can be sent again as it is, but for its date and the request's id.
type sent struct {
	header      http.Header
	head        []byte // status line and header in HTTP/1.1, without the empty line
	body        []byte
	observation Observation
}

// maxKept bounds a kept response, in bytes: thousands are kept, and a user's metadata may be large.
const maxKept = 8 << 10

// recall returns the response to an identical earlier request, and counts this request.
// It returns nil if there is none that is still valid.
func (s *server) recall(hr *http.Request, start time.Time) *sent {
	if !repeatable(hr) || s.log.Enabled(hr.Context(), slog.LevelDebug) {
		return nil
	}
	again, ok := s.security.Recall(hr.RequestURI, hr.Header.Get("Accept"), hr.Header.Get("Authorization")).(*sent)
	if !ok {
		return nil
	}
	o := again.observation
	o.Took = time.Since(start)
	s.observe(o)
	return again
}

// ServeHTTP implements http.Handler.
func (h *Handler) ServeHTTP(w http.ResponseWriter, hr *http.Request) {
	again := h.server.recall(hr, time.Now())
	if again == nil {
		h.server.security.Throttle(hr.Header.Get("Authorization"))
		h.router.ServeHTTP(w, hr)
		return
	}
	maps.Copy(w.Header(), again.header)
	w.Header()[requestIDHeader] = []string{requestID(hr.Header)}
	if len(again.body) == 0 {
		w.WriteHeader(http.StatusOK)
	} else {
		_, _ = w.Write(again.body) // an error means that the client has disconnected
	}
}

// AppendRepeated appends the response of ServeHTTP in HTTP/1.1, if the request repeats an earlier
// one whose response is still valid. Otherwise it returns nil. It never blocks.
func (h *Handler) AppendRepeated(b []byte, hr *http.Request) []byte {
	now := time.Now()
	again := h.server.recall(hr, now)
	if again == nil {
		return nil
	}
	b = append(b, again.head...)
	b = append(append(b, requestIDHeader+": "...), requestID(hr.Header)...)
	b = now.UTC().AppendFormat(append(b, "\r\nDate: "...), http.TimeFormat)
	return append(append(b, "\r\n\r\n"...), again.body...)
}

// repeatable reports whether the answer depends only on the credential, the URI and Accept.
func repeatable(hr *http.Request) bool {
	h := hr.Header
	if hr.Method != http.MethodGet || hr.ContentLength != 0 || len(h["Authorization"]) != 1 || len(h["Accept"]) > 1 {
		return false
	}
	switch hr.URL.Path {
	case authenticatePath:
		return h[opaqueIDHeader] == nil && h[canonicalRunAs] == nil
	case gatewayPath: // see requirementOf
		return !slices.ContainsFunc(h[forwardedURIHeader], func(uri string) bool { return strings.Contains(uri, "?") })
	}
	return false
}

// remember keeps a response for recall. basis is from before the request was looked at.
func (s *server) remember(c echo.Context, r *request, basis security.Basis, o Observation) {
	hr, response := c.Request(), c.Response()
	// Whether a user of the node's own file may pass a gateway also depends on the lease.
	byFile := r.read == security.ReadByFile && r.route != &gatewayRoute
	if !repeatable(hr) || response.Status != http.StatusOK || r.read != security.ReadByLease && !byFile {
		return
	}
	header := response.Header().Clone()
	delete(header, requestIDHeader)
	delete(header, "Connection") // the node may be stopping
	head := bytes.NewBufferString("HTTP/1.1 200 OK\r\nContent-Length: " + strconv.Itoa(len(r.sent)) + "\r\n")
	_ = header.WriteSubset(head, map[string]bool{"Content-Length": true}) // a buffer takes everything
	if head.Len()+len(r.sent) > maxKept {
		return
	}
	s.security.Remember(basis, r.who, &sent{header, head.Bytes(), r.sent, o}, hr.RequestURI, hr.Header.Get("Accept"), hr.Header.Get("Authorization"))
}
