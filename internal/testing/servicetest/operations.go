package servicetest

import (
	"context"
	"io"
	"reflect"
	"strings"
	"testing"

	"jeton/internal/resource"
)

// Operation is an exported method of a service that takes the caller.
type Operation[Caller any] struct {
	Name string
	// Call calls it for the caller, with a zero value for every other argument.
	Call func(ctx context.Context, who Caller) error
}

// Operations returns all operations of a service. A method that does not take a context and
// the caller first must be in withoutCaller, with the reason.
func Operations[Caller any](t testing.TB, service any, withoutCaller map[string]string) (operations []Operation[Caller]) {
	t.Helper()
	s, without := reflect.ValueOf(service), 0
	for m := range s.Type().NumMethod() {
		name, method := s.Type().Method(m).Name, s.Method(m)
		in := method.Type()
		if in.NumIn() < 2 || in.In(0) != reflect.TypeFor[context.Context]() || in.In(1) != reflect.TypeFor[Caller]() {
			if _, ok := withoutCaller[name]; !ok {
				t.Errorf("%s does not take a context and the caller first: change that, or say why in the list of methods without a caller", name)
			}
			without++
			continue
		}
		operations = append(operations, Operation[Caller]{name, func(ctx context.Context, who Caller) error {
			args := []reflect.Value{reflect.ValueOf(ctx), reflect.ValueOf(who)}
			for i := 2; i < in.NumIn(); i++ {
				args = append(args, zero(in.In(i)))
			}
			results := method.Call(args)
			err, _ := results[len(results)-1].Interface().(error)
			return err
		}})
	}
	if without != len(withoutCaller) {
		t.Errorf("%d methods have no caller, and the list has %d", without, len(withoutCaller))
	}
	return operations
}

// zero returns the zero value, except that a struct has an empty io.Reader, and that a record is
// an issuer.
func zero(t reflect.Type) reflect.Value {
	switch t {
	case reflect.TypeFor[*resource.Kind]():
		return reflect.ValueOf(resource.Issuers)
	case reflect.TypeFor[resource.Name]():
		return reflect.ValueOf(resource.Name{""})
	case reflect.TypeFor[resource.Settings]():
		return reflect.ValueOf(resource.Issuers.New())
	}
	v := reflect.New(t).Elem()
	if t.Kind() == reflect.Struct {
		for _, f := range reflect.VisibleFields(t) {
			if f.Type == reflect.TypeFor[io.Reader]() {
				v.FieldByIndex(f.Index).Set(reflect.ValueOf(strings.NewReader("")))
			}
		}
	}
	return v
}
