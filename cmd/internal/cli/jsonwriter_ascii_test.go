package cli

import (
	"errors"
	"strings"
	"testing"
)

func TestJSONOutputIsASCII(t *testing.T) {
	const text, want = "Gäste 🎉", `"G\u00e4ste \ud83c\udf89"` + "\n"
	var whole, pieces strings.Builder
	w := NewJSONWriter(&pieces)
	if err := errors.Join(WriteJSON(&whole, text), w.Value("", text), w.Finish()); err != nil {
		t.Fatal(err)
	}
	if whole.String() != want || pieces.String() != want {
		t.Errorf("got %s and %s, want %s", &whole, &pieces, want)
	}
}
