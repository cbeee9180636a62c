package httpapi

import (
	"bytes"
	"compress/flate"
	"compress/gzip"
	"compress/zlib"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
)

func packed(t *testing.T, pack func(io.Writer) io.WriteCloser, text string) string {
	t.Helper()
	var b bytes.Buffer
	w := pack(&b)
	if _, err := io.WriteString(w, text); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func gzipped(t *testing.T, text string) string {
	return packed(t, func(w io.Writer) io.WriteCloser { return gzip.NewWriter(w) }, text)
}

func zlibbed(t *testing.T, text string) string {
	return packed(t, func(w io.Writer) io.WriteCloser { return zlib.NewWriter(w) }, text)
}

func deflated(t *testing.T, text string) string {
	return packed(t, func(w io.Writer) io.WriteCloser {
		f, err := flate.NewWriter(w, flate.DefaultCompression)
		if err != nil {
			t.Fatal(err)
		}
		return f
	}, text)
}

// encoded returns a request of a golden file whose body has a Content-Encoding.
func encoded(request, encoding, body string) string {
	return request + "\nContent-Type: application/json\nContent-Encoding: " + encoding + "\n\n" + body
}

func TestABodyMayBeCompressed(t *testing.T) {
	address := serve(t, Config{})
	const user = `{"password":"s3krit-password","roles":["r1"]}`
	for _, c := range []struct{ encoding, body string }{
		{"gzip", gzipped(t, user)}, {"GZip", gzipped(t, user)}, {"x-gzip", gzipped(t, user)},
		{"deflate", zlibbed(t, user)}, {"deflate", deflated(t, user)}, {"identity", user}, {"", user},
	} {
		a := exchange(t, address, encoded("PUT /_security/user/mary", c.encoding, c.body))
		if a.status != http.StatusOK {
			t.Errorf("%s: %d %s", c.encoding, a.status, a.body)
		}
	}
	chunked := gzipped(t, "")
	for name, body := range map[string]string{"no bytes": "0\r\n\r\n", "nothing, compressed": fmt.Sprintf("%x\r\n%s\r\n0\r\n\r\n", len(chunked), chunked)} {
		if a := send(t, address, "POST", createToken+"Content-Encoding: gzip\r\nTransfer-Encoding: chunked\r\n\r\n"+body); a.status != http.StatusOK {
			t.Errorf("%s: %d %s", name, a.status, a.body)
		}
	}
}

func TestABackupMayBeCompressed(t *testing.T) {
	w := newWorld()
	address := serve(t, w.with(Config{}))
	if a := exchange(t, address, encoded("POST /_jeton/backup/_restore", "gzip", gzipped(t, unlocked+w.backup()))); a.status != http.StatusOK {
		t.Errorf("%d %s", a.status, a.body)
	}
	if a := exchange(t, address, encoded("POST /_jeton/backup/_restore", "gzip", gzipped(t, w.backup())[:40])); a.status != http.StatusBadRequest {
		t.Errorf("cut short: %d %s", a.status, a.body)
	}
}

func TestTheSizeLimitAppliesToTheDecompressedBody(t *testing.T) {
	address := serve(t, Config{MaxContentLength: 4 << 10})
	bomb := gzipped(t, strings.Repeat(" ", 3<<20))
	for name, request := range map[string]string{
		"gzip":    encoded("PUT /_security/user/mary", "gzip", bomb),
		"deflate": encoded("PUT /_security/user/mary", "deflate", zlibbed(t, strings.Repeat(" ", 4<<10+1))),
	} {
		a := exchange(t, address, request)
		if a.status != http.StatusRequestEntityTooLarge || !strings.Contains(a.body, "longer than the [4096] bytes that http.max_content_length allows") {
			t.Errorf("%s: %d %s", name, a.status, a.body)
		}
	}
}

func TestABodyThatCannotBeDecompressedIsRefused(t *testing.T) {
	address := serve(t, Config{})
	good := gzipped(t, `{"password":"s3krit-password","roles":["r1"]}`)
	for _, c := range []struct {
		encoding, body string
		status         int
		reason         string
	}{
		{"br", "{}", 415, "Content-Encoding header [br] is not supported: send the body as it is, or as gzip or deflate"},
		{"gzip, br", "{}", 415, "Content-Encoding header [gzip, br] is not supported: send the body as it is, or as gzip or deflate"},
		{"gzip", `{"roles":[]}`, 400, "the request's body is not compressed as its Content-Encoding header says"},
		{"gzip", good[:len(good)-8] + "12345678", 400, "the request's body is not compressed as its Content-Encoding header says"},
		{"deflate", "\xff\xff\xff", 400, "the request's body is not compressed as its Content-Encoding header says"},
		{"gzip", good[:20], 400, "the request's body could not be read to its end"},
	} {
		a := exchange(t, address, encoded("PUT /_security/user/mary", c.encoding, c.body))
		if a.status != c.status || !strings.Contains(a.body, c.reason) {
			t.Errorf("%s %q: %d %s", c.encoding, c.body, a.status, a.body)
		}
	}
}
