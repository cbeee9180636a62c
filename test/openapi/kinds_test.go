package openapi

import (
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"jeton/fsm"
	"jeton/model/resource"
)

// badges is a kind that has nothing but its struct and its row. Every test of this package has it.
var badges = &resource.Kind{
	Name:  "badge",
	Help:  "A badge opens doors.",
	Path:  "/_jeton/badge/:namespace/:name",
	Teams: true,
	Level: fsm.GenericLevel,
	New:   func() resource.Settings { return new(badge) },
	Fields: []resource.Field{
		{Key: "color", Type: resource.Word, Required: true, Choices: []string{"red", "blue"}, Help: "Its color: red or blue."},
		{Key: "active", Type: resource.Bool, Default: "true", Help: "Whether it works."},
		{Key: "doors", Type: resource.Names, Help: "What it opens."},
	},
	Examples: [2]string{`{"color": "red"}`, `{"color": "blue", "active": false, "doors": ["front"]}`},
}

type badge struct {
	Color  string   `json:"color"`
	Active bool     `json:"active"`
	Doors  []string `json:"doors"`
}

func (*badge) CheckForm(string) []string { return nil }

func init() { resource.Kinds = append(resource.Kinds, badges) }

// hasGenericRoute reports whether a path belongs to a kind that needs no golden exchange, because the
// following test makes its exchanges.
func hasGenericRoute(path string) bool {
	path = strings.NewReplacer("{", ":", "}", "").Replace(path)
	return slices.ContainsFunc(resource.Kinds, func(k *resource.Kind) bool {
		return k.Level >= fsm.GenericLevel && (path == k.Path || path == k.ListPath())
	})
}

func TestTheExamplesOfEveryKindFollowTheDocument(t *testing.T) {
	node := startNode(t)
	succeed := func(method, path, body string) {
		t.Helper()
		a := node.Do(method, path, body)
		e := exchange{
			method: method, url: must(url.Parse(path)), request: message{http.Header{"Content-Type": {"application/json"}}, []byte(body)},
			status: a.Status, message: message{a.Header, []byte(a.Body)},
		}
		if a.Status != http.StatusOK || e.input(strict()) == nil {
			t.Fatalf("%s %s fails or is not described: %v", method, path, a)
		}
		for _, err := range []error{e.checkRequest(t.Context()), e.checkResponse(t.Context())} {
			if err != nil {
				t.Errorf("%s %s: %.600v", method, path, err)
			}
		}
	}
	pathOf := func(kind *resource.Kind) string {
		path := kind.Path
		for i, parameter := range kind.Parameters() {
			path = strings.Replace(path, ":"+parameter, kind.Example()[i], 1)
		}
		return path
	}
	succeed(http.MethodPut, "/_cluster/settings", `{"persistent": {"oauth.issuer": "https://jeton.example"}}`)
	for _, kind := range resource.Kinds {
		for _, example := range slices.Backward(kind.Examples[:]) { // later kinds need the first
			succeed(http.MethodPut, pathOf(kind), example)
			succeed(http.MethodGet, pathOf(kind), "")
			succeed(http.MethodGet, kind.ListPath(), "")
		}
	}
	succeed(http.MethodGet, "/_jeton/config", "")
	for _, kind := range slices.Backward(resource.Kinds) {
		succeed(http.MethodDelete, pathOf(kind), "")
	}
}
