package apply

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"jeton/client"
	"jeton/internal/testing/testkit"
)

// numbered repeats a format that has one %d.
func numbered(n int, format string) string {
	var b strings.Builder
	for i := range n {
		fmt.Fprintf(&b, format, i)
	}
	return b.String()
}

func TestSmallInputThatWouldTakeMuchMemoryIsRefused(t *testing.T) {
	dense := "x-list: [" + strings.Repeat("a,", 400_000) + "]"
	for name, c := range map[string]struct {
		texts []string
		want  string
	}{
		"short values behind aliases": {[]string{"x-a: &a [" + strings.Repeat("1,", 2000) + "]\nx-b: [" + strings.Repeat("*a,", 2000) + "]"}, "stand for more than"},
		"a string that JSON escapes":  {[]string{"x-a: &a a" + strings.Repeat("<", 30_000) + "\nx-b: [" + strings.Repeat("*a,", 500) + "]"}, "larger than 16 MiB"},
		"nested merge keys":           {[]string{"x-a: " + strings.Repeat("{<<: ", 2000) + "{" + numbered(2000, "k%d,") + strings.Repeat("}", 2001)}, "stand for more than"},
		"records behind aliases":      {[]string{"x-t: &t {" + numbered(500, "t%d,") + "}\naccounts:\n" + numbered(600, "  a/s%d: {trusts: *t}\n")}, "more than 200000 records"},
		"a long name before others":   {[]string{"accounts:\n  ? a/" + strings.Repeat("s", 30_000) + "\n  : {trusts: {" + numbered(5000, "t%d,") + "}}"}, "the name is too long"},
		"a long prefix of many tags":  {[]string{"%TAG ! " + strings.Repeat("t", 30_000) + "\n---\nx-a: [" + strings.Repeat("!a b,", 5000) + "]"}, "%TAG directive"},
		"many dense files":            {[]string{dense, dense, dense}, "keys and list items"},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := Read(filesOf(c.texts...))
			testkit.WantError(t, err, c.want)
		})
	}
}

func TestReadingStopsAfterManyErrors(t *testing.T) {
	_, err := Read(filesOf("x-a: &a {" + numbered(300, "k%d,") + "}\naccounts:\n" + numbered(300, "  a/s%d: *a\n")))
	if problems, _ := errors.AsType[Problems](err); len(problems) > 1001 {
		t.Errorf("%d errors were collected", len(problems))
	}
	testkit.WantError(t, err, "reading stopped")
}

func TestAPlanDoesNotRepeatALongKey(t *testing.T) {
	text := "roles: {r: {metadata: {" + strings.Repeat("k", 1000) + ": {" + numbered(1000, "k%d: 1, ") + "}}}}"
	if plan := NewPlan(mustRead(t, text), client.Configuration{}, false).String(); len(plan) > 3*len(text) {
		t.Errorf("the plan for %d bytes has %d", len(text), len(plan))
	}
}
