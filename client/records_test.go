package client

import (
	"encoding/json"
	"net/http"
	"testing"
)

func TestAnUpdateSaysWhenItHadNoCondition(t *testing.T) {
	config := respond(200, `{"records":[{"kind":"account","name":"a/b","etag":"e","body":{"roles":[]}}]}`)
	put := respond(200, `{"created":false}`)
	for name, node := range map[string]struct {
		config, conditionalPut http.HandlerFunc
		unconditional          bool
	}{
		"a current cluster":      {config, put, false},
		"a caller without ETags": {respond(403, ""), put, true},
		"a node without TLS":     {respond(500, ""), put, true},
	} {
		c := connect(t, serve(t, func(w http.ResponseWriter, r *http.Request) {
			switch {
			case r.URL.Path == configurationPath:
				node.config(w, r)
			case r.URL.Query().Has("if_match"):
				node.conditionalPut(w, r)
			case r.Method == http.MethodPut:
				put(w, r)
			default:
				respond(200, `{"a/b":{"roles":[]}}`)(w, r)
			}
		}).url)
		result, err := c.UpdateRecord(t.Context(), AccountKind, "a/b", func(current Fields) (json.Marshaler, error) { return current, nil })
		if err != nil || result.Unconditional != node.unconditional {
			t.Errorf("%s: %+v, %v", name, result, err)
		}
	}
}
