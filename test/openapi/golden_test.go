package openapi

import (
	"encoding/json"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// otherSpellings are the golden requests that get a 200 although the document does not offer their
// form: a string for a list or a boolean, a number for a string, null, or upper case.
var otherSpellings = []string{
	"accounts.golden/an account whose enabled is a string",
	"cluster.golden/cat nodes with every documented parameter",
	"cluster.golden/parameter values are case-insensitive",
	"issuers.story/a trust",
	"issuers.story/the same trust again",
	"oauth.golden/null counts as not sent",
	"privileges.golden/PUT creates application privileges",
	"privileges.golden/has_privileges with a body in GET",
	"roles.golden/PUT creates a role",
	"roles.golden/a bulk delete of one role",
	"roles.golden/a bulk put with an invalid role",
	"tokenlife.golden/an expiration of null counts as none",
	"tokens.golden/the cache of all tokens by no name",
	"users.golden/POST replaces it",
}

// httpapi's tests show that the golden responses are the real ones.
func TestTheGoldenExchangesFollowTheDocument(t *testing.T) {
	for _, e := range goldenExchanges() {
		t.Run(e.name, func(t *testing.T) {
			if e.input(strict()) == nil {
				if e.status < http.StatusBadRequest && e.method != http.MethodOptions {
					t.Errorf("%s %s is not described", e.method, e.url.Path)
				}
				return
			}
			if err := e.checkResponse(t.Context()); err != nil {
				t.Errorf("%.600v", err)
			}
			if e.status >= http.StatusBadRequest { // the request may be invalid on purpose
				return
			}
			switch err, other := e.checkRequest(t.Context()), slices.Contains(otherSpellings, e.name); {
			case err != nil && !other:
				t.Errorf("%.600v", err)
			case err == nil && other:
				t.Error("the request is valid: remove it from otherSpellings")
			}
		})
	}
}

func TestEveryOperationSucceedsInAGoldenExchange(t *testing.T) {
	shown := map[string]bool{}
	for _, e := range goldenExchanges() {
		if in := e.input(strict()); in != nil && e.status == http.StatusOK {
			shown[in.Route.Operation.OperationID] = true
		}
	}
	for path, item := range strict().Paths.Map() {
		for method, operation := range item.Operations() {
			if !shown[operation.OperationID] && !hasGenericRoute(path) {
				t.Errorf("add an exchange for %s %s to httpapi/testdata", method, path)
			}
		}
	}
}

// goldenExchanges reads the format that httpapi/golden_test.go describes.
func goldenExchanges() (all []exchange) {
	const dir = "../../httpapi/testdata/"
	for _, file := range slices.Concat(must(filepath.Glob(dir+"*.golden")), must(filepath.Glob(dir+"*.story"))) {
		for _, block := range strings.Split("\n"+string(must(os.ReadFile(file))), "\n=== ")[1:] {
			name, rest, _ := strings.Cut(block, "\n")
			request, response, _ := strings.Cut(rest, "\n--- ")
			e := exchange{name: filepath.Base(file) + "/" + name}
			var line, status, uri string
			line, e.request = readMessage(request)
			status, e.message = readMessage(withSampleValues(response))
			e.method, uri, _ = strings.Cut(line, " ")
			e.status = must(strconv.Atoi(status))
			var err error
			if e.url, err = url.ParseRequestURI(uri); err != nil && e.status >= http.StatusBadRequest {
				continue
			}
			all = append(all, normalized(e))
		}
	}
	return all
}

func readMessage(text string) (firstLine string, m message) {
	head, body, _ := strings.Cut(text, "\n\n")
	lines := strings.Split(strings.TrimRight(head, "\n"), "\n")
	m = message{http.Header{}, []byte(strings.TrimRight(body, "\n"))}
	for _, line := range lines[1:] {
		if name, value, _ := strings.Cut(line, ": "); value != "none" {
			m.header.Add(name, value)
		}
	}
	return lines[0], m
}

// withSampleValues replaces each … of a response. A time also does for any other string.
var withSampleValues = strings.NewReplacer(`"…"`, `"2026-01-01T00:00:00Z"`, `":…`, `":1`).Replace

var bareFlag = regexp.MustCompile(`(^|&)(\w+)=?($|&)`)

// normalized adds what a golden file leaves out, and applies what the document says in words.
func normalized(e exchange) exchange {
	for bareFlag.MatchString(e.url.RawQuery) {
		e.url.RawQuery = bareFlag.ReplaceAllString(e.url.RawQuery, "$1$2=true$3")
	}
	for _, m := range []message{e.request, e.message} {
		if strings.Contains(m.header.Get("Content-Type"), "vnd.elasticsearch+json") {
			m.header.Set("Content-Type", "application/json")
		}
	}
	if e.header.Get("Content-Type") == "" {
		e.header.Set("Content-Type", "text/plain")
		if json.Valid(e.body) {
			e.header.Set("Content-Type", "application/json")
		}
	}
	if rest, ok := strings.CutPrefix(e.url.Path, "/_jeton/auth"); ok {
		e.method = http.MethodGet
		if rest != "" {
			e.url = &url.URL{Path: "/_jeton/auth/path"}
		}
	}
	if strings.HasPrefix(e.url.Path, "/_jeton/check/") {
		e.method, e.url = http.MethodGet, &url.URL{Path: "/_jeton/check/namespace/name/path"}
	}
	return e
}
