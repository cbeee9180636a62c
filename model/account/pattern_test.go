package account

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func work() *Work { return NewWork(context.Background()) }

func TestAPatternContainsAnotherInSimpleCases(t *testing.T) {
	for _, c := range []struct {
		wide, narrow string
		want         bool
	}{
		{"*", "*", true},
		{"*", "/.*/", true},
		{"*", "", true},
		{"logs-*", "logs-1", true},
		{"logs-*", "logs-a*", true},
		{"logs-*", "logs-?", true},
		{"logs-*", "*", false},
		{"logs-*", "log*", false},
		{"*-1", "logs-*-1", true},
		{"logs-?", "logs-?", true},
		{"logs-?", "logs-*", false},
		{"logs-?", "logs-1", true},
		{"a?*", "a*b", false},
		{`a\*`, "a*", false},
		{`a*`, `a\*`, false}, // true, but not plain
		{"/a.*/", "ab", true},
		{"/a.*/", "/a.*/", true},
		{"/a.*/", "ab*", false}, // true, but not plain
		{"/a<1-2>/", "/a<1-2>/", false},
		{"*/", "/.*a/", false},
		{"", "", true},
		{"", "*", false},
	} {
		if got := work().contains(c.wide, c.narrow); got != c.want {
			t.Errorf("%q contains %q: %v, want %v", c.wide, c.narrow, got, c.want)
		}
	}
}

// If one pattern contains another, it matches every name that the other matches.
func TestAPatternThatContainsAnotherMatchesAllItsNames(t *testing.T) {
	pattern := rapid.OneOf(
		rapid.StringOfN(rapid.SampledFrom([]rune(`ab**??\/`)), 0, 5, -1),
		rapid.SampledFrom([]string{"/~(a.*)/", "/a+/", "/(a|b)*/", "/[^*]*/", "/(ab)*&a.*/", "/.{2}/", `/a\*/`, "/a(/"}),
	)
	names := []string{""}
	for i := 0; len(names[i]) < 5; i++ {
		for _, c := range `ab*\/` {
			names = append(names, names[i]+string(c))
		}
	}
	rapid.Check(t, func(t *rapid.T) {
		wide, narrow := pattern.Draw(t, "wide"), pattern.Draw(t, "narrow")
		w := work()
		contains, apart := w.contains(wide, narrow), !strings.HasPrefix(wide+narrow, "/") && !strings.HasPrefix(narrow, "/") && !mayOverlap(wide, narrow)
		if !contains && !apart {
			return
		}
		for _, name := range names {
			inWide, inNarrow := w.matches(wide, name), w.matches(narrow, name)
			if contains && inNarrow && !inWide {
				t.Fatalf("%q is said to contain %q, and does not match %q", wide, narrow, name)
			}
			if apart && inNarrow && inWide {
				t.Fatalf("%q and %q are said to be apart, and both match %q", wide, narrow, name)
			}
		}
	})
}

func onIndices(names, privileges []string) []IndexPrivileges {
	return []IndexPrivileges{{Names: names, Privileges: privileges}}
}

// Patterns in a request are never compiled, so an expensive one costs no more than its
// text.
func TestExpensivePatternsInARequestAreCheap(t *testing.T) {
	viewer, _ := ReservedRole("viewer")
	w := work()
	a := Roles{viewer}.Check(w, PrivilegesRequest{Index: onIndices(numbered(10_000, "/.*a.{400}b.{400}%d/"), []string{"read"})}, nil)
	if used := maxWork - w.left; a.HasAll || w.Err() != nil || used > 100*10_000 {
		t.Errorf("%d steps, %v", used, w.Err())
	}
}

func TestARequestThatIsTooMuchWorkIsRefused(t *testing.T) {
	long := strings.Repeat("a", 900)
	for name, c := range map[string]struct{ held, asked []string }{
		"many":         {numbered(10_000, "logs-a%d-*"), numbered(10_000, "logs-b%d")},
		"slow":         {numbered(1000, "*"+long+"b%d"), numbered(1000, long+"%d")},
		"regexes":      {numbered(10_000, "/(logs|metrics)-%d.*/"), numbered(100, "x%d")},
		"slow regexes": {numbered(50, "/.*a.{200}b.{200}%d/"), numbered(1000, long+"%d")},
		"unsupported":  {numbered(10_000, "/a<1-%d>/"), numbered(100, "a%d")},
	} {
		t.Run(name, func(t *testing.T) {
			roles := Roles{{Indices: onIndices(c.held, []string{"read"})}}
			w := &Work{ctx: t.Context(), left: maxWork / 50} // spares the test the rest
			a := roles.Check(w, PrivilegesRequest{Index: onIndices(c.asked, []string{"read"})}, nil)
			if refused, ok := errors.AsType[*DescriptorError](w.Err()); !ok || !refused.Validation || a.HasAll {
				t.Errorf("has all: %v, %v, %d steps left", a.HasAll, w.Err(), w.left)
			}
		})
	}
}

func TestWorkEndsWithItsRequest(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	w := NewWork(ctx)
	Roles{{Indices: onIndices(numbered(10_000, "logs-a%d-*"), []string{"read"})}}.Check(w,
		PrivilegesRequest{Index: onIndices(numbered(10_000, "logs-b%d"), []string{"read"})}, nil)
	if used := maxWork - w.left; !errors.Is(w.Err(), context.Canceled) || used > maxWork/50 {
		t.Errorf("%v after %d steps", w.Err(), used)
	}
}

// numbered returns n different texts.
func numbered(n int, format string) []string {
	list := make([]string, n)
	for i := range list {
		list[i] = fmt.Sprintf(format, i)
	}
	return list
}
