package security

import (
	"slices"
	"strconv"
	"strings"
	"testing"
)

func TestTheListOfALeaverSaysWhenItIsCutShort(t *testing.T) {
	n := oneNode(t)
	isCutShort := func() bool {
		left, err := n.LeftBehind(t.Context(), elastic, "elastic")
		n.noError(err)
		if len(left.Credentials) != maxLeftTokens {
			t.Errorf("it has %d credentials", len(left.Credentials))
		}
		return slices.ContainsFunc(left.Incomplete, func(why string) bool { return strings.Contains(why, "only the first 1000 tokens") })
	}
	for i := range maxLeftTokens {
		n.create("t" + strconv.Itoa(i))
	}
	if isCutShort() {
		t.Error("a list that just fits is called incomplete")
	}
	n.create("one-more")
	if !isCutShort() {
		t.Error("the list omits a token, and does not say so")
	}
}
