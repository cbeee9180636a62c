package commandtest

import (
	"io"
	"net/http"
	"net/http/httputil"
	"net/url"
	"regexp"
	"strings"

	"jeton/internal/testing/testkit"
)

// Through returns a terminal whose commands reach a node through a proxy, in which edit changes each response.
func (at Terminal) Through(nodeURL string, transport http.RoundTripper, edit func(r *http.Response, body string) string) Terminal {
	target, _ := url.Parse(nodeURL) // a running node's URL is valid
	proxy := testkit.Serve(at.T, &httputil.ReverseProxy{
		Transport: transport,
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(target)
			r.Out.Header.Del("Accept-Encoding")
		},
		ModifyResponse: func(r *http.Response) error {
			defer r.Body.Close()
			body, err := io.ReadAll(r.Body)
			r.Header.Del("Content-Length")
			r.Body = io.NopCloser(strings.NewReader(edit(r, string(body))))
			return err
		},
	})
	return at.With("JETON_URL=" + proxy.URL)
}

var jsonString = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)

// Reword is an edit that replaces every string of several words.
func Reword(_ *http.Response, body string) string {
	return jsonString.ReplaceAllStringFunc(body, func(text string) string {
		if strings.Contains(text, " ") {
			return `"reworded"`
		}
		return text
	})
}
