package openapi

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/getkin/kin-openapi/openapi3filter"
	"github.com/getkin/kin-openapi/routers"

	"jeton/httpapi"
)

func TestTheDocumentIsValid(t *testing.T) {
	doc := load(func(map[string]any) {})
	if !doc.IsOpenAPI31OrLater() {
		t.Errorf("its version is %s", doc.OpenAPI)
	}
	if err := doc.Validate(t.Context()); err != nil {
		t.Error(err)
	}
}

// The published schemas allow more fields, so that a later release can add some. These do not.
var (
	strict = sync.OnceValue(func() *openapi3.T { return load(forbidOtherFields) })
	// filtered is for responses from which filter_path has removed fields.
	filtered = sync.OnceValue(func() *openapi3.T {
		return load(func(schema map[string]any) {
			forbidOtherFields(schema)
			delete(schema, "required")
		})
	})
)

func forbidOtherFields(schema map[string]any) {
	if schema["additionalProperties"] == nil {
		schema["additionalProperties"] = false
	}
}

// load returns the document after it has changed each schema of an object.
func load(change func(schema map[string]any)) *openapi3.T {
	var walk func(value any)
	walk = func(value any) {
		switch value := value.(type) {
		case []any:
			for _, item := range value {
				walk(item)
			}
		case map[string]any:
			if value["type"] == "object" {
				change(value)
			}
			for _, member := range value {
				walk(member)
			}
		}
	}
	var doc any
	if err := json.Unmarshal(must(httpapi.OpenAPIDocument()), &doc); err != nil {
		panic(err)
	}
	walk(doc)
	return must(openapi3.NewLoader().LoadFromData(must(json.Marshal(doc))))
}

// exchange is a request with its response.
type exchange struct {
	name    string
	method  string
	url     *url.URL
	request message
	status  int
	message // the response
}

type message struct {
	header http.Header
	body   []byte
}

// input returns the request for the validator, or nil if the document has no such operation.
func (e exchange) input(doc *openapi3.T) *openapi3filter.RequestValidationInput {
	template, segments := findPath(doc, e.url.EscapedPath())
	item := doc.Paths.Value(template)
	if item == nil || item.Operations()[e.method] == nil {
		return nil
	}
	request := must(http.NewRequest(e.method, e.url.String(), bytes.NewReader(e.request.body)))
	request.Header = e.request.header
	return &openapi3filter.RequestValidationInput{
		Request: request, PathParams: segments,
		Route:   &routers.Route{Spec: doc, Path: template, PathItem: item, Method: e.method, Operation: item.Operations()[e.method]},
		Options: &openapi3filter.Options{AuthenticationFunc: openapi3filter.NoopAuthenticationFunc, SkipSettingDefaults: true},
	}
}

// findPath returns the template that matches a path. Like Jeton's router, it prefers a literal
// segment to a parameter.
func findPath(doc *openapi3.T, path string) (best string, segments map[string]string) {
	sent, bestShape := strings.Split(strings.TrimRight(path, "/"), "/"), ""
	for template := range doc.Paths.Map() {
		parts := strings.Split(strings.TrimRight(template, "/"), "/")
		if len(parts) != len(sent) {
			continue
		}
		shape, values := "", map[string]string{}
		for i, part := range parts {
			if strings.HasPrefix(part, "{") {
				shape, values[strings.Trim(part, "{}")] = shape+"0", sent[i]
			} else if part == sent[i] {
				shape += "1"
			}
		}
		if len(shape) == len(parts) && shape > bestShape {
			best, segments, bestShape = template, values, shape
		}
	}
	return best, segments
}

func (e exchange) checkRequest(ctx context.Context) error {
	return openapi3filter.ValidateRequest(ctx, e.input(strict()))
}

func (e exchange) checkResponse(ctx context.Context) error {
	doc := strict()
	if e.url.Query().Has("filter_path") {
		doc = filtered()
	}
	in := e.input(doc)
	// The default response is for errors, and the validator ignores a body that is not described.
	switch described := in.Route.Operation.Responses.Status(e.status); {
	case described == nil && e.status < http.StatusBadRequest:
		return fmt.Errorf("the status %d is not described", e.status)
	case described != nil && len(described.Value.Content) == 0 && len(e.body) > 0:
		return fmt.Errorf("the body of the status %d is not described", e.status)
	}
	return openapi3filter.ValidateResponse(ctx, &openapi3filter.ResponseValidationInput{
		RequestValidationInput: in, Status: e.status, Header: e.header, Body: io.NopCloser(bytes.NewReader(e.body)),
		Options: &openapi3filter.Options{IncludeResponseStatus: true},
	})
}

// A validator that let everything pass would make the other tests worthless.
func TestAResponseThatDiffersFromItsSchemaFails(t *testing.T) {
	for body, valid := range map[string]bool{
		`{"created":true,"token":{"name":"a","value":"b"}}`:                   true,
		`{"created":true,"token":{"name":"a","value":"b"},"more":1}`:          false,
		`{"created":true,"token":{"name":"a","value":"b","more":1}}`:          false,
		`{"created":true,"token":{"name":"a"}}`:                               false,
		`{"created":true,"token":{"name":"a","value":null}}`:                  false,
		`{"created":true,"token":{"name":"a","value":"b","expiration":"1d"}}`: false,
	} {
		e := exchange{
			method: http.MethodPost, url: &url.URL{Path: "/_security/service/apps/ci/credential/token/a"}, status: http.StatusOK,
			message: message{http.Header{"Content-Type": {"application/json"}}, []byte(body)},
		}
		if err := e.checkResponse(t.Context()); (err == nil) != valid {
			t.Errorf("%s: %v", body, err)
		}
	}
}

// must turns the error of a step that has to succeed into a panic.
func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
