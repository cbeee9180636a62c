package servicetest

import (
	"context"
	"io"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"jeton/model/resource"
)

// Operation is an exported method of a service that takes the caller.
type Operation[Caller any] struct {
	Name string
	// Call calls it for the caller, with a zero value for every other argument.
	Call func(ctx context.Context, who Caller) error
}

// Operations returns all operations of the services. A method that does not take a context and the caller first must
// be in withoutCaller, with the reason.
func Operations[Caller any](t testing.TB, withoutCaller map[string]string, services ...any) (operations []Operation[Caller]) {
	t.Helper()
	unseen := maps.Clone(withoutCaller)
	for _, service := range services {
		for m, method := range reflect.ValueOf(service).Methods() {
			in := method.Type()
			if in.NumIn() >= 2 && in.In(0) == reflect.TypeFor[context.Context]() && in.In(1) == reflect.TypeFor[Caller]() {
				operations = append(operations, Operation[Caller]{m.Name, callWithZeros[Caller](method)})
			} else if _, excused := withoutCaller[m.Name]; excused {
				delete(unseen, m.Name)
			} else {
				t.Errorf("%T.%s does not take a context and the caller first: change that, or say why in the list of methods without a caller", service, m.Name)
			}
		}
	}
	if len(unseen) > 0 {
		t.Errorf("no service has %v: remove them from the list of methods without a caller", slices.Sorted(maps.Keys(unseen)))
	}
	return operations
}

func callWithZeros[Caller any](method reflect.Value) func(context.Context, Caller) error {
	return func(ctx context.Context, who Caller) error {
		args := []reflect.Value{reflect.ValueOf(ctx), reflect.ValueOf(who)}
		for i := 2; i < method.Type().NumIn(); i++ {
			args = append(args, zero(method.Type().In(i)))
		}
		results := method.Call(args)
		err, _ := results[len(results)-1].Interface().(error)
		return err
	}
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
