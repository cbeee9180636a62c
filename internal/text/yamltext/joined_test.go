package yamltext

import (
	"strings"
	"testing"
)

func TestTheMarkOfASecondFileIsRefusedWithItsLine(t *testing.T) {
	for _, text := range []string{"a: x\n\uFEFFb: z\n", "a: x\nb: y\uFEFFc: z\n", "a: x\n# no line break\uFEFFb: z\n"} {
		if _, err := Parse(text); err == nil || !strings.HasPrefix(err.Error(), "line 2 has an invisible byte order mark") {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestAStringInJSONMayHaveAMark(t *testing.T) {
	if top, err := Parse("{\"a\": \"x\uFEFFy\"}"); err != nil || top.Content[1].Value != "x\uFEFFy" {
		t.Errorf("%+v, %v", top, err)
	}
}
