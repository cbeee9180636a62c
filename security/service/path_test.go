package service

import (
	"net/url"
	"path"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/text/unicode/norm"
)

func covers(pattern, target string) bool {
	return Compile(Service{Public: []string{pattern}}).IsPublic(Request{Target: target})
}

// targets has, by pattern, the request targets that it covers and those that it does not.
var targets = map[string]struct{ covered, others []string }{
	"/": {
		[]string{"/", "/a", "/a/", "/?a=/../", "/a(b)/it's", "/caf%C3%A9", "/caf%E9", "/100%25", "/a.b/.c/d..", "/a%20b", "/a:b@c,d=e&f+g"},
		[]string{
			"", "a", "*", "?a", "http://host/", "//", "//a", "/a//", "/a//b", "/.", "/..", "/a/./b", "/a/../b", "/a/...", "/a;b", `/a\b`, "/a\x00", "/a b", "/a#b",
			"/%2e", "/%2E%2e", "/.%2e", "/..%20", "/a%2Fb", "/a%5Cb", "/a%3Bb", "/a%00", "/a%0A", "/%", "/%zz", "/%u002e",
			"/%252e%252e", "/a%25252Fb", "/%25%32%65", "/%25u002e", "/a%252525252F", "/a%252f%CC%87",
			"/%C0%AE%C0%AE", "/a%C0%AFb", "/a%C1%9Cb", "/a%E0%80%AFb", "/a%E0%81%9Cb", "/a%F0%80%80%AFb",
			"/\uFF0E\uFF0E", "/\u2025", "/\uFE30", "/a\uFF0Fb", "/a%EF%BC%BCb", "/\u2100", "/a\u037Eb", "/a\uFE14", "/a\uFF052Fb",
			"/..%3F", "/..%23a", "/..%253F",
		},
	},
	"/orders": {
		[]string{"/orders", "/orders/", "/orders/1", "/orders?admin", "/%6Frders", "/orders/what%3F", "/orders/%23/a"},
		[]string{"/", "/orders-admin", "/Orders", "/order", "/orders.json", "/orders%3F", "/a/orders", "/%256Frders", "/?/orders", "/orders/../admin", "/orders/%3F/.."},
	},
	"/orders/": {[]string{"/orders", "/orders/1"}, []string{"/orders2"}},
	"/tags/*":  {[]string{"/tags/a", "/tags/*", "/tags/c%23", "/tags/a/b"}, []string{"/tags", "/tags/", "/tags/%3F"}},
	"/orders/*/invoice": {
		[]string{"/orders/7/invoice", "/orders/caf%C3%A9/invoice/2"},
		[]string{"/orders/invoice", "/orders//invoice", "/orders/7/8/invoice", "/orders/7%2F8/invoice", "/orders/../invoice", "/orders/7%3F/invoice", "/orders/7?/invoice"},
	},
	"/café": {[]string{"/café", "/caf%c3%a9/menu"}, []string{"/cafe"}},
}

func TestAPatternCoversOnlyPlainPathsBelowIt(t *testing.T) {
	for pattern, c := range targets {
		for want, list := range map[bool][]string{true: c.covered, false: c.others} {
			for _, target := range list {
				if covers(pattern, target) != want {
					t.Errorf("%s covers %q: %t", pattern, target, !want)
				}
			}
		}
	}
}

func replacing(pattern string, with func(string) string) func(string) string {
	re := regexp.MustCompile(pattern)
	return func(p string) string { return re.ReplaceAllStringFunc(p, with) }
}

func by(text string) func(string) string { return func(string) string { return text } }

// readings are the steps that servers and frameworks take on a path. They share no code with ParsePath.
var readings = []func(string) string{
	replacing(`%[0-9a-fA-F]{2}`, func(e string) string { p, _ := url.PathUnescape(e); return p }),
	replacing(`%u[0-9a-fA-F]{4}`, func(e string) string { code, _ := strconv.ParseInt(e[2:], 16, 32); return string(rune(code)) }), // IIS
	replacing(`(?s)[?#].*`, by("")),         // parsed again
	replacing(`(?s)\x00.*`, by("")),         // a string in C
	replacing(`;[^/]*`, by("")),             // Tomcat
	replacing(`\\`, by("/")),                // Windows, and the URL standard
	replacing(`[\t\r\n]`, by("")),           // the URL standard
	replacing(` +(/|$)`, strings.TrimSpace), // Windows
	norm.NFKC.String,
	path.Clean,
	func(p string) string { // a lenient decoder of UTF-8
		for _, c := range []byte(`./\;`) {
			for _, lead := range []string{string([]byte{0xC0 | c>>6}), string([]byte{0xE0, 0x80 | c>>6}), string([]byte{0xF0, 0x80, 0x80 | c>>6})} {
				p = strings.ReplaceAll(p, lead+string([]byte{0x80 | c&0x3F}), string(c))
			}
		}
		return p
	},
}

// Whatever passes a pattern is still below it after any sequence of readings.
func FuzzAPathStaysBelowItsPattern(f *testing.F) {
	for _, c := range targets {
		for _, target := range append(c.covered, c.others...) {
			f.Add(strings.TrimPrefix(target, "/"), []byte{0, 0, 1, 10, 8, 0, 2, 3, 4, 5, 6, 7})
		}
	}
	below := map[string]*regexp.Regexp{"/a": regexp.MustCompile(`^/a(/|$)`), "/a/*/b": regexp.MustCompile(`^/a/[^/]+/b(/|$)`)}
	f.Fuzz(func(t *testing.T, text string, steps []byte) {
		for pattern, isBelow := range below {
			for _, target := range []string{"/" + text, "/a/" + text, "/a/" + text + "/b"} {
				if !covers(pattern, target) {
					continue
				}
				read, _, _ := strings.Cut(target, "?")
				read = readings[0](read) // every server decodes once
				for _, step := range steps[:min(len(steps), 16)] {
					if read = readings[int(step)%len(readings)](read); !isBelow.MatchString(path.Clean(read)) {
						t.Fatalf("%s covers %q, which a service can read as %q", pattern, target, read)
					}
				}
			}
		}
	})
}
