package client

import (
	"net/http"
	"net/url"
	"slices"
	"strings"
)

// A node refuses to match a path that a service could read in several ways, which takes Unicode's tables to
// find out. A Guard matches only paths that are plain beyond doubt, and leaves the others to a node.

// maxLocalTarget bounds the method and path that a Guard admits by itself, in bytes. A node's limit on
// headers bounds the others, so each open request fits into a message.
const maxLocalTarget = 8 << 10

// pathOf returns the request's path as the client has sent it, or "" if a header cannot carry that.
func pathOf(r *http.Request) string {
	// URL.EscapedPath would turn an encoded slash into a real one if the path also has an unusual character.
	raw := r.URL.RawPath
	if decoded, err := url.PathUnescape(raw); raw == "" || err != nil || decoded != r.URL.Path {
		return r.URL.EscapedPath()
	}
	if strings.Contains(raw, " ") {
		return ""
	}
	return raw
}

// match is the result of comparing a path with patterns.
type match int

const (
	differs match = iota
	undecided
	matches
)

// requestPath parses a path at most once, and not at all if no pattern asks about it.
type requestPath struct {
	text   string
	parsed bool
	// segments are decoded. If the path is doubtful, they end before the first one that is.
	segments []string
	doubtful bool
}

func (p *requestPath) parse() {
	rest, absolute := strings.CutPrefix(p.text, "/")
	p.parsed, p.doubtful = true, !absolute || strings.Contains(rest, " ")
	if p.doubtful || rest == "" {
		return
	}
	p.segments = strings.Split(strings.TrimSuffix(rest, "/"), "/")
	for i, segment := range p.segments {
		decoded, err := url.PathUnescape(segment)
		if err != nil || strings.Trim(decoded, ". ") == "" || strings.ContainsFunc(decoded, isDoubtful) {
			p.segments, p.doubtful = p.segments[:i], true
			return
		}
		p.segments[i] = decoded
	}
}

func isDoubtful(r rune) bool {
	return r < ' ' || r > '~' || r == '/' || r == '\\' || r == ';' || r == '%' || r == '?' || r == '#'
}

// coveredBy reports whether the path is that of a pattern, or below it.
func (p *requestPath) coveredBy(patterns [][]string) match {
	if !p.parsed && len(patterns) > 0 {
		p.parse()
	}
	for _, pattern := range patterns {
		known := min(len(pattern), len(p.segments))
		same := slices.EqualFunc(pattern[:known], p.segments[:known], func(want, segment string) bool { return want == "*" || want == segment })
		switch {
		case same && p.doubtful:
			return undecided
		case same && known == len(pattern):
			return matches
		}
	}
	return differs
}

// isPublic reports whether a request needs no credential.
func (t *terms) isPublic(o *openRequest, path *requestPath) match {
	if t.Preflight && o.preflight {
		return matches
	}
	return path.coveredBy(t.Public)
}

// passesAnybody reports whether the terms alone admit a request.
func (t *terms) passesAnybody(o *openRequest) bool {
	return t.Observed || t.isPublic(o, &requestPath{text: o.path}) == matches
}

// admit returns the index of the first of a caller's positions whose rule admits the request, if the Guard
// can tell. Some rule must also admit an overriding method. If path is nil, only rules without paths count.
func (t *terms) admit(positions []int, o *openRequest, path *requestPath) (index int, ok bool) {
	if o.override != "" {
		if _, ok := t.firstRule(positions, o.override, path); !ok {
			return 0, false
		}
	}
	return t.firstRule(positions, o.method, path)
}

func (t *terms) firstRule(positions []int, method string, path *requestPath) (index int, ok bool) {
	for i, position := range positions {
		if position < 0 || position >= len(t.Rules) {
			break
		}
		rule := t.Rules[position]
		if rule.Methods != nil && !slices.Contains(rule.Methods, method) && (method != http.MethodHead || !slices.Contains(rule.Methods, http.MethodGet)) {
			continue
		}
		if rule.Paths == nil {
			return i, true
		}
		if path == nil {
			continue
		}
		if covered := path.coveredBy(rule.Paths); covered != differs {
			return i, covered == matches
		}
	}
	return 0, false
}
