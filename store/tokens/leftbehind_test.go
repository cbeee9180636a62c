package tokens_test

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"jeton/internal/testing/storetest"
	"jeton/store/tokens"
)

func TestTheListOfALeaverSaysWhenItIsCutShort(t *testing.T) {
	n := storetest.OneNode(t)
	isCutShort := func() bool {
		left, err := n.LeftBehind(t.Context(), storetest.Elastic, "elastic")
		n.NoError(err)
		if len(left.Credentials) != tokens.MaxLeftTokens {
			t.Errorf("it has %d credentials", len(left.Credentials))
		}
		return slices.ContainsFunc(left.Incomplete, func(why string) bool { return strings.Contains(why, "only the first 1000 tokens") })
	}
	for i := range tokens.MaxLeftTokens {
		n.CreateToken("t" + strconv.Itoa(i))
	}
	if isCutShort() {
		t.Error("a list that just fits is called incomplete")
	}
	n.CreateToken("one-more")
	if !isCutShort() {
		t.Error("the list omits a token, and does not say so")
	}
}
