package client

import (
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"reflect"
	"time"
)

// members has pointers to the fields of a struct, by their keys in JSON.
type members map[string]any

// typed is a pointer to the struct of a kind. The file kinds.go implements it.
type typed[T any] interface {
	*T
	// layout sets the name. It returns the fields that a PUT takes, those that Jeton sets, and the
	// map for the rest.
	layout(name string) (kind Kind, settings, status members, other *Fields)
}

// decoded converts the result of DescribeRecord.
func decoded[T any, P typed[T]](d Description, err error) (v T, _ error) {
	if err != nil {
		return v, err
	}
	kind, settings, status, other := P(&v).layout(d.Name)
	err = json.Unmarshal(d.JSON, other)
	for _, known := range []members{settings, status} {
		for key, field := range known {
			if value, set := (*other)[key]; set && err == nil {
				err = json.Unmarshal(value, field)
			}
			delete(*other, key)
		}
	}
	if dropReadOnly(kind, *other); len(*other) == 0 {
		*other = nil
	}
	if err != nil {
		return v, fmt.Errorf("jeton: cannot read %s %s: %w", kind.Name, printable(d.Name), err)
	}
	return v, nil
}

// typedList converts the result of DescribeRecords.
func typedList[T any, P typed[T]](all iter.Seq2[Description, error]) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		for d, err := range all {
			if v, err := decoded[T, P](d, err); !yield(v, err) || err != nil {
				return
			}
		}
	}
}

// putTyped leaves out zero values, so that a node of an earlier release accepts a record that does
// not use a newer field.
func putTyped[T any, P typed[T]](ctx context.Context, c *Client, name string, v P) (PutResult, error) {
	kind, settings, _, other := v.layout(name)
	body := Fields{}
	for key, value := range *other {
		if settings[key] == nil {
			body[key] = value
		}
	}
	for key, field := range settings {
		if _, always := field.(*nameList); always || !reflect.ValueOf(field).Elem().IsZero() {
			var err error
			if body[key], err = json.Marshal(field); err != nil {
				return PutResult{}, invalidf("%s: %v", key, err)
			}
		}
	}
	return c.PutRecord(ctx, kind, name, body, Condition{})
}

// dropReadOnly removes the fields that Jeton is known to set.
func dropReadOnly(kind Kind, fields Fields) {
	keys, known := readOnly[kind.Name]
	if !known {
		keys = readOnly[""]
	}
	for _, key := range keys {
		delete(fields, key)
	}
}

// An Author is the user or service account that made a change.
type Author struct {
	Username  string `json:"username"`
	Realm     string `json:"realm"`
	RealmType string `json:"realm_type"` // recorded only for accounts
}

// wireCreator is the Author of a token or a trust.
type wireCreator struct{ Principal, Realm string }

func (w wireCreator) author() Author { return Author{Username: w.Principal, Realm: w.Realm} }

// IssuerKeys describes the keys of an [Issuer].
type IssuerKeys struct {
	State string   // pasted, pending, fresh or failing; JWTs are refused if it is stale or missing
	IDs   []string // each key's kid, or its thumbprint if it has none
	Error string   // why the last fetch failed
}

// The types below adapt a field whose JSON differs from its Go value.

type creator Author

func (c *creator) UnmarshalJSON(data []byte) error {
	return convert(data, (*Author)(c), wireCreator.author)
}

type timestamp time.Time

func (t *timestamp) UnmarshalJSON(data []byte) error {
	return convert(data, (*time.Time)(t), millis.time)
}

type builtIn bool

func (b *builtIn) UnmarshalJSON(data []byte) error {
	return convert(data, b, func(accountType string) builtIn { return accountType == "built_in" })
}

type negated bool

func (n negated) MarshalJSON() ([]byte, error) { return json.Marshal(!bool(n)) }

func (n *negated) UnmarshalJSON(data []byte) error {
	return convert(data, n, func(on bool) negated { return negated(!on) })
}

// nameList is a required list, which is sent even if it is empty.
type nameList []string

func (l nameList) MarshalJSON() ([]byte, error) { return json.Marshal(append([]string{}, l...)) }

func convert[W, T any](data []byte, into *T, from func(W) T) error {
	var wire W
	err := json.Unmarshal(data, &wire)
	*into = from(wire)
	return err
}
