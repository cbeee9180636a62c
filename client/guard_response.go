package client

import (
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// A ruling is a response that the middleware sends in place of the handler's.
type ruling struct {
	status  int
	message string
}

// These end a request that was passed on. Neither status makes a load balancer count a failed server, or
// a client repeat the request, as a reset, a 401 or a 503 would.
var (
	accessRevoked = &ruling{http.StatusForbidden,
		"The caller's access was revoked while this request was open. The request may have been carried out."}
	accessUnconfirmed = &ruling{http.StatusInternalServerError,
		"The guard could no longer confirm the caller's access while this request was open. The request may have been carried out."}
)

// grpcCodes has gRPC's code for the status of each ruling.
var grpcCodes = map[int]string{
	http.StatusUnauthorized:                "16", // Unauthenticated
	http.StatusForbidden:                   "7",  // PermissionDenied
	http.StatusRequestHeaderFieldsTooLarge: "8",  // ResourceExhausted
	http.StatusInternalServerError:         "2",  // Unknown
	http.StatusServiceUnavailable:          "14", // Unavailable
}

// isGRPC does not count gRPC-Web, whose clients read an ordinary response.
func isGRPC(r *http.Request) bool {
	if r.ProtoMajor != 2 {
		return false
	}
	kind := r.Header.Get("Content-Type")
	return strings.HasPrefix(kind, "application/grpc") && !strings.HasPrefix(kind, "application/grpc-web")
}

// writeText states the length, so that the response is complete once it is flushed.
func (u *ruling) writeText(w http.ResponseWriter) {
	h, body := w.Header(), u.message+"\n"
	h.Set("Content-Type", "text/plain; charset=utf-8")
	h.Set("Content-Length", strconv.Itoa(len(body)))
	h.Set("X-Content-Type-Options", "nosniff")
	w.WriteHeader(u.status)
	_, _ = io.WriteString(w, body)
}

// writeGRPC writes a trailers-only response. It keeps the HTTP status, which proxies log and act on.
func (u *ruling) writeGRPC(w http.ResponseWriter) {
	w.Header().Set("Content-Type", "application/grpc")
	u.setGRPCStatus(w.Header(), "")
	w.WriteHeader(u.status)
}

func (u *ruling) setGRPCStatus(h http.Header, prefix string) {
	h.Set(prefix+"Grpc-Status", grpcCodes[u.status])
	h.Set(prefix+"Grpc-Message", u.message)
}

// maxUnreadBody is how much of a body net/http discards by itself, if it keeps the connection.
const maxUnreadBody = 256 << 10

// writeRefusal responds to a request that is not passed on.
func writeRefusal(w http.ResponseWriter, r *http.Request, status int) {
	refusal := ruling{status, http.StatusText(status)}
	switch {
	case isGRPC(r):
		refusal.writeGRPC(w)
	case r.ProtoMajor == 1 && r.ContentLength != 0 && (r.Close || r.ContentLength < 0 || r.ContentLength >= maxUnreadBody):
		w.Header().Set("Connection", "close")
		refusal.writeText(w)
		if control := http.NewResponseController(w); control.Flush() == nil {
			linger(r.Body, control.SetReadDeadline)
		}
	default:
		refusal.writeText(w)
	}
}

const (
	// lingerTime bounds how long an unwanted upload is discarded, and lingerPause each wait for more of it.
	lingerTime  = 30 * time.Second
	lingerPause = 2 * time.Second
)

// linger discards the rest of an upload. Closing a connection with unread data resets it, and a client that
// is still sending would see a broken pipe instead of the response.
func linger(upload io.Reader, setDeadline func(time.Time) error) {
	buffer := make([]byte, 16<<10)
	for end := time.Now().Add(lingerTime); time.Now().Before(end) && setDeadline(time.Now().Add(lingerPause)) == nil; {
		if _, err := upload.Read(buffer); err != nil {
			return
		}
	}
}

// serveCopy calls a handler with a copy of the server's request. It removes the temporary files of a
// multipart form afterwards, which net/http does only for the original.
func serveCopy(next http.Handler, w http.ResponseWriter, r *http.Request) {
	if r.MultipartForm == nil { // otherwise the files belong to whoever has parsed the form
		defer func() {
			if r.MultipartForm != nil {
				_ = r.MultipartForm.RemoveAll()
			}
		}()
	}
	next.ServeHTTP(w, r)
}
