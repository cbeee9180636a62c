package services_test

import (
	"encoding/binary"
	"testing"
	"unicode/utf16"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
)

func TestApplyReadsWindowsFilesThatWereJoined(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		w := commandtest.NewOperator(t)
		const first, second = "\uFEFFaccounts:\r\n  shop/a:\r\n    description: one", "accounts:\r\n  shop/b:\r\n    description: two\r\n"
		want := w.Prints(w.Apply(first+"\n---\n"+second, "--dry-run"), exit.OK, "shop/a", "shop/b").Stdout
		for _, end := range []string{"\r\n", "\r\n---\r\n", "\r\n\uFEFF"} {
			for _, start := range []string{"", "---\r\n", "# comment\r\n", "\r\n"} {
				text := first + end + "\uFEFF" + start + second
				wide, _ := binary.Append(nil, binary.LittleEndian, utf16.Encode([]rune(text)))
				for _, file := range []string{text, string(wide), text + "\x1a"} {
					if o := w.Apply(file, "--dry-run"); o.Stdout != want {
						t.Fatalf("%q: %+v", file, o)
					}
				}
			}
		}
		w.Has(w.Apply(first+"\r\n"+first), exit.Failed, ":5", "also defined")
		w.Has(w.Apply(first+"\uFEFF"+second), exit.Failed, ":3", "line break")
	})
}
