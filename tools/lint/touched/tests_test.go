package main

import (
	"maps"
	"slices"
	"testing"
)

func TestOnlyNewAndChangedTestsAreRepeated(t *testing.T) {
	before := map[string]string{
		"a/a_test.go": `package a
			func TestChanged(t *testing.T) { f("a b") }
			func TestLayout(t *testing.T) { f(1, 2) }
			func TestDeleted(t *testing.T) {}`,
		"old/b_test.go": "package b\nfunc TestMoved(t *testing.T) { f() }",
	}
	after := map[string]string{
		"a/a_test.go": `package a
			func TestChanged(t *testing.T) { f("a  b") }
			func TestLayout(t *testing.T) {
				// A comment.
				f(
					1,
					2,
				)
			}
			func TestAdded(t *testing.T) {}
			func TestMain(m *testing.M) {}
			func (s suite) TestMethod() {}`,
		"a/a.go":               "package a\nfunc TestLike() {}",
		"a/testdata/c_test.go": "package c\nfunc TestData(t *testing.T) {}",
		"b/b_test.go":          "package b\nfunc TestMoved(t *testing.T) { f() }",
		"c/broken_test.go":     "package c\nfunc TestBroken(",
	}
	from := func(files map[string]string) func(string) []byte {
		return func(file string) []byte { return []byte(files[file]) }
	}
	got := changedTests(append(slices.Collect(maps.Keys(after)), "old/b_test.go"), from(before), from(after))
	if want := map[string][]string{"a": {"TestAdded", "TestChanged"}}; !maps.EqualFunc(got, want, slices.Equal) {
		t.Errorf("got %v, want %v", got, want)
	}
}
