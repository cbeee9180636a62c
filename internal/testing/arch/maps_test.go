package arch

import (
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestTheArchitectureNamesPathsThatExist(t *testing.T) {
	// A path from the root. It may end in /… for the packages below it.
	paths := regexp.MustCompile("`((?:auth|client|cluster|cmd|console|fsm|httpapi|internal|model|node|ops|protect|security|store)/[\\w/.]*)…?`")
	named := paths.FindAllStringSubmatch(read(t, repository, "docs/internals/architecture.md"), -1)
	if len(named) == 0 {
		t.Error("docs/internals/architecture.md names no path")
	}
	for _, match := range named {
		if _, err := fs.Stat(repository, path.Clean(match[1])); err != nil {
			t.Errorf("docs/internals/architecture.md names %s, which does not exist", match[1])
		}
	}
}

func TestTheMapOfSecurityHasExactlyItsFiles(t *testing.T) {
	sources := func(pattern string) []string {
		names, err := fs.Glob(repository, "security/"+pattern)
		if err != nil {
			t.Fatal(err)
		}
		return slices.DeleteFunc(names, func(name string) bool { return strings.HasSuffix(name, "_test.go") })
	}
	mapped := []string{"security/doc.go"}
	for _, pattern := range regexp.MustCompile(`[\w*]+\.go\b`).FindAllString(read(t, repository, "security/doc.go"), -1) {
		names := sources(pattern)
		if len(names) == 0 {
			t.Errorf("security/doc.go names %s, which does not exist", pattern)
		}
		mapped = append(mapped, names...)
	}
	for _, name := range sources("*.go") {
		if !slices.Contains(mapped, name) {
			t.Errorf("%s is missing in the map in security/doc.go", name)
		}
	}
}
