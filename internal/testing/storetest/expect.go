package storetest

import (
	"encoding/json"
	"errors"
	"reflect"
	"strings"
	"testing"

	"jeton/auth"
	"jeton/internal/testing/testkit"
	"jeton/store/oauth"
)

// ExpectIdentity compares what callers see of two identities, apart from Issued.
func ExpectIdentity(t *testing.T, got, want auth.Identity) {
	t.Helper()
	got.Issued = 0
	for field, value := range reflect.ValueOf(got).Fields() {
		if wanted := reflect.ValueOf(want).FieldByIndex(field.Index); field.IsExported() && !reflect.DeepEqual(value.Interface(), wanted.Interface()) {
			t.Errorf("the identity's %s is %+v, want %+v", field.Name, value, wanted)
		}
	}
	if got.RoleLimit() != nil {
		t.Errorf("the identity is limited to the roles %v", got.RoleLimit())
	}
}

// ExpectPermitted fails the test for any error.
func ExpectPermitted(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// ExpectOutside checks that err refuses a request because the caller's delegation does not cover it.
func ExpectOutside(t *testing.T, err error, reason string) {
	t.Helper()
	if refused, ok := errors.AsType[*auth.PermissionError](err); !ok || !strings.Contains(refused.Outside, reason) {
		t.Errorf("got %#v, want a refusal because of %q", err, reason)
	}
}

// ExpectCode checks that err is a *oauth.GrantError with that code, and with that text in its description.
func ExpectCode(t testing.TB, err error, code, description string) {
	t.Helper()
	if e, ok := errors.AsType[*oauth.GrantError](err); !ok || e.Code != code || !strings.Contains(e.Description, description) {
		t.Errorf("%v, want %s: … %s …", err, code, description)
	}
}

// IsPermissionError reports whether err is a *auth.PermissionError that nothing wraps.
func IsPermissionError(err error) bool {
	return reflect.TypeOf(err) == reflect.TypeFor[*auth.PermissionError]()
}

// Eventually waits for a condition.
func (n *Node) Eventually(condition func() bool) {
	n.World.T.Helper()
	testkit.Eventually(n.World.T, "the condition", condition)
}

// ExpectError checks that err is, as a value, the error that was expected.
func ExpectError[E error](t testing.TB, err error, want E) {
	t.Helper()
	got, ok := errors.AsType[E](err)
	if !ok {
		t.Errorf("error %v (%T), want %v (%T)", err, err, want, want)
		return
	}
	if !reflect.DeepEqual(AsTold(got), want) {
		t.Errorf("error %#v, want %#v", got, want)
	}
}

// AsTold returns an error without the cause that its caller does not learn.
func AsTold(err error) error {
	var refused *auth.AuthenticationError
	if reflect.TypeOf(err) != reflect.TypeOf(refused) || !errors.As(err, &refused) {
		return err
	}
	told := *refused
	return told.Because(auth.Cause{})
}

// ExpectDenied checks that an action was refused for want of a privilege.
func ExpectDenied(t testing.TB, err error, action string) {
	t.Helper()
	if e, ok := errors.AsType[*auth.PermissionError](err); !ok || e.Action != action {
		t.Errorf("%v, want a refusal of %s", err, action)
	}
}

func InvalidWith(reasons ...string) *auth.ValidationError {
	return &auth.ValidationError{Reasons: reasons}
}

// Second returns the error of a call with two results.
func Second[T any](_ T, err error) error { return err }

func (n *Node) NoError(err error) {
	n.World.T.Helper()
	if err != nil {
		n.World.T.Fatal(err)
	}
}

func AsJSON(t *testing.T, v any) string {
	t.Helper()
	text, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
