package fsm

import (
	"bytes"
	"encoding/json"
	"math/rand/v2"
	"reflect"
	"strconv"
	"testing"
)

// Each round sets a few fields, so that every field often is the only rare one: another would
// make the fast encodings decline the token, and hide that they lose this one.
func TestNoEncodingLosesAFieldOfAServiceToken(t *testing.T) {
	random, compact, fast := rand.New(rand.NewPCG(1, 2)), 0, 0
	for range 2400 {
		var create CreateServiceToken
		fill(t, random, reflect.ValueOf(&create).Elem())
		token := &create.Token
		same := func(encoding string, got, expected any) {
			if !reflect.DeepEqual(got, expected) {
				a, _ := json.Marshal(got)
				b, _ := json.Marshal(expected)
				t.Fatalf("%s:\ngot  %s\nwant %s", encoding, a, b)
			}
		}

		same("packed.go", pack(token).unpack(), *token)

		entry := encode(t, Proposal{ID: "p", Command: &create})
		p, err := Decode(entry)
		same("error of the log entry", err, nil)
		same("log entry", p.Command, &create)
		if entry[0] == compactVersion {
			compact++
		}

		state := new(State)
		state.putServiceToken(token)
		data := snapshotBytes(t, &snapshot{state: state})
		loaded, _, err := readSnapshot(bytes.NewReader(data))
		same("error of the snapshot", err, nil)
		got, _ := loaded.ServiceToken(token.Account, token.Name)
		same("snapshot", got, token)
		if text := appendServiceToken(nil, token); text != nil {
			slow, _ := json.Marshal(token)
			same("fast.go", string(text), string(slow))
			fast++
		}
	}
	if compact < 40 || fast < 40 {
		t.Errorf("only %d tokens were compact and %d fast", compact, fast)
	}
}

// fill sets about a third of the fields, at any depth, to values that JSON does not change.
func fill(t *testing.T, random *rand.Rand, v reflect.Value) {
	switch n := 1 + random.Int64N(100); {
	case v.Kind() == reflect.Struct:
		for _, field := range v.Fields() {
			if field.Kind() == reflect.Struct || random.IntN(3) == 0 {
				fill(t, random, field)
			}
		}
	case v.Type() == reflect.TypeFor[json.RawMessage]():
		v.SetBytes([]byte(`{"n":` + strconv.FormatInt(n, 10) + `}`))
	case v.Kind() == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(t, random, v.Elem())
	case v.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 2, 2))
		fill(t, random, v.Index(0))
		fill(t, random, v.Index(1))
	case v.Kind() == reflect.String:
		v.SetString("text" + strconv.FormatInt(n, 10))
	case v.Kind() == reflect.Bool:
		v.SetBool(true)
	case v.CanInt():
		v.SetInt(n)
	default:
		t.Fatalf("fill has no case for %s", v.Type())
	}
}
