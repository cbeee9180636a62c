package fsm

import (
	"encoding/json"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// Members of older releases read these entries with encoding/json, and must get the same commands.
func TestBulkEntriesAreWrittenAndReadAsByEncodingJSON(t *testing.T) {
	text := rapid.OneOf(rapid.StringMatching(`[a-z/]{0,3}`), rapid.StringMatching(`[ -~]{0,3}`))
	record := rapid.OneOf(anyRecord(), rapid.Custom(func(t *rapid.T) Restorable {
		return Restorable{UsedJWT: &UsedJWT{Digest: text.Draw(t, "digest"), Until: rapid.Int64().Draw(t, "until"), Account: text.Draw(t, "account")}}
	}))
	rapid.Check(t, func(t *rapid.T) {
		c := rapid.SampledFrom([]Command{
			&StageRestore{Stage: "s", Seq: 2, Now: 3, Digest: "d", Records: rapid.SliceOfN(record, 0, 4).Draw(t, "records")},
			&DeleteServiceToken{Account: text.Draw(t, "account"), Name: text.Draw(t, "name"), ID: text.Draw(t, "id")},
		}).Draw(t, "command")
		entry, err := encodeJSON(Proposal{ID: "p", Seen: 7, Command: c})
		command, _ := json.Marshal(c)
		if slow := `{"id":"p","seen":7,"type":"` + NameOf(c) + `","command":` + string(command) + `}`; err != nil || string(entry[1:]) != slow {
			t.Fatalf("wrote %s, %v, want %s", entry, err, slow)
		}
		damage(t, entry[1:])
		if fast, ok := scanEntry(string(entry[1:])); ok {
			// The scanner declines an entry that begins with a blank.
			if slow, err := decodeJSON(append([]byte(" "), entry[1:]...)); err != nil || !reflect.DeepEqual(fast, slow) {
				t.Fatalf("read %s differently from encoding/json: %v", entry, err)
			}
		}
	})
}

func TestNoFieldOfARecordIsLostOnTheFastPath(t *testing.T) {
	random, scanned := rand.New(rand.NewPCG(1, 2)), 0
	for range 200 {
		for _, r := range []Restorable{{UsedJWT: new(UsedJWT)}, {UsedJWT: new(UsedJWT), OAuthSince: 1}} {
			fill(t, random, reflect.ValueOf(r.UsedJWT).Elem())
			fast, _ := r.AppendJSON(nil)
			slow, _ := json.Marshal(r)
			want(t, "JSON", string(fast), string(slow))
			if read, ok := ScanRestorable(string(slow) + "\n"); ok {
				want(t, "the record is read unchanged", reflect.DeepEqual(read, r), true)
				scanned++
			}
		}
	}
	want(t, "scanned records", scanned, 200)
}

func TestARareRecordDoesNotSlowDownItsEntry(t *testing.T) {
	records := []Restorable{{User: &User{Name: "zoë"}}, {ServiceToken: &ServiceToken{Name: "a"}}, {UsedJWT: &UsedJWT{Digest: "d"}}}
	for _, c := range []Command{&StageRestore{Records: records}, &DeleteServiceToken{Account: worker, Name: "a"}} {
		_, ok := scanEntry(string(encode(t, Proposal{ID: "p", Command: c})[1:]))
		want(t, NameOf(c)+" is scanned", ok, true)
	}
}

func TestAnEntryThatIsNestedTooDeeplyStaysUnreadable(t *testing.T) {
	const depth = 9997 // with its record, this is within the limit of encoding/json
	user := &User{Name: "a", Metadata: json.RawMessage(strings.Repeat("[", depth) + strings.Repeat("]", depth))}
	_, err := Decode(encode(t, Proposal{ID: "p", Command: &StageRestore{Records: []Restorable{{User: user}}}}))
	want(t, "refused", err != nil, true)
}
