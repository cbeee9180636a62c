package audit

import (
	"strings"
	"testing"
	"time"

	"jeton/model/token"
)

func TestALineHasNoHiddenCharacterAndNoPartOfAToken(t *testing.T) {
	access := token.NewPair(time.Now()).Access.Reveal()
	line := string(Source{}.encode(nil, Event{
		Kind:     AuthenticationFailed,
		User:     User{Name: "a\u009b\u202e\x7f"},
		OpaqueID: strings.Repeat(".", maxText-40) + access,
	}))
	if !strings.Contains(line, `"a\u009b\u202e\u007f"`) || strings.Contains(line, access[:20]) {
		t.Errorf("the line is %+q", line)
	}
}

func TestADetailTellsOneNameFromSeveral(t *testing.T) {
	got := describe(map[string]any{"name": "CN=kim,OU=x", "roles": []any{"[a]", "read only", "reports,superuser"}})
	if want := `"CN=kim,OU=x", roles: [a] "read only" "reports,superuser"`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
