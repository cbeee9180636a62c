package service

import (
	"net/url"
	"path"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/text/unicode/norm"

	"jeton/internal/testing/testkit"
)

func covers(pattern, target string) bool {
	return Compile(Service{Public: []string{pattern}}).IsPublic(Request{Target: target})
}

func TestAPatternCoversOnlyPlainPathsBelowIt(t *testing.T) {
	for pattern, c := range testkit.Targets {
		for want, list := range map[bool][]string{true: c.Covered, false: c.Others} {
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
	for _, c := range testkit.Targets {
		for _, target := range append(c.Covered, c.Others...) {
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
