package fsm

import (
	"encoding/json"
	"reflect"
	"testing"

	"pgregory.net/rapid"
)

// What encoding/json refuses or reads differently must not be read by the faster code: a node that
// starts from a snapshot would have another state.
func TestWhatIsReadAndWrittenFasterIsTheSame(t *testing.T) {
	text := rapid.OneOf(rapid.StringMatching(`[ -~]{0,3}`), rapid.String())
	anyToken := rapid.Custom(func(t *rapid.T) ServiceToken {
		return ServiceToken{
			Account: text.Draw(t, "account"), Name: text.Draw(t, "name"), ID: text.Draw(t, "id"),
			Hash: Sensitive(text.Draw(t, "hash")), Created: rapid.Int64().Draw(t, "created"),
			Creator: Creator{Principal: text.Draw(t, "principal"), Realm: text.Draw(t, "realm")},
			Expires: anyTime.Draw(t, "expires"), LastUsed: anyTime.Draw(t, "last used"),
		}
	})
	rapid.Check(t, func(t *rapid.T) {
		token := anyToken.Draw(t, "token")
		data, err := json.Marshal(token)
		if err != nil {
			t.Fatal(err)
		}
		if fast := appendServiceToken(nil, &token); fast != nil && string(fast) != string(data) {
			t.Fatalf("wrote %s, want %s", fast, data)
		}
		p := Proposal{ID: "p", Seen: rapid.Uint64().Draw(t, "seen"), Command: &CreateServiceToken{Token: token, UserManaged: rapid.Bool().Draw(t, "user-managed")}}
		if entry := appendCompact(nil, p); entry != nil {
			damage(t, entry)
			if compact, err := Decode(entry); err == nil {
				data, _ := encodeJSON(compact)
				markFirstRelease(compact) // only the first release wrote such a create as JSON
				if slow, err := Decode(data); err != nil || !reflect.DeepEqual(compact, slow) {
					t.Fatalf("read %q as %+v, but its JSON as %+v, %v", entry, compact.Command, slow.Command, err)
				}
			}
			if read, err := Decode(appendCompact(nil, p)); err != nil || !reflect.DeepEqual(read, p) {
				t.Fatalf("wrote %+v, read %+v, %v", p.Command, read.Command, err)
			}
		}
		for _, l := range []line{{Restorable: Restorable{ServiceToken: &token}}, {Outcome: &Outcome{ID: token.ID, Index: 7, Code: Code(token.Name)}}} {
			data, _ := json.Marshal(l)
			damage(t, data)
			if fast, ok := scanLine(string(data) + "\n"); ok {
				var slow line
				if err := decodeStrict(data, &slow); err != nil || !reflect.DeepEqual(fast, slow) {
					t.Fatalf("read %s as %+v, want %+v, %v", data, fast, slow, err)
				}
			}
		}
	})
}

// damage may change one byte.
func damage(t *rapid.T, data []byte) {
	if rapid.Bool().Draw(t, "damage") {
		data[rapid.IntRange(0, len(data)-1).Draw(t, "where")] = rapid.Byte().Draw(t, "byte")
	}
}
