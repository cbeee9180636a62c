package guards_test

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"

	"jeton/internal/testing/testkit"
)

// framed is an HTTP/2 connection on which a test writes its own frames. It accepts no body of a response, so a
// request that gets one stays open.
type framed struct {
	*http2.Framer
	t    *testing.T
	wire wire
	last uint32 // of its streams
	// What the guard has announced: the window of each new stream, and what is left of the connection's.
	stream, connection int
	statuses           []string
}

func (g guardPorts) dialFramed() *framed {
	w := g.dial()
	_ = w.SetDeadline(time.Time{})
	f := &framed{Framer: http2.NewFramer(w, w.in), t: g.t, wire: w, connection: 65535}
	f.ReadMetaHeaders = hpack.NewDecoder(4096, nil)
	_, _ = io.WriteString(w, http2.ClientPreface)
	_ = f.WriteSettings(http2.Setting{ID: http2.SettingInitialWindowSize})
	f.settle()
	return f
}

// post begins an upload. The further arguments are the names and values of headers.
func (f *framed) post(path string, headers ...string) {
	var block bytes.Buffer
	encoder := hpack.NewEncoder(&block)
	fields := append([]string{":method", http.MethodPost, ":scheme", "http", ":authority", "orders.example", ":path", path}, headers...)
	for i := 0; i < len(fields); i += 2 {
		_ = encoder.WriteField(hpack.HeaderField{Name: fields[i], Value: fields[i+1], Sensitive: true})
	}
	f.last += 1 + f.last%2
	_ = f.WriteHeaders(http2.HeadersFrameParam{StreamID: f.last, BlockFragment: block.Bytes(), EndHeaders: true})
	f.settle()
}

// send adds to the latest upload, whatever the windows allow.
func (f *framed) send(size int) {
	const frameSize = 16 << 10
	for range size / frameSize {
		_ = f.WriteData(f.last, false, make([]byte, frameSize))
	}
	f.connection -= size
}

// settle reads until the guard is silent, and reports whether the connection is still open.
func (f *framed) settle() (open bool) {
	for {
		_ = f.wire.SetReadDeadline(time.Now().Add(time.Second))
		frame, err := f.ReadFrame()
		switch frame := frame.(type) {
		case nil:
			return errors.Is(err, os.ErrDeadlineExceeded)
		case *http2.SettingsFrame:
			if window, ok := frame.Value(http2.SettingInitialWindowSize); ok {
				f.stream = int(window)
				_ = f.WriteSettingsAck()
			}
		case *http2.WindowUpdateFrame:
			if frame.StreamID == 0 {
				f.connection += int(frame.Increment)
			}
		case *http2.MetaHeadersFrame:
			f.statuses = append(f.statuses, frame.PseudoValue("status"))
		case *http2.GoAwayFrame:
			return false
		}
	}
}

func (f *framed) wantWindows(stream, connection int) {
	f.t.Helper()
	if !f.settle() || f.stream != stream || f.connection != connection {
		f.t.Fatalf("the windows are %d and %d after %q, want %d and %d on an open connection", f.stream, f.connection, f.statuses, stream, connection)
	}
}

func TestAGuardWidensItsWindowsOnceItHasAdmittedACaller(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t)
		f := s.guard().dialFramed()
		f.post("/public/echo")
		f.post("/echo", "authorization", "Bearer wrong")
		f.wantWindows(64<<10, 256<<10)

		f.post("/", "authorization", "Bearer "+s.web)
		f.send(64 << 10)
		f.wantWindows(4<<20, 64<<20)
		f.send(4 << 20)
		f.wantWindows(4<<20, 64<<20) // the service has read it all
	})
}

func TestTheWindowsOfALoadBalancerStayNarrow(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t)
		f := s.guard("--trusted-proxies", "127.0.0.0/8").dialFramed()
		f.post("/echo", "authorization", "Bearer "+s.web)
		f.wantWindows(64<<10, 1<<20)
	})
}

func TestAnUnauthenticatedClientCannotSendMoreThanItsWindow(t *testing.T) {
	t.Parallel()
	for name, headers := range map[string][]string{
		"the guard refuses the request":         nil,
		"net/http refuses it without the guard": {"te", "gzip"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			testkit.Virtual(t, func(t *testing.T) {
				f := newShop(t).guard().dialFramed()
				f.post("/", headers...)
				f.send(64 << 10)
				f.wantWindows(64<<10, 192<<10)

				if f.send(16 << 10); f.settle() {
					t.Error("the connection is still open")
				}
			})
		})
	}
}

func TestAnUnauthenticatedClientCannotExceedTheWindowOfItsConnection(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		f := newShop(t).guard().dialFramed()
		for range 4 {
			f.post("/")
			f.send(64 << 10)
		}
		f.post("/")
		f.wantWindows(64<<10, 0)

		if f.send(16 << 10); f.settle() {
			t.Error("the connection is still open")
		}
	})
}

func TestAnUnauthenticatedClientCannotKeepManyMalformedRequestsOpen(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		f := newShop(t).guard().dialFramed()
		for range 20 {
			f.post("/public/echo")
		}
		for range 4 {
			f.post("/", "te", "gzip")
		}
		f.wantWindows(64<<10, 256<<10)

		f.post("/", "te", "gzip")
		testkit.Eventually(t, "the end of the connection", func() bool { return !f.settle() })
	})
}

func TestAStoppingGuardFinishesAPublicUploadOnABusyConnection(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		g := newShop(t).guard()
		f := g.dialFramed()
		f.post("/public")
		upload := f.last

		go g.Stop()
		testkit.Eventually(t, "the GOAWAY", func() bool { return !f.settle() })
		for range 6 { // these requests have crossed the GOAWAY
			f.post("/public")
		}
		_ = f.WriteData(upload, true, []byte("the rest"))
		if f.settle(); strings.Join(f.statuses, " ") != "200" {
			t.Errorf("the responses are %q, want only the upload's 200", f.statuses)
		}
	})
}

// The large headers and bodies of the responses reach the connection in pieces, between which no frame may be added.
func TestLargeRequestsPassWithNarrowAndWithWideWindows(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t)
		cookie, upload := strings.Repeat("\\", 40<<10), strings.Repeat("x", 5<<20)
		service := testkit.Serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			w.Header().Set("Set-Cookie", cookie)
			_, _ = w.Write(body)
		}))
		g, transport := s.guard("--upstream", service.URL), newTransport(t, 2)
		for _, step := range []struct{ path, body string }{{"/public", upload}, {"/", ""}, {"/", upload}} {
			request, _ := http.NewRequestWithContext(testkit.Within(t, testkit.Patience), http.MethodPost, "http://"+g.address+step.path, strings.NewReader(step.body))
			request.Header.Set("Authorization", "Bearer "+s.web)
			response, err := transport.RoundTrip(request)
			if err != nil {
				t.Fatal(err)
			}
			body, err := io.ReadAll(response.Body)
			if _ = response.Body.Close(); string(body) != step.body || response.Header.Get("Set-Cookie") != cookie {
				t.Errorf("%s: %s with %d of %d bytes, %v", step.path, response.Status, len(body), len(step.body), err)
			}
		}
	})
}
