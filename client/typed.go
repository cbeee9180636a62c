package client

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"maps"
	"reflect"
	"strings"
	"time"
)

// members has pointers to the fields of a struct, by their keys in JSON.
type members map[string]any

// decode reads the members of an object into the fields, and ignores the others.
func (m members) decode(data []byte) error {
	var values Fields
	err := json.Unmarshal(data, &values)
	for key, field := range m {
		if value, set := values[key]; set && err == nil {
			err = json.Unmarshal(value, field)
		}
	}
	return err
}

// wire is the JSON of a record of type T. The file kinds.go has one for each kind.
type wire[T any] interface {
	// record converts it. key is the record's name, if the JSON has none.
	record(key string, other Fields) T
}

// lossless is a struct W, and the members of its JSON that it has no field for.
type lossless[W any] struct {
	known W
	other Fields
}

// read takes a single pass, unless the record is of a newer release. The speed of long lists
// depends on that.
func (l *lossless[W]) read(r *response) error {
	r.decoder.DisallowUnknownFields()
	if r.value(&l.known) != nil && l.decode(r.last) != nil {
		return r.unreadable()
	}
	return nil
}

func (l *lossless[W]) decode(data []byte) error {
	var all Fields
	err := cmp.Or(json.Unmarshal(data, &l.known), json.Unmarshal(data, &all))
	l.other = unknownTo[W](all)
	return err
}

// unknownTo returns those fields that the struct W does not have, or nil.
func unknownTo[W any](fields Fields) Fields {
	other := maps.Clone(fields)
	for _, f := range reflect.VisibleFields(reflect.TypeFor[W]()) {
		key, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		delete(other, key)
	}
	if len(other) == 0 {
		return nil
	}
	return other
}

func getTyped[T any, W wire[T]](ctx context.Context, c *Client, kind Kind, name string) (none T, _ error) {
	d, err := c.DescribeRecord(ctx, kind, name)
	if err != nil {
		return none, err
	}
	var l lossless[W]
	if err := l.decode(d.JSON); err != nil {
		return none, fmt.Errorf("jeton: cannot read %s %s: %w", kind.Name, printable(name), err)
	}
	return l.known.record(d.Name, l.other), nil
}

func listTyped[T any, W wire[T]](ctx context.Context, c *Client, kind Kind, filter Filter) iter.Seq2[T, error] {
	return listRecords(ctx, c, kind, filter, func(l lossless[W], key string) T { return l.known.record(key, l.other) })
}

func putTyped[W any](ctx context.Context, c *Client, kind Kind, name string, settings W, other Fields) (PutResult, error) {
	data, err := json.Marshal(settings)
	if err != nil {
		return PutResult{}, invalidf("%v", err)
	}
	if len(other) == 0 {
		return c.PutRecord(ctx, kind, name, json.RawMessage(data), Condition{})
	}
	body := unknownTo[W](other)
	if err := json.Unmarshal(data, &body); err != nil {
		return PutResult{}, err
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

// timestamp decodes a time of the API.
type timestamp time.Time

func (t *timestamp) UnmarshalJSON(data []byte) error {
	var m millis
	err := json.Unmarshal(data, &m)
	*t = timestamp(m.time())
	return err
}
