package fsm

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// The tokens are drawn by reflection, so this fails for a new field that pack does not know.
func TestAPackedTokenKeepsEveryField(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		token := rapid.Make[ServiceToken]().Draw(t, "token")
		if len(token.Metadata) == 0 {
			token.Metadata = nil // the same in JSON
		}
		packed := pack(&token)
		want(t, "key", packed.key(), tokenKey(token.Account, token.Name))
		if got := packed.unpack(); !reflect.DeepEqual(got, token) {
			t.Fatalf("got %+v, want %+v", got, token)
		}
	})
}

func TestAPackedTokenDoesNotPrintItsHash(t *testing.T) {
	if text := fmt.Sprintf("%v %#[1]v %[1]s", pack(&ServiceToken{Hash: "the hash"})); strings.Contains(text, "the hash") {
		t.Error(text)
	}
}

func TestUnpackingCopiesNothing(t *testing.T) {
	packed := pack(&ServiceToken{Metadata: []byte(strings.Repeat(" ", 1000))})
	want(t, "allocations", testing.AllocsPerRun(10, func() { packed.unpack() }), 0)
}
