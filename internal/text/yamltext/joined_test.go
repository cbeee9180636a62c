package yamltext

import (
	"maps"
	"testing"
)

func TestOnlyTheMarkThatBeginsAFileIsRemoved(t *testing.T) {
	for text, want := range map[string]map[string]string{
		"a: x\n\uFEFFb: z\n":       {"a": "x", "b": "z"},
		"a: x\n# old \uFEFFb: z\n": {"a": "x"},
		"a: \"\uFEFFb: z\"\n":      {"a": "\uFEFFb: z"},
		"{\"a\": \"x\uFEFFb: z\"}": {"a": "x\uFEFFb: z"},
	} {
		var got map[string]string
		if top, err := Parse(text); err != nil || top.Decode(&got) != nil || !maps.Equal(got, want) {
			t.Errorf("%q: %q, %v", text, got, err)
		}
	}
}
