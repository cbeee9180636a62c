package strictjson_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"jeton/internal/text/strictjson"
)

type words struct{}

func (words) Malformed(error) error { return errors.New("malformed") }
func (words) Duplicate(key, within string) error {
	return fmt.Errorf("duplicate %s in %s", key, within)
}
func (words) TooDeep(within string) error { return errors.New("too deep in " + within) }

func TestAValueIsReadOrRefusedAtItsPlace(t *testing.T) {
	for body, want := range map[string]string{
		`{"a":[1,"b",null],"c":{}}`: "map[a:[1 b <nil>] c:map[]] at [1:26]",
		"[true,\n false ]  ":        "[true false] at [2:9]",
		`[[[]]]`:                    "[[[]]] at [1:7]",
		`[[[[]]]]`:                  "too deep in it at [1:5]",
		`[[{"a":{}}]]`:              "too deep in it at [1:9]",
		`{"a":{"b":1,"b" : 2}}`:     "duplicate b in it at [1:16]",
		`{"a":1,"\u0061":2}`:        "duplicate a in it at [1:16]",
		`[1,`:                       "malformed at [1:3]",
		`{"a" 1}`:                   "malformed at [1:5]",
		``:                          "malformed at [1:1]",
	} {
		r := strictjson.NewReader([]byte(body), 3, words{})
		value, err := r.Value("it")
		got := fmt.Sprint(value)
		if err != nil {
			got = err.Error()
		}
		if got += " at " + r.Place(); got != want {
			t.Errorf("%s: %s, want %s", body, got, want)
		}
	}
}

func TestTheTextOfAValueStaysAsItWasWritten(t *testing.T) {
	r := strictjson.NewReader([]byte(`[ 1.50 , {"a" : [ ]} ] x`), 3, words{})
	if _, err := r.Next(); err != nil {
		t.Fatal(err)
	}
	var texts []string
	err := r.Elements("", func() error {
		start := r.InputOffset()
		_, err := r.Value("")
		texts = append(texts, string(r.Since(start)))
		return err
	})
	if got := strings.Join(texts, "|"); err != nil || got != `1.50|{"a" : [ ]}` || r.AtEnd() {
		t.Errorf("%s, %v", got, err)
	}
}
