package arch

import (
	"io/fs"
	"path"
	"regexp"
	"testing"
)

func TestTheArchitectureNamesPathsThatExist(t *testing.T) {
	// A path from the root. It may end in /… for the packages below it.
	paths := regexp.MustCompile("`((?:auth|client|cluster|cmd|console|fsm|httpapi|internal|model|node|ops|protect|store)/[\\w/.]*)…?`")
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
