package services_test

import (
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
)

func TestApplyNamesTheLineAtWhichWindowsFilesWereJoined(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		w := commandtest.NewOperator(t)
		const mark, first, second = "\uFEFF", "accounts:\r\n  shop/a: {}\r\n", "---\r\naccounts:\r\n  shop/b: {}\r\n"
		w.Has(w.Apply(mark+first+mark+second+"\x1a"), exit.Failed, ":3", "byte order mark")
		w.Prints(w.Apply(mark+first+second+"\x1a"), exit.OK, "shop/a", "shop/b")
	})
}
